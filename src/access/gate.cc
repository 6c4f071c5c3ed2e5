#include "access/gate.h"

#include <fmt/core.h>

#include <utility>

#include "access/verb_needs.h"
#include "protocol/words.h"

namespace walrus::access {

using metadata::Operation;
using metadata::Resource;
using protocol::Verb;

namespace {

constexpr std::string_view kMakingUser = "the cluster's first user is being made";

/// A user may change the own password, and nothing else about itself. "new=0" is of a user that is still there.
bool sets_own_password(const Caller& caller, const protocol::Request& request) {
  if (request.verb != Verb::kSetUser || !caller.by_password || request.name != caller.user) return false;
  std::string_view options = request.payload;
  if (protocol::take_word(options) != "new=0") return false;
  for (auto word = protocol::take_word(options); !word.empty(); word = protocol::take_word(options)) {
    if (!word.starts_with("scram-")) return false;
  }
  return true;
}

std::string describe(Operation operation, Resource resource, std::string_view name) {
  if (resource == Resource::kCluster) {
    return operation == Operation::kDescribe ? "see the cluster" : "administer the cluster";
  }
  return fmt::format("{} {} {}", word_for(operation), word_for(resource), name);
}

}  // namespace

std::string_view word_for(Operation operation) {
  switch (operation) {
    case Operation::kAll:
      return "all";
    case Operation::kRead:
      return "read";
    case Operation::kWrite:
      return "write";
    case Operation::kCreate:
      return "create";
    case Operation::kDelete:
      return "delete";
    case Operation::kAlter:
      return "alter";
    case Operation::kDescribe:
      return "describe";
    case Operation::kClusterAction:
      return "cluster_action";
    case Operation::kDescribeConfigs:
      return "describe_configs";
    case Operation::kAlterConfigs:
      return "alter_configs";
    case Operation::kIdempotentWrite:
      return "idempotent_write";
  }
  return "";
}

std::string_view word_for(Resource resource) {
  switch (resource) {
    case Resource::kTopic:
      return "topic";
    case Resource::kGroup:
      return "group";
    case Resource::kCluster:
      return "cluster";
  }
  return "";
}

Gate::Gate(metadata::MetadataClient& metadata, bool awaits_user)
    : metadata_(metadata), nobody_(awaits_user ? std::make_shared<const metadata::Access>() : nullptr) {
  const auto take = [this](const metadata::View& view) { access_ = view.access() ? view.access() : nobody_; };
  take(*metadata.view());
  changes_ = metadata.subscribe([take](const metadata::ViewPtr&, const metadata::ViewPtr& now) { take(*now); });
}

bool Gate::knows_user(const Caller& caller) const {
  return !caller.by_password || access_->users.contains(caller.user);
}

bool Gate::may(Caller& caller, Operation operation, Resource resource, std::string_view name) const {
  if (open()) return true;
  Caller::Known& known = caller.known;
  if (known.access == access_ && known.operation == operation && known.resource == resource && known.name == name) {
    return true;
  }
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  const bool allowed =
      knows_user(caller) && (access_->allows(client, operation, resource, name) ||
                             (resource == Resource::kTopic && operation == Operation::kCreate &&
                              access_->allows(client, operation, Resource::kCluster, metadata::kClusterName)));
  if (allowed) known = {.access = access_, .operation = operation, .resource = resource, .name = std::string(name)};
  return allowed;
}

Status Gate::check(Caller& caller, Operation operation, Resource resource, std::string_view name) const {
  if (may(caller, operation, resource, name)) return {};
  return refuse(caller, describe(operation, resource, name));
}

Status Gate::refuse(const Caller& caller, std::string_view what) const {
  if (access_ == nobody_) return fail(ErrorCode::kUnavailable, std::string(kMakingUser));
  if (!caller.logged_in()) return fail(ErrorCode::kNotAllowed, fmt::format("log in first, to {}", what));
  if (!knows_user(caller)) return fail(ErrorCode::kNotAllowed, fmt::format("user {} was deleted", caller.user));
  return fail(ErrorCode::kNotAllowed, fmt::format("user {} has no right to {}", caller.user, what));
}

Status Gate::check_writer(const Caller& caller) const {
  if (open()) return {};
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  const bool writes = access_->allows_any(client, Operation::kWrite, Resource::kTopic) ||
                      access_->allows_any(client, Operation::kIdempotentWrite, Resource::kCluster);
  if (knows_user(caller) && writes) return {};
  return refuse(caller, "write any topic");
}

std::string Gate::topic_of(std::string_view log) const {
  const auto mark = log.rfind('#');
  if (mark == std::string_view::npos || mark == 0) return std::string(log);
  const metadata::ViewPtr view = metadata_.view();
  if (const metadata::TopicPtr topic = view->find_topic(log)) return std::string(topic->topic_name());
  const std::string_view head = log.substr(0, mark);
  return std::string(view->find_topic(head) ? head : log);
}

Status Gate::check(Caller& caller, const protocol::Request& request) const {
  if (open()) return {};
  if (request.verb == Verb::kProducer) return check_writer(caller);
  if (sets_own_password(caller, request)) return {};
  const VerbNeeds& needs = needs_of(request.verb);
  if (needs.topic) {
    const std::string topic = topic_of(request.topic);
    const bool may_know = request.verb == Verb::kRegister &&
                          may(caller, Operation::kDescribe, Resource::kTopic, topic) && knows_topic(topic);
    if (!may_know) WALRUS_TRY(check(caller, *needs.topic, Resource::kTopic, topic));
  }
  if (needs.group) WALRUS_TRY(check(caller, *needs.group, Resource::kGroup, request.name));
  if (needs.cluster) WALRUS_TRY(check(caller, *needs.cluster, Resource::kCluster));
  if (request.verb != Verb::kQueue) return {};
  const auto dead_topic = request.get<protocol::QueueArguments>().dead_topic;  // the queue will write there
  if (!dead_topic || dead_topic->empty()) return {};
  return check(caller, Operation::kWrite, Resource::kTopic, topic_of(*dead_topic));
}

bool Gate::is_stranger(const Caller& caller) const {
  if (open() || caller.logged_in()) return false;
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  return !access_->admits(client);
}

std::uint64_t Gate::bytes_per_second(const Caller& caller) const {
  if (open()) return 0;
  const auto user = access_->users.find(caller.user);
  return user == access_->users.end() ? 0 : user->second.bytes_per_second;
}

}  // namespace walrus::access
