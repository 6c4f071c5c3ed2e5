// Profiles: files that store a cluster's address and the credentials for it. `prod` is the file
// ~/.config/walrus/prod.toml ($XDG_CONFIG_HOME replaces ~/.config), with the names of the flags:
//
//     addr = "node1.example.org:9091,node2.example.org:9091"
//     tls-ca = "/etc/walrus/ca.crt"
//     user = "alice"
//     password-file = "/home/alice/.walrus-password"      # or password = "…"
//
// Without --profile and WALRUS_PROFILE it is `default`, if there is one. Main thread.
#pragma once

#include <optional>
#include <string>

#include "cli/exit_status.h"
#include "walrus/client/result.h"

namespace walrus::cli {

/// Connection settings from a profile or the command line. Those that were not given are empty.
struct ConnectionConfig {
  std::optional<std::string> addresses{};
  std::optional<bool> tls{};
  std::optional<std::string> ca{};
  std::optional<std::string> certificate{};
  std::optional<std::string> key{};
  std::optional<std::string> user{};
  std::optional<std::string> password{};
  std::optional<std::string> password_file{};
  std::optional<std::string> mechanism{};
  std::optional<std::string> token_file{};
};

/// Parses the text of a profile. kInvalidRequest names the line that is not understood.
client::Result<ConnectionConfig> parse_profile(std::string_view text);

/// The profile of this name; an empty name is `default`, which may be missing.
client::Result<ConnectionConfig> read_profile(const std::string& name);

/// `profile list`. It prints no password. kRefused if a profile cannot be read.
ExitStatus list_profiles(bool as_json);

/// Fills in what `config` lacks.
void complete(ConnectionConfig& config, const ConnectionConfig& from);

}  // namespace walrus::cli
