// The commands for the person on call: log-level, support-bundle and check. Main thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

struct OnCallOptions {
  std::optional<std::uint64_t> node{};  ///< none: all
  std::string level{};                  ///< log-level: empty to show it, or "default"
  std::uint64_t for_ms = 15 * 60'000ULL;
  std::string file{};  ///< support-bundle; empty: a new name
  bool json = false;
};

/// The ids of the cluster's nodes, or the one that was chosen.
client::Result<std::vector<std::string>> chosen_nodes(client::Connection& connection, const OnCallOptions& options);

ExitStatus run_log_level(client::Connection& connection, const OnCallOptions& options);
ExitStatus run_support_bundle(const client::Options& connection, const OnCallOptions& options);
ExitStatus run_check(const client::Options& connection, const OnCallOptions& options);

}  // namespace walrus::cli
