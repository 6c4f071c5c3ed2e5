// OffsetCommit, OffsetFetch and OffsetDelete (groups.h).
#include <charconv>
#include <map>
#include <utility>

#include "coordinator/coordinator_calls.h"
#include "kafka/handlers/groups.h"
#include "kafka/partitions.h"
#include "metadata/state/consumer_groups.h"

namespace walrus::kafka {
namespace {

using coordinator::ChangeWriter;
using coordinator::Coordinator;
using coordinator::GroupError;
using metadata::Operation;
using PartitionError = PartitionErrors::Partition;

/// Positions of a request, by the id of their logs: of two for one partition the last one counts.
using Positions = std::map<TopicId, metadata::CommitOffsets::Position>;

ChangeWriter::Change change_with(Positions positions) {
  ChangeWriter::Change change;
  for (auto& [log, position] : positions) *change.add_positions() = std::move(position);
  return change;
}

/// What became of the request becomes the answer for each partition without an error of its own.
void set_errors(std::vector<PartitionErrors>& topics, GroupError error) {
  for (PartitionErrors& topic : topics) {
    for (PartitionError& partition : topic.partitions) {
      if (partition.error == KafkaError::kNone) partition.error = code_of(error);
    }
  }
}

KafkaError check_commit(const FoundLog& log, const OffsetCommitRequest::Partition& partition) {
  if (!log) return log.error;
  if (partition.offset < 0) return KafkaError::kOffsetOutOfRange;
  const std::size_t words = partition.metadata.value_or("").size();
  return words > metadata::kMaxPositionMetadataBytes ? KafkaError::kOffsetMetadataTooLarge : KafkaError::kNone;
}

OffsetFetchResponse::Partition fetched(const metadata::ConsumerGroup* group, const metadata::TopicInfo* log,
                                       std::int32_t partition) {
  OffsetFetchResponse::Partition answer{.partition = partition};
  const metadata::ConsumerPosition* position =
      group == nullptr || log == nullptr ? nullptr : group->positions.find(log->id);
  if (position == nullptr) return answer;
  answer.offset = static_cast<std::int64_t>(position->offset.value());
  answer.leader_epoch = position->leader_epoch;
  answer.metadata = position->metadata;
  return answer;
}

struct TopicPartition {
  std::string_view topic;
  std::int32_t partition = 0;
};

/// The reverse of find_log().
TopicPartition partition_of(const metadata::TopicInfo& log) {
  TopicPartition parts{.topic = log.name};
  if (log.head == TopicId()) return parts;
  const std::size_t sign = parts.topic.rfind('#');
  const std::string_view number = parts.topic.substr(sign + 1);
  std::from_chars(number.data(), number.data() + number.size(), parts.partition);
  parts.topic = parts.topic.substr(0, sign);
  return parts;
}

/// All offsets of the group.
void add_all(const metadata::View& view, const metadata::ConsumerGroup& group, OffsetFetchResponse& response) {
  std::map<std::string, std::vector<OffsetFetchResponse::Partition>, std::less<>> topics;
  group.positions.each([&](const metadata::ConsumerPosition& position) {
    const metadata::TopicPtr log = view.find_topic(position.log);
    if (log == nullptr) return;
    const TopicPartition name = partition_of(*log);
    topics[std::string(name.topic)].push_back(fetched(&group, log.get(), name.partition));
  });
  for (auto& [name, partitions] : topics) {
    response.topics.push_back({.name = name, .partitions = std::move(partitions)});
  }
}

}  // namespace

void answer_offset_commit(const Context& context, const Caller& caller, const OffsetCommitRequest& request,
                          Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  const KafkaError group_refused = group_error(caller, Operation::kRead, request.group);
  OffsetCommitResponse response;
  Positions positions;
  for (const OffsetCommitRequest::Topic& topic : request.topics) {
    PartitionErrors& errors = response.topics.emplace_back(PartitionErrors{.name = std::string(topic.name)});
    for (const OffsetCommitRequest::Partition& partition : topic.partitions) {
      const FoundLog log = find_log(caller, Operation::kRead, *view, topic.name, partition.partition);
      const KafkaError error = group_refused != KafkaError::kNone ? group_refused : check_commit(log, partition);
      errors.partitions.push_back({.partition = partition.partition, .error = error});
      if (error != KafkaError::kNone) continue;
      metadata::CommitOffsets::Position& position = positions[log->id];
      position.set_log(log->id.value());
      position.set_offset(static_cast<std::uint64_t>(partition.offset));
      position.set_leader_epoch(partition.leader_epoch);
      position.set_metadata(std::string(partition.metadata.value_or("")));
    }
  }
  if (group_refused != KafkaError::kNone) return responder.send(response);
  auto done =
      context.groups.here([responder = std::move(responder), response = std::move(response)](GroupError error) mutable {
        set_errors(response.topics, error);
        responder.send(response);
      });
  context.groups.on_group(
      request.group, [group = std::string(request.group), member = member_name(request.member, request.instance),
                      generation = request.generation, change = change_with(std::move(positions)),
                      done = std::move(done)](Coordinator& coordinator) mutable {
        coordinator.commit(group, std::move(member), generation, std::move(change), std::move(done));
      });
}

void answer_offset_fetch(const Context& context, const Caller& caller, const OffsetFetchRequest& request,
                         Responder responder) {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
  };
  const KafkaError refused = group_error(caller, Operation::kDescribe, request.group);
  std::optional<std::vector<Topic>> topics;
  if (request.topics) {
    topics.emplace();
    for (const OffsetFetchRequest::Topic& topic : *request.topics) {
      topics->push_back({.name = std::string(topic.name), .partitions = topic.partitions});
    }
  }
  const std::string group(request.group);
  auto answer = [group, caller, topics = std::move(topics), responder = std::move(responder)](
                    KafkaError error, const metadata::ViewPtr& view) mutable {
    const bool failed = error != KafkaError::kNone;
    const metadata::ConsumerGroupPtr found = failed ? nullptr : metadata::find_consumer_group(*view, group);
    OffsetFetchResponse response{.error = error};
    if (!topics && found != nullptr) add_all(*view, *found, response);
    std::erase_if(response.topics, [&](const OffsetFetchResponse::Topic& topic) {
      return !caller.may(Operation::kDescribe, metadata::Resource::kTopic, topic.name);
    });
    const auto one = [&](std::string_view topic, std::int32_t partition) {
      const FoundLog log = find_log(caller, Operation::kDescribe, *view, topic, partition);
      OffsetFetchResponse::Partition answer = fetched(found.get(), log.log.get(), partition);
      // A service that changes from the text protocol to Kafka's goes on where it was.
      if (!log || failed || answer.offset >= 0) return answer;
      const std::shared_ptr<const metadata::Groups> text_groups = view->groups(*log);
      const auto same_name = text_groups->find(group);
      if (same_name != text_groups->end()) answer.offset = static_cast<std::int64_t>(same_name->second.offset.value());
      return answer;
    };
    for (const Topic& topic : topics.value_or(std::vector<Topic>())) {
      OffsetFetchResponse::Topic& to = response.topics.emplace_back(OffsetFetchResponse::Topic{.name = topic.name});
      for (const std::int32_t partition : topic.partitions) {
        to.partitions.push_back(one(topic.name, partition));
        // Clients of the first versions look for the request's error here.
        to.partitions.back().error = response.error;
      }
    }
    responder.send(response);
  };
  if (refused != KafkaError::kNone) return answer(refused, context.metadata.view());
  auto done =
      context.groups.here([answer = std::move(answer)](GroupError error, const metadata::ViewPtr& view) mutable {
        answer(code_of(error), view);
      });
  context.groups.on_group(group, [group, done = std::move(done)](Coordinator& coordinator) mutable {
    coordinator.read(group, std::move(done));
  });
}

void answer_offset_delete(const Context& context, const Caller& caller, const OffsetDeleteRequest& request,
                          Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  OffsetDeleteResponse response{.error = group_error(caller, Operation::kDelete, request.group)};
  if (response.error != KafkaError::kNone) return responder.send(response);
  Positions positions;
  for (const OffsetDeleteRequest::Topic& topic : request.topics) {
    PartitionErrors& errors = response.topics.emplace_back(PartitionErrors{.name = std::string(topic.name)});
    for (const OffsetDeleteRequest::Partition& partition : topic.partitions) {
      const FoundLog log = find_log(caller, Operation::kRead, *view, topic.name, partition.partition);
      errors.partitions.push_back({.partition = partition.partition, .error = log.error});
      if (!log) continue;
      positions[log->id].set_log(log->id.value());
      positions[log->id].set_forget(true);
    }
  }
  const std::string group(request.group);
  auto done =
      context.groups.here([responder = std::move(responder), response = std::move(response)](GroupError error) mutable {
        response.error = code_of(error);
        if (error != GroupError::kNone) response.topics.clear();
        responder.send(response);
      });
  context.groups.on_group(group, [group, change = change_with(std::move(positions)),
                                  done = std::move(done)](Coordinator& coordinator) mutable {
    coordinator.change_empty(group, std::move(change), std::move(done));
  });
}

}  // namespace walrus::kafka
