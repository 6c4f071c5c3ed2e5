// One administrative call of a client, in any protocol. Every function of admin/ that reads or changes the cluster
// takes one, and goes through the functions here, which authorize it and write the audit log.
//
//   authorize → catch up with the cluster → authorize again → plan a command → propose it → audit
//
// These functions are flows. A change must not end with its client's connection, or it could lose its audit line or
// its second command. So a front end runs it in a FlowSet of its loop.
//
// Failure: kNotAllowed names the ACL that is missing. kOutcomeUnknown: the change may have been made. Only on the loop
// of `metadata`, which outlives the call.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/authorizer.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"

namespace walrus::admin {

/// For the audit log. An empty value is one that is not set.
struct ChangedValue {
  std::string name;
  std::string before;
  std::string after;
};
std::vector<ChangedValue> changed_values(const metadata::TopicConfigs& before, const metadata::TopicConfigs& after);

struct Call {
  metadata::MetadataClient& metadata;
  const access::Authorizer* authorizer;    ///< null: everything is allowed
  std::shared_ptr<access::Caller> caller;  ///< null: the node itself, which is not audited
  /// For the audit log, in the protocol's syntax and without secrets: "DELETE logs". Empty for a read.
  std::string change = {};
  bool validate_only = false;  ///< the change is checked, but not made
  std::string group = {};      ///< for an action that needs an ACL of a group
  std::vector<ChangedValue> values = {};
  /// Gets the commands that a call which only validates would have proposed. May be null.
  std::shared_ptr<std::vector<metadata::Command>> planned = {};

  static Call of_node(metadata::MetadataClient& client) {
    return {.metadata = client, .authorizer = nullptr, .caller = nullptr};
  }

  /// A front end calls this itself only to refuse a request before it decodes the rest. A refusal is audited.
  Status authorize(access::Action action, std::string_view topic = {}) const;
  /// Decides what a response may show; not audited.
  bool may_describe(metadata::Resource resource, std::string_view name) const;
  /// Decides whether a response may show the group; not audited. GET's shared cursor is visible with its topic.
  bool may_see_group(std::string_view name) const;
  /// Writes the audit line of a change, and passes its result on.
  template <class T>
  Result<T> audited(Result<T> result) const {
    audit(result ? Status() : fail(result.error()));
    return result;
  }
  void audit(const Status& outcome) const { audit(change, outcome); }
  void audit(std::string_view what, const Status& outcome) const;
};

/// For a front end that has asked the authorizer itself. Refusals of clients without a login are not audited, because
/// they could fill the disk.
void audit_refusal(const access::Caller& caller, std::string_view change, const Error& refusal);

/// Gives a view with all changes acknowledged so far, if its ACLs allow the call: on a node that lags, a client must
/// not use a revoked ACL. A call that the local view already denies costs no Raft round. A failure is audited.
io::Flow<Result<metadata::ViewPtr>> current_view(Call call, access::Action action, std::string topic = {});

/// The command for a change, or why it cannot be made. An empty command means that nothing needs to change.
using Plan = std::move_only_function<Result<metadata::Command>(const metadata::View&)>;
enum class OnConflict : bool { kFail, kPlanAgain };

/// Runs all the steps listed at the top of this file.
io::Flow<Status> change_cluster(Call call, access::Action action, std::string topic, Plan plan,
                                OnConflict on_conflict = OnConflict::kFail);

/// Plans and proposes one command, for changes that take other steps, too. The caller authorizes and audits.
io::Flow<Status> propose(const Call& call, Plan plan, OnConflict on_conflict = OnConflict::kFail);
/// The plan for a command that does not depend on the view.
Plan fixed_plan(metadata::Command command);

}  // namespace walrus::admin
