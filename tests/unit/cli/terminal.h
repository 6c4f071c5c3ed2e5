// A program on a pseudo-terminal, with a home directory of its own: keys in, screen out. Nothing here waits for a fixed
// time.
#pragma once

#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace walrus::testing {

class Terminal {
 public:
  /// `variables` are the program's whole environment besides HOME and TERM, each as "NAME=VALUE".
  Terminal(std::vector<std::string> command, std::vector<std::string> variables);
  ~Terminal();
  Terminal(const Terminal&) = delete;
  Terminal& operator=(const Terminal&) = delete;

  void type(std::string_view keys);
  /// Reads until `text` is on the screen (true) or the output ends. The output up to there is consumed.
  bool shows(std::string_view text);
  /// Waits for the program to end, and returns its exit status.
  int finish();

  const std::filesystem::path& home() const { return home_; }

 private:
  int pid_ = -1;
  int master_ = -1;
  std::string screen_;
  std::filesystem::path home_;
};

}  // namespace walrus::testing
