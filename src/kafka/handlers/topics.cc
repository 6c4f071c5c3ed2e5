#include "kafka/handlers/topics.h"

#include <fmt/format.h>

#include <optional>
#include <string>
#include <utility>

#include "admin/topics.h"
#include "broker/log_reader.h"
#include "kafka/handlers/audited.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

constexpr const char* kNodesAreChosen = "the nodes of a partition cannot be chosen; leave out the assignment";

/// Refuses the topic in `place` and gives nothing when it cannot be meant so.
std::optional<admin::NewTopic> new_topic(const CreateTopicsRequest::Topic& asked, CreateTopicsResponse::Topic& place) {
  if (!valid_topic(asked.name)) {
    refuse(place, KafkaError::kInvalidTopic, "a name has 1 to 249 of the characters a-z, A-Z, 0-9, '.', '_' and '-'");
  } else if (!asked.assignments.empty()) {
    refuse(place, KafkaError::kInvalidReplicaAssignment, kNodesAreChosen);
  } else if (asked.partitions == 0 || asked.partitions < -1) {
    refuse(place, KafkaError::kInvalidPartitions, "a topic has at least one partition");
  } else if (asked.replicas == 0 || asked.replicas < -1) {
    refuse(place, KafkaError::kInvalidReplicationFactor, "a partition has at least one replica");
  }
  if (place.error != KafkaError::kNone) return std::nullopt;
  admin::NewTopic topic{.name = std::string(asked.name)};
  if (asked.partitions > 0) topic.partitions = static_cast<std::uint32_t>(asked.partitions);
  if (asked.replicas > 0) topic.replicas = static_cast<std::uint32_t>(asked.replicas);
  for (const CreateTopicsRequest::Config& config : asked.configs) {
    if (config.value) topic.configs.emplace(config.name, *config.value);
  }
  return topic;
}

}  // namespace

void answer_create_topics(const Context& context, const Caller& caller, Kept<CreateTopicsRequest> request,
                          Responder responder) {
  CreateTopicsResponse outline;
  for (const auto& topic : request->topics) outline.topics.push_back({.name = std::string(topic.name)});
  refuse_repeated(outline.topics);
  auto create = [&context, request](const Caller& asking, CreateTopicsResponse& response, std::size_t i, Steps& steps) {
    CreateTopicsResponse::Topic& place = response.topics[i];
    if (place.error != KafkaError::kNone) return;
    const std::string change = "create topic " + place.name;
    if (!may_change(asking, Operation::kCreate, Resource::kTopic, place.name, change, place)) return;
    auto topic = new_topic(request->topics[i], place);
    if (!topic) return;
    const admin::TopicDefaults& defaults = context.options.topic_defaults;
    if (request->only_validate) {
      const auto plan = admin::plan_topic(*context.metadata.view(), *topic, defaults);
      if (!plan) refuse(place, plan.error());
      return;
    }
    admin::create_topic(context.metadata, *std::move(topic), defaults,
                        [&place, change, user = asking.user, done = steps.call()](const auto& created) {
                          if (!created) refuse(place, created.error());
                          audit(user, change, created);
                          done();
                        });
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), request->topics.size(), AtOnce::kChanges,
                  create);
}

void answer_delete_topics(const Context& context, const Caller& caller, Kept<DeleteTopicsRequest> request,
                          Responder responder) {
  DeleteTopicsResponse outline;
  for (const std::string_view name : request->names) outline.topics.push_back({.name = std::string(name)});
  auto remove = [&context](const Caller& asking, DeleteTopicsResponse& response, std::size_t i, Steps& steps) {
    DeleteTopicsResponse::Topic& place = response.topics[i];
    const std::string change = "delete topic " + place.name;
    if (!may_change(asking, Operation::kDelete, Resource::kTopic, place.name, change, place)) return;
    if (!valid_topic(place.name)) return refuse(place, KafkaError::kUnknownTopicOrPartition, {});
    admin::delete_topic(context.metadata, place.name,
                        [&place, change, user = asking.user, done = steps.call()](const Status& deleted) {
                          if (!deleted) place.error = write_error(deleted.error().code);
                          audit(user, change, deleted);
                          done();
                        });
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), request->names.size(), AtOnce::kChanges,
                  remove);
}

void answer_create_partitions(const Context& context, const Caller& caller, Kept<CreatePartitionsRequest> request,
                              Responder responder) {
  CreatePartitionsResponse outline;
  for (const auto& topic : request->topics) outline.topics.push_back({.name = std::string(topic.name)});
  refuse_repeated(outline.topics);
  auto grow = [&context, request](const Caller& asking, CreatePartitionsResponse& response, std::size_t i,
                                  Steps& steps) {
    const CreatePartitionsRequest::Topic& asked = request->topics[i];
    CreatePartitionsResponse::Topic& place = response.topics[i];
    if (place.error != KafkaError::kNone) return;
    const metadata::TopicPtr topic = find_log(*context.metadata.view(), asked.name, 0);
    const std::string change = "add partitions to topic " + place.name;
    if (!may_change(asking, Operation::kAlter, Resource::kTopic, asked.name, change, place)) return;
    if (asked.assignments) {
      refuse(place, KafkaError::kInvalidReplicaAssignment, kNodesAreChosen);
    } else if (asked.count < 1 || (topic && std::cmp_less_equal(asked.count, topic->partitions))) {
      refuse(place, KafkaError::kInvalidPartitions,
             fmt::format("the topic has {} partitions, and can only get more", topic ? topic->partitions : 0));
    } else if (!valid_topic(asked.name) || (request->only_validate && !topic)) {
      refuse(place, Error{ErrorCode::kTopicNotFound, {}});
    } else if (!request->only_validate) {
      admin::add_partitions(context.metadata, place.name, static_cast<std::uint32_t>(asked.count),
                            [&place, change, user = asking.user, done = steps.call()](const auto& grown) {
                              if (!grown) refuse(place, grown.error());
                              audit(user, change, grown);
                              done();
                            });
    }
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), request->topics.size(), AtOnce::kChanges,
                  grow);
}

void answer_delete_records(const Context& context, const Caller& caller, Kept<DeleteRecordsRequest> request,
                           Responder responder) {
  auto trim = [&context](const Caller& asking, std::string_view topic, const DeleteRecordsRequest::Partition& asked,
                         DeleteRecordsResponse::Partition& place, Steps& steps) {
    const std::string change = fmt::format("delete records of topic {} partition {}", topic, asked.index);
    if (!may_change(asking, Operation::kDelete, Resource::kTopic, topic, change, place)) return;
    const metadata::TopicPtr log = find_log(*context.metadata.view(), topic, asked.index);
    if (!log) return refuse(place, KafkaError::kUnknownTopicOrPartition, {});
    // Clients pass on their own marks for "no offset" and "the beginning", which are negative, too.
    if (asked.before < DeleteRecordsRequest::kHighWatermark) return refuse(place, KafkaError::kOffsetOutOfRange, {});
    auto on_deleted = [&place, change, user = asking.user, end = steps.call()](const Result<Offset>& start) {
      audit(user, change, start);
      if (start) place.start_offset = static_cast<std::int64_t>(start->value());
      if (!start) place.error = write_error(start.error().code);
      end();
    };
    context.reader.find_end(log->name, [&metadata = context.metadata, id = log->id, before = asked.before,
                                        done = std::move(on_deleted)](const Result<broker::LogReader::Found>& found) {
      if (!found) return done(fail(found.error()));
      const bool all = before == DeleteRecordsRequest::kHighWatermark;
      admin::delete_records(metadata, id, all ? found->offset : Offset(static_cast<std::uint64_t>(before)),
                            found->offset, done);
    });
  };
  answer_partitions<DeleteRecordsResponse>(context, caller, std::move(request), std::move(responder), AtOnce::kChanges,
                                           trim);
}

}  // namespace walrus::kafka
