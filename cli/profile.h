// Profiles: files that say which cluster is meant and who asks, so that nobody types it again. `prod` is the file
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

#include "walrus/client/result.h"

namespace walrus::cli {

/// What a profile or the command line says of the connection; what it does not say is not there.
struct ConnectionWords {
  std::optional<std::string> addresses{};
  std::optional<bool> tls{};
  std::optional<std::string> ca{};
  std::optional<std::string> certificate{};
  std::optional<std::string> key{};
  std::optional<std::string> user{};
  std::optional<std::string> password{};
  std::optional<std::string> password_file{};
  std::optional<std::string> mechanism{};
};

/// The text of a profile. kInvalidRequest names the line that is not understood.
client::Result<ConnectionWords> parse_profile(std::string_view text);

/// The profile of this name; an empty name is `default`, which may be missing.
client::Result<ConnectionWords> read_profile(const std::string& name);

/// Fills in what `words` lacks.
void complete(ConnectionWords& words, const ConnectionWords& from);

}  // namespace walrus::cli
