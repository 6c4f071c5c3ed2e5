// What a client can ask of the cluster, in any protocol, and the ACLs that each action needs. Pure; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "metadata/state/access/access.h"

namespace walrus::access {

enum class Action : std::uint8_t {
  kNone,              ///< needs no ACL
  kWrite,             ///< append records, or fence writers
  kRegisterProducer,  ///< needs an ACL to write any topic
  kRead,              ///< without a group
  kReadInGroup,       ///< read, commit, seek, lease or acknowledge
  kDeleteCursor,
  kAlterGroupConfigs,
  kWriteDeadLetters,  ///< have a work queue write to a topic, and create it if it is missing
  kListTopics,        ///< needs a login at most; the list has only topics that the client may describe
  kDescribeTopic,
  kDescribeTopicConfigs,
  kCreateTopic,
  kEnsureTopic,  ///< create it; if it exists, describe it
  kAlterTopic,
  kAlterTopicConfigs,
  kDeleteRecords,
  kDeleteTopic,  ///< the ACL to delete in the cluster also suffices, unless a topic ACL denies it
  kReadMetrics,  ///< the only action allowed before the node has loaded the metadata
  kDescribeCluster,
  kAlterCluster,
  kAlterClusterConfigs,
  kChangeOwnPassword,  ///< needs a login by password
};

struct RequiredAcls {
  std::optional<metadata::Operation> topic = {};
  std::optional<metadata::Operation> group = {};
  std::optional<metadata::Operation> cluster = {};
};

constexpr RequiredAcls acls_for(Action action) {
  using Operation = metadata::Operation;
  switch (action) {
    case Action::kWrite:
    case Action::kWriteDeadLetters:
      return {.topic = Operation::kWrite};
    case Action::kRead:
      return {.topic = Operation::kRead};
    case Action::kReadInGroup:
      return {.topic = Operation::kRead, .group = Operation::kRead};
    case Action::kDeleteCursor:
      return {.topic = Operation::kDescribe, .group = Operation::kDelete};
    case Action::kAlterGroupConfigs:
      return {.group = Operation::kAlterConfigs};
    case Action::kDescribeTopic:
      return {.topic = Operation::kDescribe};
    case Action::kDescribeTopicConfigs:
      return {.topic = Operation::kDescribeConfigs};
    case Action::kCreateTopic:
    case Action::kEnsureTopic:
      return {.topic = Operation::kCreate};
    case Action::kAlterTopic:
      return {.topic = Operation::kAlter};
    case Action::kAlterTopicConfigs:
      return {.topic = Operation::kAlterConfigs};
    case Action::kDeleteRecords:
    case Action::kDeleteTopic:
      return {.topic = Operation::kDelete};
    case Action::kReadMetrics:
    case Action::kDescribeCluster:
      return {.cluster = Operation::kDescribe};
    case Action::kAlterCluster:
    case Action::kChangeOwnPassword:
      return {.cluster = Operation::kAlter};
    case Action::kAlterClusterConfigs:
      return {.cluster = Operation::kAlterConfigs};
    case Action::kNone:
    case Action::kRegisterProducer:
    case Action::kListTopics:
      break;
  }
  return {};
}

}  // namespace walrus::access
