#include "access/gate.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "access/verb_needs.h"
#include "protocol/words.h"

namespace walrus::access {

using metadata::Operation;
using metadata::Resource;
using protocol::Verb;

namespace {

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

Gate::Gate(metadata::MetadataClient& metadata, const AtStart& start)
    : metadata_(metadata),
      nobody_(start.awaits_user ? std::make_shared<const metadata::Access>() : nullptr),
      access_(start.stored ? start.stored : nobody_) {
  follow(*metadata.view());
  changes_ = metadata.subscribe([this](const metadata::ViewPtr&, const metadata::ViewPtr& now) { follow(*now); });
}

void Gate::follow(const metadata::View& view) {
  if (view.version() == 0) return;
  in_cluster_ = true;
  access_ = view.access() ? view.access() : nobody_;
  open_ = access_ == nullptr;
}

Status Gate::check_current() const {
  if (!in_cluster_) return fail(ErrorCode::kRaftNotInitialized);
  if (nobody_ && access_ == nobody_) return fail(ErrorCode::kUnavailable, "the cluster's first user is being made");
  return {};
}

bool Gate::knows_user(Caller& caller) const {
  if (!caller.by_password) return true;
  const auto user = access_->users.find(caller.user);
  if (user == access_->users.end()) return false;
  if (caller.unconfirmed_key.empty() || !in_cluster_) return true;
  const auto credentials = std::views::values(user->second.credentials);
  if (std::ranges::count(credentials, caller.unconfirmed_key, &security::ScramCredential::stored_key) == 0) {
    return false;
  }
  caller.unconfirmed_key.clear();
  return true;
}

bool Gate::may(Caller& caller, Operation operation, Resource resource, std::string_view name) const {
  if (!access_) return true;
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
  if (access_ == nobody_) return check_current();
  if (!caller.logged_in()) return fail(ErrorCode::kNotAllowed, fmt::format("log in first, to {}", what));
  if (caller.by_password && !access_->users.contains(caller.user)) {
    return fail(ErrorCode::kNotAllowed, fmt::format("user {} was deleted", caller.user));
  }
  if (in_cluster_ && !caller.unconfirmed_key.empty()) {
    return fail(ErrorCode::kNotAllowed, fmt::format("user {} has another password now: log in again", caller.user));
  }
  return fail(ErrorCode::kNotAllowed, fmt::format("user {} has no right to {}", caller.user, what));
}

Status Gate::check_writer(Caller& caller) const {
  if (!access_) return {};
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  const bool writes = access_->allows_any(client, Operation::kWrite, Resource::kTopic) ||
                      access_->allows_any(client, Operation::kIdempotentWrite, Resource::kCluster);
  if (knows_user(caller) && writes) return {};
  return refuse(caller, "write any topic");
}

bool Gate::may_see_topic(Caller& caller, std::string_view name) const {
  if (!access_ || name != metadata::kAny) return may(caller, Operation::kDescribe, Resource::kTopic, name);
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  return knows_user(caller) && access_->allows_all(client, Operation::kDescribe, Resource::kTopic);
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
  // Another shard may have the metadata already, and would carry the request out.
  if (!in_cluster_ && request.verb != Verb::kMetrics) return check_current();
  if (!access_) return {};
  if (request.verb == Verb::kProducer) return check_writer(caller);
  if (sets_own_password(caller, request) && knows_user(caller)) return {};
  if (request.verb == Verb::kTopics && is_stranger(caller)) return refuse(caller, "list topics");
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
  if (!access_ || caller.logged_in()) return false;
  const metadata::Access::Client client{.user = caller.user, .address = caller.address};
  return !access_->admits(client);
}

std::uint64_t Gate::bytes_per_second(const Caller& caller) const {
  if (!access_) return 0;
  const auto user = access_->users.find(caller.user);
  return user == access_->users.end() ? 0 : user->second.bytes_per_second;
}

}  // namespace walrus::access
