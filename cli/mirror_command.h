// walrus-cli mirror add|alter|status|pause|resume|skip|verify|promote|reverse|history|remove. Main thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "cli/deletion_preview.h"
#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace CLI {  // NOLINT(readability-identifier-naming): the library's name
class App;
}

namespace walrus::cli {

struct MirrorOptions {
  std::string action{};
  std::string name{};                             ///< of the mirror; for skip, status and history, of a topic
  std::map<std::string, std::string> settings{};  ///< as the text protocol names them
  std::vector<std::string> topics{};              ///< to verify or promote
  bool force = false;
  bool all_records = false;
  std::uint32_t wait_seconds = 60;
  bool json = false;
  PreviewOptions preview{};
};

void add_mirror_commands(CLI::App& family, MirrorOptions& options);
ExitStatus run_mirror(client::Connection& connection, const MirrorOptions& options);

}  // namespace walrus::cli
