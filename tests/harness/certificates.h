// Certificates for tests, made by the openssl program as docs/operating/security.md shows it.
#pragma once

#include <filesystem>
#include <string>

namespace walrus::test {

class Certificates {
 public:
  /// All files go into `folder`, which must exist: <name>.crt and <name>.key.
  explicit Certificates(std::filesystem::path folder) : folder_(std::move(folder)) {}

  void make_ca(const std::string& name) const;
  struct Wanted {
    std::string name;  ///< common name, and that of the files
    std::string ca = "ca";
    std::string hosts = "DNS:localhost,IP:127.0.0.1";  ///< empty: none
    bool expired = false;                              ///< otherwise it is valid for 30 days
  };
  void make(const Wanted& wanted) const;

  std::string certificate(const std::string& name) const { return folder_ / (name + ".crt"); }
  std::string key(const std::string& name) const { return folder_ / (name + ".key"); }

 private:
  std::filesystem::path folder_;
};

}  // namespace walrus::test
