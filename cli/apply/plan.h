// The steps that bring a cluster to what a file says. Planning reads the cluster, and changes nothing. Main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "cli/apply/cluster_file.h"
#include "cli/changes.h"

namespace walrus::cli {

/// A topic that walrus-cli creates gets the largest size as its own value, and one from a Kafka client does not.
inline constexpr const char* kImpliedSetting = "max.message.bytes";

struct Step {
  /// In the order in which they are applied. Access is taken away first, and given last.
  enum class Part : std::uint8_t { kRevocations, kTopics, kDefaults, kQuotas, kGrants };
  Part part = Part::kTopics;
  Change change = {};
  /// Each step can be repeated. False: nothing was left to change.
  std::function<client::Result<bool>(client::Connection&)> run = {};
  std::string mistake = {};  ///< why it cannot be run
  std::string losses = {};   ///< the records that it deletes
  bool is_listed = true;     ///< false: it is run to be sure, and shown only if it changes something
};

struct PlanOptions {
  std::set<Step::Part> parts{};
  /// What is deleted unless the file lists it: "settings", "topics", "acls", "quotas".
  std::set<std::string> pruned{};
  std::string password_user{};  ///< empty if the connection has no login with a password
};

/// It exists until the bucket has its records.
bool is_being_deleted(client::Connection& connection, const std::string& topic);

client::Result<std::vector<Step>> plan_topics(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options);
client::Result<std::vector<Step>> plan_acls(client::Connection& connection, const ClusterFile& file,
                                            const PlanOptions& options);
client::Result<std::vector<Step>> plan_quotas(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options);

}  // namespace walrus::cli
