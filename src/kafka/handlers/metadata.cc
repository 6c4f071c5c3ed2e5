#include "kafka/handlers/metadata.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "admin/topics.h"
#include "kafka/brokers.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/partition_states.h"
#include "kafka/partitions.h"
#include "kafka/redirects.h"
#include "metadata/await_barrier.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

/// Max topics that one request creates; the client retries for the rest.
constexpr std::size_t kMaxTopicsCreated = 1'000;
/// Max partitions in one DescribeTopicPartitions response, as in Kafka.
constexpr std::int32_t kMaxPagePartitions = 2'000;

/// A response with more partitions waits in the slow lane.
constexpr std::size_t kMaxQuickPartitions = 500;

/// Describes brokers and topics from one view.
class Description {
 public:
  Description(const Context& context, const Caller& caller)
      : context_(context), caller_(caller), view_(context.metadata.view()) {
    context.partition_states.follow(*view_);
    brokers_.push_back(*find_broker(context, caller, *view_, context.self));
    for (const NodeId node : std::views::keys(view_->nodes())) {
      auto broker = node == context.self ? std::nullopt : find_live_broker(context, caller, *view_, node);
      if (broker) brokers_.push_back(*std::move(broker));
    }
    if (!contact().is_detached()) return;
    std::vector<std::int32_t> others;
    for (const MetadataResponse::Node& broker : brokers_) {
      if (!contact().is_on_side(NodeId(static_cast<std::uint64_t>(broker.id)))) others.push_back(broker.id);
    }
    if (!others.empty()) elsewhere_ = others[context.loop.random() % others.size()];
  }

  const metadata::View& view() const { return *view_; }
  bool may_see(std::string_view topic) const { return caller_.may(Operation::kDescribe, Resource::kTopic, topic); }

  MetadataResponse without_topics() const {
    MetadataResponse response{
        .nodes = brokers_, .cluster_id = view_->cluster_id().hex(), .controller = broker_id(context_.self)};
    if (elsewhere_) response.controller = *elsewhere_;
    for (const NodeId node : std::views::keys(view_->nodes())) {
      if (node == context_.self || view_->is_up(node) || !context_.departed_nodes->contains(node)) continue;
      if (auto broker = find_broker(context_, caller_, *view_, node)) response.nodes.push_back(*std::move(broker));
    }
    return response;
  }

  /// Returns the topic, or null with the reason in `error`.
  metadata::TopicPtr find(std::string_view name, KafkaError& error) const {
    const FoundTopic found = find_topic(caller_, Operation::kDescribe, *view_, name);
    error = found.error;
    if (error != KafkaError::kUnknownTopicOrPartition) return found.topic;
    if (view_->version() == 0 || contact().is_detached()) error = KafkaError::kLeaderNotAvailable;
    if (!valid_topic(name)) error = KafkaError::kInvalidTopic;
    return nullptr;
  }

  MetadataResponse::Topic topic(const metadata::TopicPtr& topic, bool with_operations) const {
    MetadataResponse::Topic described{.name = topic->name, .id = topic_uuid(*view_, *topic)};
    for (std::uint32_t index = 0; index < topic->partitions; ++index) {
      described.partitions.push_back(partition(topic, index));
    }
    if (with_operations) described.operations = caller_.allowed_operations(Resource::kTopic, topic->name);
    return described;
  }

  MetadataResponse::Partition partition(const metadata::TopicPtr& topic, std::uint32_t index) const {
    const metadata::PartitionPtr info = view_->find_partition(*topic, index);
    MetadataResponse::Partition state = context_.partition_states.of(*view_, info);
    const bool reachable = std::ranges::count(brokers_, state.leader, &MetadataResponse::Node::id) > 0;
    if (state.leader >= 0 && !reachable) state.leader = broker_id(context_.self);
    if (!contact().serves(*info) && (!reachable || contact().is_on_side(info->last().leader))) {
      state.leader = elsewhere_.value_or(-1);  // it forwards, or names the leader
      if (!elsewhere_) state.error = KafkaError::kLeaderNotAvailable;
    }
    const std::size_t without_node = shown_replicas(context_.options, *view_, *topic) - state.replicas.size();
    for (const std::int32_t id : placeholder_ids(without_node)) {
      state.replicas.push_back(id);
      state.offline.push_back(id);
    }
    return state;
  }

 private:
  const metadata::Contact& contact() const { return context_.metadata.contact(); }

  const Context& context_;
  const Caller& caller_;
  const metadata::ViewPtr view_;
  std::optional<std::int32_t> elsewhere_;  // the broker that a detached node sends this client to
  std::vector<MetadataResponse::Node> brokers_;
};

/// The topics that a Metadata request asks about.
struct AskedTopics {
  bool all = false;
  std::vector<std::string_view> names = {};
  std::vector<Uuid> ids = {};
  std::set<std::string_view> not_creatable = {};  // by this caller
};

Result<AskedTopics> asked_topics(const MetadataRequest& request, std::int16_t version) {
  if (!request.topics || (version == 0 && request.topics->empty())) return AskedTopics{.all = true};
  AskedTopics asked;
  for (const MetadataRequest::Topic& topic : *request.topics) {
    asked.names.push_back(topic.name.value_or(""));
    if (topic.name && topic.id.is_nil()) continue;
    if (version < 12) return fail(ErrorCode::kInvalidArgument, "a topic without a name");
    if (!topic.id.is_nil()) asked.ids.push_back(topic.id);
  }
  if (!asked.ids.empty()) asked.names.clear();  // names are ignored when there are ids
  return asked;
}

MetadataResponse metadata_response(const Context& context, const Caller& caller, const MetadataRequest& request,
                                   const AskedTopics& asked) {
  const Description description(context, caller);
  const bool with_operations = request.wants_topic_operations;
  MetadataResponse response = description.without_topics();
  if (request.wants_cluster_operations) {
    const bool sees = caller.may(Operation::kDescribe, Resource::kCluster);
    response.operations = sees ? caller.allowed_operations(Resource::kCluster) : 0;
  }
  if (asked.all) {
    each_topic(description.view(), [&](const metadata::TopicPtr& topic) {
      if (description.may_see(topic->name)) response.topics.push_back(description.topic(topic, with_operations));
    });
  }
  for (const std::string_view name : asked.names) {
    MetadataResponse::Topic missing{.name = std::string(name)};
    if (const metadata::TopicPtr topic = description.find(name, missing.error)) {
      response.topics.push_back(description.topic(topic, with_operations));
      continue;
    }
    if (asked.not_creatable.contains(name)) missing.error = KafkaError::kTopicAuthorizationFailed;
    if (with_operations && missing.error != KafkaError::kTopicAuthorizationFailed) {
      missing.operations = caller.allowed_operations(Resource::kTopic, name);
    }
    response.topics.push_back(std::move(missing));
  }
  for (const Uuid& id : asked.ids) {
    const FoundTopic found = find_topic(caller, Operation::kDescribe, description.view(), {}, id);
    response.topics.push_back(found.topic ? description.topic(found.topic, with_operations)
                                          : MetadataResponse::Topic{.error = found.error, .id = id});
  }
  return response;
}

std::size_t count_partitions(const metadata::View& view, const AskedTopics& asked) {
  if (asked.all || view.partition_count() <= kMaxQuickPartitions) return view.partition_count();
  std::size_t partitions = 0;
  for (const std::string_view name : asked.names) {
    const metadata::TopicPtr topic = find_topic(view, name);
    partitions += topic ? topic->partitions : 1;
  }
  for (const Uuid& id : asked.ids) {
    const metadata::TopicPtr topic = find_topic(view, id);
    partitions += topic ? topic->partitions : 1;
  }
  return partitions;
}

/// False for an unauthorized client: it must not cost a Raft round trip, or learn from timing whether a topic exists.
bool is_missing(const Caller& caller, const metadata::View& view, std::string_view name) {
  return valid_topic(name) && !view.find_partition(name) &&
         (caller.may(Operation::kDescribe, Resource::kTopic, name) ||
          caller.may(Operation::kCreate, Resource::kTopic, name));
}

/// The missing topics that the caller may create. Notes the others in `asked`.
std::vector<std::string_view> topics_to_create(const Caller& caller, const metadata::View& view, AskedTopics& asked) {
  std::vector<std::string_view> creatable;
  for (const std::string_view name : asked.names) {
    if (creatable.size() + asked.not_creatable.size() == kMaxTopicsCreated) break;
    if (!is_missing(caller, view, name)) continue;
    if (caller.check(Operation::kCreate, Resource::kTopic, name)) {
      creatable.push_back(name);
    } else {
      asked.not_creatable.insert(name);
    }
  }
  return creatable;
}

/// The response shows whether the topic exists afterwards.
io::Flow<> create_missing(const Context& context, const Caller& caller, std::string name) {
  (void)co_await admin::create_topic(admin_call(context, caller, "create topic " + name),
                                     {.name = name, .if_missing = true}, context.options.topic_defaults);
}

/// The topic names from the request's cursor on, sorted.
std::set<std::string_view> names_of_page(const Description& description,
                                         const DescribeTopicPartitionsRequest& request) {
  std::set<std::string_view> names;
  for (const auto& topic : request.topics) names.insert(topic.name);
  if (request.topics.empty()) {
    each_topic(description.view(), [&](const metadata::TopicPtr& topic) {
      if (description.may_see(topic->name)) names.insert(topic->name);
    });
  }
  if (request.from) names.erase(names.begin(), names.lower_bound(request.from->topic));
  return names;
}

DescribeTopicPartitionsResponse page_of(const Context& context, const Caller& caller,
                                        const DescribeTopicPartitionsRequest& request) {
  const Description description(context, caller);
  DescribeTopicPartitionsResponse response;
  std::int32_t remaining = std::clamp(request.max_partitions, 1, kMaxPagePartitions);
  for (const std::string_view name : names_of_page(description, request)) {
    DescribeTopicPartitionsResponse::Topic described{.name = std::string(name)};
    const metadata::TopicPtr topic = description.find(name, described.error);
    if (described.error != KafkaError::kTopicAuthorizationFailed) {
      if (remaining == 0 && !response.next) response.next = {.topic = std::string(name)};
      if (remaining == 0) continue;
      described.operations = caller.allowed_operations(Resource::kTopic, name);
    }
    if (topic) {
      described.id = topic_uuid(description.view(), *topic);
      std::int32_t index = request.from && request.from->topic == name ? request.from->partition : 0;
      for (; std::cmp_less(index, topic->partitions) && remaining > 0; ++index, --remaining) {
        described.partitions.push_back({description.partition(topic, static_cast<std::uint32_t>(index))});
        described.partitions.back().state.error = KafkaError::kNone;  // a leader of -1 shows the error
      }
      if (std::cmp_less(index, topic->partitions)) response.next = {.topic = std::string(name), .partition = index};
    }
    response.topics.push_back(std::move(described));
  }
  return response;
}

}  // namespace

io::Flow<> handle_metadata(const Context& context, const Caller& caller, const MetadataRequest& request,
                           Responder responder) {
  Result<AskedTopics> asked = asked_topics(request, responder.version());
  if (!asked) co_return responder.close_connection(asked.error());
  std::vector<std::string_view> creatable;
  if (request.may_create_topics && context.options.creates_topics) {
    creatable = topics_to_create(caller, *context.metadata.view(), *asked);
  }
  if (creatable.empty()) {
    // Another node may have created a topic a moment ago. Without a Raft majority this node's own view has to do.
    (void)co_await metadata::find_or_catch_up(context.metadata, [&](const metadata::View& view) {
      return std::ranges::none_of(asked->names,
                                  [&](std::string_view name) { return is_missing(caller, view, name); }) &&
             std::ranges::none_of(asked->ids, [&](const Uuid& id) { return is_ahead_of(view, id); });
    });
  } else {
    co_await io::for_each(context.loop, creatable.size(), kMaxTopicsCreated,
                          [&](std::size_t i) { return create_missing(context, caller, std::string(creatable[i])); });
  }
  if (count_partitions(*context.metadata.view(), *asked) > kMaxQuickPartitions) {
    co_await context.metadata_lane->turn();
    if (caller.connection.expired()) co_return responder.send_nothing();
  }
  send_away_if_detached(context, caller);
  responder.send(metadata_response(context, caller, request, *asked));
}

io::Flow<> handle_describe_topic_partitions(const Context& context, const Caller& caller,
                                            const DescribeTopicPartitionsRequest& request, Responder responder) {
  const auto named = [&](std::string_view name) {
    return std::ranges::count(request.topics, name, &DescribeTopicPartitionsRequest::Topic::name) > 0;
  };
  if (request.from && (request.from->partition < 0 || (!request.topics.empty() && !named(request.from->topic)))) {
    DescribeTopicPartitionsResponse response;
    for (const auto& topic : request.topics) {
      response.topics.push_back({.error = KafkaError::kInvalidRequest, .name = std::string(topic.name)});
    }
    co_return responder.send(response);
  }
  (void)co_await metadata::find_or_catch_up(context.metadata, [&](const metadata::View& view) {
    return std::ranges::none_of(request.topics,
                                [&](const auto& topic) { return is_missing(caller, view, topic.name); });
  });
  send_away_if_detached(context, caller);
  responder.send(page_of(context, caller, request));
}

}  // namespace walrus::kafka
