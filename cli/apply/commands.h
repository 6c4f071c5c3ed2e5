// walrus-cli apply and dump: the topics, defaults, ACLs and quotas of a cluster as a file. Main thread.
#pragma once

#include <string>
#include <vector>

#include "cli/exit_status.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// In the order of Step::Part.
inline constexpr const char* kApplyParts[] = {"revocations", "topics", "defaults", "quotas", "grants"};

struct ApplyOptions {
  std::string file{};                ///< "-": stdin
  std::vector<std::string> only{};   ///< of kApplyParts; empty: all
  std::vector<std::string> prune{};  ///< as PlanOptions::pruned
  bool dry_run = false;
  bool yes = false;
  bool json = false;
};

ExitStatus run_apply(client::Connection& connection, const ApplyOptions& options, const client::Security& login);
ExitStatus run_dump(client::Connection& connection, bool as_json);

}  // namespace walrus::cli
