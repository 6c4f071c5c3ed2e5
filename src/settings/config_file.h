// The configuration file: TOML (https://toml.io), as people save it.
//
//     # a comment
//     node-id = 3
//     data-dir = "/var/lib/walrus"      # or 'literal'
//     join = ["host1:6000", "host2:6000"]
//     disable-io-uring = true
//     [client]                          # client-host and client-port
//     host = host3                      # not TOML, which asks for quotes; read all the same (plain_line.h)
//     port = 9091
//
// A byte-order mark, UTF-16 and any line ends are understood. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace walrus::settings {

struct ConfigLine {
  std::size_t number = 0;           ///< from 1
  std::string name;                 ///< `port` in the section `client`: client-port
  std::vector<std::string> values;  ///< one, or those of an array
  /// The values that version 0.1 read, if they differ: it knew only some of TOML's escapes.
  std::vector<std::string> former = {};
};

/// kInvalidArgument names the line that is not understood, and why.
Result<std::vector<ConfigLine>> parse_config_file(std::string_view text);

}  // namespace walrus::settings
