#include "text/verb_actions.h"

#include <fmt/core.h>

#include <string_view>

#include "protocol/request_parsers.h"
#include "protocol/words.h"

namespace walrus::text {

using access::Action;
using protocol::Verb;

namespace {

/// Users may change their own password, and nothing else. "new=0" ensures that the user still exists.
bool sets_own_password(const access::Caller& caller, const protocol::Request& request) {
  if (request.verb != Verb::kSetUser || !caller.by_password() || request.name != caller.user) return false;
  std::string_view options = request.payload;
  if (protocol::take_word(options) != "new=0") return false;
  for (auto word = protocol::take_word(options); !word.empty(); word = protocol::take_word(options)) {
    if (!word.starts_with("scram-")) return false;
  }
  return true;
}

std::string position_word(const protocol::Position& position) {
  using Kind = protocol::Position::Kind;
  if (position.kind == Kind::kEarliest || position.kind == Kind::kLatest) {
    return position.kind == Kind::kEarliest ? "earliest" : "latest";
  }
  return (position.kind == Kind::kTime ? "@" : "") + std::to_string(position.value);
}

bool is_audited(Action action) {
  return action == Action::kEnsureTopic || action == Action::kAlterTopic || action == Action::kDeleteRecords ||
         action == Action::kDeleteTopic || action == Action::kAlterCluster;
}

}  // namespace

Action action_of(Verb verb) {
  switch (verb) {
    case Verb::kPut:
    case Verb::kAppend:
    case Verb::kExpect:
    case Verb::kMput:
    case Verb::kFence:
      return Action::kWrite;
    case Verb::kProducer:
      return Action::kRegisterProducer;
    case Verb::kGet:
    case Verb::kFetch:
      return Action::kRead;
    case Verb::kRead:
    case Verb::kCommit:
    case Verb::kSeek:
    case Verb::kQueue:
    case Verb::kLease:
    case Verb::kAck:
    case Verb::kNack:
    case Verb::kExtend:
      return Action::kReadInGroup;
    case Verb::kForget:
      return Action::kDeleteCursor;
    case Verb::kTopics:
    case Verb::kTransactions:
    case Verb::kDefaults:  // its handler knows whether it reads or changes them
    case Verb::kPreview:   // needs the ACLs of its request
    case Verb::kApi:       // and this those of its route
      return Action::kListTopics;
    case Verb::kCursors:
    case Verb::kState:
    case Verb::kDescribe:
      return Action::kDescribeTopic;
    case Verb::kSettings:
      return Action::kDescribeTopicConfigs;
    case Verb::kRegister:
    case Verb::kCreate:
      return Action::kEnsureTopic;
    case Verb::kAlter:
      return Action::kAlterTopic;
    case Verb::kTrim:
      return Action::kDeleteRecords;
    case Verb::kDelete:
      return Action::kDeleteTopic;
    case Verb::kMetrics:
    case Verb::kStats:
      return Action::kReadMetrics;
    case Verb::kMirrors:
    case Verb::kNodes:
    case Verb::kUsers:
    case Verb::kRights:
      return Action::kDescribeCluster;
    case Verb::kRecover:
    case Verb::kRestore:
    case Verb::kCheckpoint:
    case Verb::kScrub:
    case Verb::kMirror:
    case Verb::kDrain:
    case Verb::kRemove:
    case Verb::kAbort:
    case Verb::kSetUser:
    case Verb::kDelUser:
    case Verb::kGrant:
    case Verb::kRevoke:
      return Action::kAlterCluster;
    case Verb::kHello:
    case Verb::kAuth:
      break;
  }
  return Action::kNone;
}

RequestClass kind_of(Verb verb) {
  using enum Verb;
  if (protocol::is_write(verb)) return RequestClass::kWrite;
  if (verb == kGet || verb == kFetch || verb == kRead) return RequestClass::kRead;
  if (verb == kCommit || verb == kAck || verb == kNack) return RequestClass::kCommit;
  return verb == kLease || verb == kExtend ? RequestClass::kLease : RequestClass::kAdmin;
}

Status authorize(const access::Authorizer& authorizer, access::Caller& caller, const protocol::Request& request) {
  const Action action = sets_own_password(caller, request) ? Action::kChangeOwnPassword : action_of(request.verb);
  WALRUS_TRY(authorizer.check(caller, action, request.topic, request.name));
  if (request.verb != Verb::kQueue) return {};
  const std::string dead_topic = request.get<protocol::QueueArguments>().dead_topic.value_or("");
  return dead_topic.empty() ? Status() : authorizer.check(caller, Action::kWriteDeadLetters, dead_topic);
}

std::string change_of(const protocol::Request& request) {
  if (request.verb == Verb::kDefaults) return request.payload.empty() ? "" : "DEFAULTS";
  if (!is_audited(action_of(request.verb)) && !moves_group(request.verb)) return {};
  std::string text(protocol::verb_word(request.verb));
  for (const std::string_view word : {request.topic, request.name}) {
    if (!word.empty()) text.append(" ").append(word);
  }
  if (request.verb == Verb::kSeek) {
    text.append(" ").append(position_word(request.get<protocol::GroupArguments>().position));
  }
  if (request.verb == Verb::kGrant || request.verb == Verb::kRevoke || request.verb == Verb::kMirror) {
    text.append(" ").append(request.payload);
  }
  if (request.verb == Verb::kRestore) {
    for (const auto& [name, value] : protocol::parse_topic_configs(request.payload)) {
      text += fmt::format(" {}={}", name, value.value_or(""));
    }
  }
  if (request.verb == Verb::kSetUser) {
    std::string_view options = request.payload;
    for (auto word = protocol::take_word(options); !word.empty(); word = protocol::take_word(options)) {
      if (word.starts_with("admin=") || word.starts_with("rate=")) text.append(" ").append(word);
    }
  }
  const auto options = request.get<protocol::NodeOptions>();
  if (options.node != NodeId()) text += fmt::format(" {}", options.node);
  if (request.get<protocol::DeleteOptions>().skips_backup) text += " no-backup";
  if (options.cancel) text += " cancel";
  if (options.lose_data) text += " lose-data";
  return text;
}

}  // namespace walrus::text
