#include "kafka/handlers/topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "admin/backup_first.h"
#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "base/limits.h"
#include "base/log.h"
#include "broker/partition_reader.h"
#include "kafka/broker_configs.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"
#include "kafka/replica_assignments.h"
#include "metadata/await_barrier.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/nodes/health.h"

namespace walrus::kafka {
namespace {

using access::Action;
using metadata::Operation;
using metadata::Resource;

/// Takes the counts of a manual assignment. If it is invalid, sets the error in `topic_response` and returns false.
bool take_assignment(const CreateTopicsRequest::Topic& topic_request, admin::NewTopic& topic,
                     CreateTopicsResponse::Topic& topic_response) {
  if (topic_request.partitions != -1 || topic_request.replicas != -1) {
    refuse(topic_response, KafkaError::kInvalidRequest,
           "give either an assignment, or the numbers of partitions and replicas");
  } else if (const auto replicas = assigned_replicas(topic_request.assignments); !replicas) {
    refuse(topic_response, KafkaError::kInvalidReplicaAssignment, replicas.error().detail);
  } else {
    topic.partitions = static_cast<std::uint32_t>(topic_request.assignments.size());
    topic.replicas = static_cast<std::uint32_t>(*replicas);
  }
  return topic_response.error == KafkaError::kNone;
}

/// New partitions get their topic's number of replicas. In a cluster with fewer nodes, clients see a lower number, so
/// an assignment may have either number.
Status check_assignment(const metadata::View& view, const metadata::TopicPtr& topic,
                        const CreatePartitionsRequest::Topic& topic_request) {
  if (!topic_request.assignments) return {};
  const std::size_t added = static_cast<std::size_t>(topic_request.count) - topic->partitions;
  WALRUS_ASSIGN(const std::size_t replicas, assigned_replicas(*topic_request.assignments, added));
  if (replicas == topic->replicas_wanted || replicas == metadata::expected_replicas(view, *topic)) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("the assignment has {} replicas, but the topic has {}", replicas, topic->replicas_wanted));
}

/// For an invalid request, sets the error in `topic_response` and returns nullopt.
std::optional<admin::NewTopic> new_topic(const metadata::View& view, const CreateTopicsRequest::Topic& topic_request,
                                         CreateTopicsResponse::Topic& topic_response) {
  admin::NewTopic topic{.name = std::string(topic_request.name)};
  if (topic_request.partitions > 0) topic.partitions = static_cast<std::uint32_t>(topic_request.partitions);
  if (topic_request.replicas > 0) topic.replicas = static_cast<std::uint32_t>(topic_request.replicas);
  for (const ConfigValue& config : topic_request.configs) {
    if (config.value) topic.configs.insert_or_assign(std::string(config.name), *config.value);
  }
  const auto lacks_value = [](const ConfigValue& config) { return !config.value; };
  if (!valid_topic(topic_request.name)) {
    refuse(topic_response, KafkaError::kInvalidTopic,
           "a name has 1 to 249 of the characters a-z, A-Z, 0-9, '.', '_' and '-'");
  } else if (view.find_partition(topic_request.name)) {
    return topic;  // "already exists" takes precedence over other errors
  } else if (const auto null = std::ranges::find_if(topic_request.configs, lacks_value);
             null != topic_request.configs.end()) {
    refuse(topic_response, KafkaError::kInvalidConfig, std::string(null->name) + " has no value");
  } else if (const auto configs =
                 admin::checked_configs(topic.configs, limits::kMaxReplicas, {}, metadata::has_bucket(view));
             !configs && configs.error().code == ErrorCode::kInvalidArgument) {
    refuse(topic_response, KafkaError::kInvalidConfig, configs.error().detail);
  } else if (!topic_request.assignments.empty() && !take_assignment(topic_request, topic, topic_response)) {
    return std::nullopt;
  } else if (topic_request.replicas == 0 || topic_request.replicas < -1 || topic.replicas > limits::kMaxReplicas) {
    refuse(topic_response, KafkaError::kInvalidReplicationFactor,
           fmt::format("a partition has 1 to {} replicas", limits::kMaxReplicas));
  } else if (topic_request.partitions == 0 || topic_request.partitions < -1 ||
             topic.partitions > limits::kMaxPartitions) {
    refuse(topic_response, KafkaError::kInvalidPartitions,
           fmt::format("a topic has 1 to {} partitions", limits::kMaxPartitions));
  }
  return topic_response.error == KafkaError::kNone ? std::optional(std::move(topic)) : std::nullopt;
}

/// Refuses a new topic that would be shown with fewer replicas than its client has asked for.
bool has_enough_nodes(const Context& context, const metadata::View& view, const admin::NewTopic& topic, bool assigned,
                      CreateTopicsResponse::Topic& topic_response) {
  if (!topic.replicas || view.version() == 0 || view.find_partition(topic.name)) return true;
  const std::uint32_t shown = shown_replicas(context.options, view, {.replicas_wanted = *topic.replicas});
  if (shown == *topic.replicas) return true;
  refuse(topic_response, assigned ? KafkaError::kInvalidReplicaAssignment : KafkaError::kInvalidReplicationFactor,
         fmt::format("{} replicas need as many nodes, and the cluster has {}: ask for fewer, add nodes, or start "
                     "walrusd with --kafka-placeholder-replicas",
                     *topic.replicas, shown));
  return false;
}

/// Reports the partitions, replicas and configs that the topic has, or would have.
void describe_new_topic(const Context& context, const Caller& caller, const metadata::TopicInfo& topic,
                        CreateTopicsResponse::Topic& topic_response) {
  if (!caller.may(Operation::kDescribeConfigs, Resource::kTopic, topic_response.name)) {
    topic_response.configs_error = KafkaError::kTopicAuthorizationFailed;
    return;
  }
  const metadata::ViewPtr view = context.metadata.view();
  const admin::TopicDefaults& defaults = context.options.topic_defaults;
  topic_response.partitions = static_cast<std::int32_t>(topic.partitions);
  topic_response.replicas = static_cast<std::int16_t>(shown_replicas(context.options, *view, topic));
  for (admin::TopicConfig& config : admin::all_configs(*view, topic, defaults)) {
    if (is_hidden(config)) continue;
    topic_response.configs->push_back({.name = std::move(config.name),
                                       .value = std::move(config.value),
                                       .source = source_of(config, ConfigSource::kTopic)});
  }
}

io::Flow<> create_one(const Context& context, const Caller& caller, const CreateTopicsRequest::Topic& topic_request,
                      bool only_validate, CreateTopicsResponse::Topic& topic_response) {
  if (topic_response.error != KafkaError::kNone) co_return;
  const admin::Call call = admin_call(context, caller, "create topic " + topic_response.name, only_validate);
  if (!authorize_first(call, Action::kCreateTopic, topic_response.name, topic_response)) co_return;
  auto topic = new_topic(*context.metadata.view(), topic_request, topic_response);
  const bool assigned = !topic_request.assignments.empty();
  if (!topic || !has_enough_nodes(context, *context.metadata.view(), *topic, assigned, topic_response)) co_return;
  const auto created = co_await admin::create_topic(call, *std::move(topic), context.options.topic_defaults);
  const metadata::ViewPtr view = context.metadata.view();
  if (created) {
    describe_new_topic(context, caller, **created, topic_response);
    if ((*created)->id != PartitionId()) topic_response.id = topic_uuid(*view, **created);
    co_return;
  }
  refuse_call(topic_response, created.error(), true);
  // Scripts match Kafka's wording.
  if (topic_response.error == KafkaError::kTopicAlreadyExists && find_topic(*view, topic_response.name)) {
    topic_response.message = "Topic '" + topic_response.name + "' already exists.";
  }
}

/// One response entry for each distinct topic of the request.
DeleteTopicsResponse outline_deletions(const DeleteTopicsRequest& request) {
  DeleteTopicsResponse outline;
  std::map<std::pair<std::optional<std::string_view>, Uuid>, std::size_t> index_by_topic;
  for (const DeleteTopicsRequest::Topic& topic_request : request.topics) {
    const auto [entry, first] =
        index_by_topic.try_emplace({topic_request.name, topic_request.id}, outline.topics.size());
    if (first) {
      outline.topics.push_back({.name = std::optional<std::string>(topic_request.name), .id = topic_request.id});
    }
    if (topic_request.name.has_value() != topic_request.id.is_nil()) {
      refuse(outline.topics[entry->second], KafkaError::kInvalidRequest, "say either the name of a topic or its id");
    } else if (!first) {
      refuse(outline.topics[entry->second], KafkaError::kInvalidRequest, "the request names it more than once");
    }
  }
  return outline;
}

/// `caught_up`: whether the view has all changes that were acknowledged before the request.
io::Flow<> delete_one(const Context& context, const Caller& caller, const Status& caught_up,
                      DeleteTopicsResponse::Topic& topic_response) {
  if (topic_response.error != KafkaError::kNone) co_return;
  if (!caught_up) co_return refuse(topic_response, caught_up.error());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::TopicPtr topic =
      topic_response.name ? find_topic(*view, *topic_response.name) : find_topic(*view, topic_response.id);
  if (!topic_response.name && !topic) {
    co_return refuse(topic_response, KafkaError::kUnknownTopicId, "there is no topic with this id");
  }
  const std::string name = topic_response.name ? *topic_response.name : topic->name;
  const bool sees =
      caller.may(Operation::kDelete, Resource::kCluster) || caller.may(Operation::kDescribe, Resource::kTopic, name);
  if (sees) topic_response.name = name;
  if (sees && !topic) co_return refuse(topic_response, Error{ErrorCode::kTopicNotFound, {}});
  const admin::Call call = admin_call(context, caller, "delete topic " + name);
  if (!authorize_first(call, Action::kDeleteTopic, name, topic_response) ||
      (!sees && !authorize_first(call, Action::kDescribeTopic, name, topic_response))) {
    if (!topic_response.name) topic_response.message.reset();  // the message would reveal the name
    co_return;
  }
  if (!topic) co_return refuse(topic_response, Error{ErrorCode::kTopicNotFound, {}});
  topic_response.id = topic_uuid(*view, *topic);
  note_outcome(topic_response, co_await admin::delete_topic(call, {name, topic->id}, context.loop), true);
}

io::Flow<> add_partitions(const Context& context, const Caller& caller,
                          const CreatePartitionsRequest::Topic& topic_request, bool only_validate,
                          CreatePartitionsResponse::Topic& topic_response) {
  if (topic_response.error != KafkaError::kNone) co_return;
  const metadata::TopicPtr topic = find_topic(*context.metadata.view(), topic_request.name);
  const admin::Call call = admin_call(context, caller, "add partitions to topic " + topic_response.name);
  if (!authorize_first(call, Action::kAlterTopic, topic_request.name, topic_response)) co_return;
  const bool in_range = std::cmp_greater(topic_request.count, topic ? topic->partitions : 0) &&
                        std::cmp_less_equal(topic_request.count, limits::kMaxPartitions);
  if (!topic && (!valid_topic(topic_request.name) || only_validate || !in_range || topic_request.assignments)) {
    refuse(topic_response, Error{ErrorCode::kTopicNotFound, {}});
  } else if (!in_range) {
    refuse(topic_response, KafkaError::kInvalidPartitions,
           fmt::format("the topic has {} partitions, and can only get more, up to {}", topic->partitions,
                       limits::kMaxPartitions));
  } else if (const Status fits = check_assignment(*context.metadata.view(), topic, topic_request); !fits) {
    refuse(topic_response, KafkaError::kInvalidReplicaAssignment, fits.error().detail);
  } else if (!only_validate) {
    const admin::TopicChange change{.partitions = static_cast<std::uint32_t>(topic_request.count)};
    note_outcome(topic_response,
                 co_await admin::alter_topic(call, topic_response.name, change, context.options.topic_defaults), true);
  }
}

/// One partition of a DeleteRecords request.
struct RequestedTrim {
  admin::Call call;
  admin::RecordDeletion deletion;
  bool awaits_checkpoint;
  DeleteRecordsResponse::Partition* response;
};

/// Kafka Streams trims these topics twice a minute, and has no more use for the records.
bool is_repartition_topic(std::string_view topic) { return topic.ends_with("-repartition"); }

io::Flow<> find_trim(const Context& context, const Caller& caller, std::vector<RequestedTrim>& trims,
                     std::string_view topic, const DeleteRecordsRequest::Partition& partition_request,
                     DeleteRecordsResponse::Partition& partition_response) {
  admin::Call call = admin_call(context, caller,
                                fmt::format("delete records of topic {} partition {}", topic, partition_request.index));
  if (!authorize_first(call, Action::kDeleteRecords, topic, partition_response)) co_return;
  const metadata::PartitionPtr partition = find_partition(*context.metadata.view(), topic, partition_request.index);
  if (!partition) co_return refuse(partition_response, KafkaError::kUnknownTopicOrPartition, {});
  const auto end = co_await context.reader.find_end(partition->name);
  if (!end) co_return refuse_call(partition_response, end.error(), true);
  // Clients also pass their own negative markers for "no offset" and "the beginning". As unsigned numbers they lie past
  // the end, and are rejected.
  const bool all = partition_request.before == DeleteRecordsRequest::kHighWatermark;
  const admin::RecordDeletion deletion{
      .partition = partition->name,
      .before = all ? end->offset : Offset(static_cast<std::uint64_t>(partition_request.before)),
      .high_watermark = end->offset,
      .id = partition->id};
  const bool awaits = !is_repartition_topic(topic) && admin::trim_awaits_checkpoint(*context.metadata.view(), deletion);
  trims.push_back(
      {.call = std::move(call), .deletion = deletion, .awaits_checkpoint = awaits, .response = &partition_response});
}

/// One checkpoint serves all partitions of a request.
io::Flow<> back_up_for(const Context& context, const RequestedTrim& first, Status& saved) {
  saved = co_await admin::back_up_before_trim(first.call, first.deletion.partition, context.loop);
  if (!saved) log::warn("DeleteRecords: {}", saved.error().message());  // the response has no message
}

/// `saved` is the outcome of the checkpoint, for a trim that awaits one.
io::Flow<> apply_trim(const RequestedTrim& trim, const Status& saved) {
  if (trim.awaits_checkpoint && !saved) {
    co_return refuse_call(*trim.response, trim.call.audited(saved).error(), true);
  }
  const Result<Offset> start = co_await admin::delete_records(trim.call, trim.deletion);
  if (!start) co_return refuse_call(*trim.response, start.error(), true);
  trim.response->start_offset = static_cast<std::int64_t>(start->value());
}

}  // namespace

io::Flow<> handle_create_topics(const Context& context, const Caller& caller, const CreateTopicsRequest& request,
                                Responder responder) {
  CreateTopicsResponse response;
  std::vector<std::size_t> request_indexes;  // one for each topic of the response
  std::map<std::string_view, std::size_t> index_by_topic;
  for (std::size_t i = 0; i < request.topics.size(); ++i) {
    const auto [entry, first] = index_by_topic.try_emplace(request.topics[i].name, request_indexes.size());
    if (!first) {
      refuse(response.topics[entry->second], KafkaError::kInvalidRequest, "the request names it more than once");
      continue;
    }
    request_indexes.push_back(i);
    response.topics.push_back({.name = std::string(entry->first)});
  }
  const auto create = [&](std::size_t i) {
    return create_one(context, caller, request.topics[request_indexes[i]], request.only_validate, response.topics[i]);
  };
  if (co_await for_each_change(context, caller, response.topics.size(), Concurrency::kChanges, create)) {
    responder.send(response);
  }
}

io::Flow<> handle_delete_topics(const Context& context, const Caller& caller, const DeleteTopicsRequest& request,
                                Responder responder) {
  // An unauthorized client must not cost a Raft round trip.
  const bool needs_barrier = std::ranges::any_of(request.topics, [&](const DeleteTopicsRequest::Topic& topic) {
    if (caller.may(Operation::kDelete, Resource::kCluster)) return true;
    return topic.name ? caller.may(Operation::kDelete, Resource::kTopic, *topic.name)
                      : is_ahead_of(*context.metadata.view(), topic.id);
  });
  Status caught_up;
  if (needs_barrier) caught_up = co_await metadata::await_barrier(context.metadata);
  DeleteTopicsResponse response = outline_deletions(request);
  const auto remove = [&](std::size_t i) { return delete_one(context, caller, caught_up, response.topics[i]); };
  if (co_await for_each_change(context, caller, response.topics.size(), Concurrency::kChanges, remove)) {
    responder.send(response);
  }
}

io::Flow<> handle_create_partitions(const Context& context, const Caller& caller,
                                    const CreatePartitionsRequest& request, Responder responder) {
  CreatePartitionsResponse response;
  for (const auto& topic : request.topics) response.topics.push_back({.name = std::string(topic.name)});
  refuse_repeated(response.topics);
  const auto grow = [&](std::size_t i) {
    return add_partitions(context, caller, request.topics[i], request.only_validate, response.topics[i]);
  };
  if (co_await for_each_change(context, caller, request.topics.size(), Concurrency::kChanges, grow)) {
    responder.send(response);
  }
}

io::Flow<> handle_delete_records(const Context& context, const Caller& caller, const DeleteRecordsRequest& request,
                                 Responder responder) {
  auto response = outline_response<DeleteRecordsResponse>(request);
  std::vector<RequestedTrim> trims;
  const auto find = std::bind_front(find_trim, std::cref(context), std::cref(caller), std::ref(trims));
  if (!co_await for_each_partition<OnDisconnect::kFinish>(context, caller, request, response, Concurrency::kChanges,
                                                          find)) {
    co_return;
  }
  Status saved;
  if (const auto first = std::ranges::find_if(trims, &RequestedTrim::awaits_checkpoint); first != trims.end()) {
    const auto back_up = [&](std::size_t) { return back_up_for(context, *first, saved); };
    if (!co_await for_each_change(context, caller, 1, Concurrency::kChanges, back_up)) co_return;
  }
  const auto apply = [&](std::size_t i) { return apply_trim(trims[i], saved); };
  if (co_await for_each_change(context, caller, trims.size(), Concurrency::kChanges, apply)) {
    responder.send(response);
  }
}

}  // namespace walrus::kafka
