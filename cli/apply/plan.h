// The steps that bring a cluster to what a file says. Planning reads the cluster, and changes nothing. Main thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/apply/cluster_file.h"
#include "cli/apply/own_rights.h"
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
  /// Lets the node check the step, and changes nothing. Null if planning has done that.
  std::function<client::Result<bool>(client::Connection&)> check = {};
  std::string mistake = {};           ///< why it cannot be run
  std::string losses = {};            ///< the records that it deletes
  bool is_listed = true;              ///< false: it is run to be sure, and shown only if it changes something
  bool is_pruned = false;             ///< it deletes something that the file does not mention
  std::optional<ListedAcl> acl = {};  ///< the one that it adds or removes
  std::vector<Right> needs = {};      ///< of the user who applies the file
};

struct PlanOptions {
  std::set<Step::Part> parts{};
  /// What is deleted unless the file lists it: "settings", "topics", "acls", "quotas".
  std::set<std::string> pruned{};
};

/// It exists until the bucket has its records.
bool is_being_deleted(client::Connection& connection, const std::string& topic);

client::Result<std::vector<Step>> plan_topics(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options);
/// `present` are the cluster's ACLs.
std::vector<Step> plan_acls(const ClusterFile& file, const PlanOptions& options, const ListedAcls& present,
                            const Applier& applier);
client::Result<std::vector<Step>> plan_quotas(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options);

/// Gives a mistake to each revocation that would lock the applier out, and to each later step whose right the other
/// revocations take away. `steps` are in their order.
void check_own_rights(std::vector<Step>& steps, OwnRights rights);

}  // namespace walrus::cli
