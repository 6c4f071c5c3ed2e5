// The flags that select the cluster and the user. connection_sources.h adds the variables and the profile. Main thread.
#pragma once

#include <CLI/CLI.hpp>

#include <cstddef>
#include <string>

#include "base/limits.h"
#include "cli/profile.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct ConnectionFlags {
  ConnectionConfig given{};  ///< without `tls` and the password
  double timeout_seconds = 15;
  std::size_t max_frame_bytes = limits::kMaxFrameBytes;
  std::string profile{};
  bool tls = false;
};

void add_connection_flags(CLI::App& app, ConnectionFlags& flags);

/// Asks for the password at the terminal when no flag, variable or profile provides it.
client::Result<void> apply_connection_flags(const ConnectionFlags& flags, client::Options& options);

}  // namespace walrus::cli
