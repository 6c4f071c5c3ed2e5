#include "kafka/handlers/metadata.h"

#include <algorithm>
#include <memory>
#include <ranges>
#include <utility>

#include "admin/topics.h"
#include "kafka/handlers/audited.h"
#include "kafka/node_address.h"
#include "kafka/partitions.h"

namespace walrus::kafka {
namespace {

/// By one request; for the others the client asks again.
constexpr std::size_t kMostTopicsCreated = 1'000;

std::int32_t number_of(NodeId node) { return static_cast<std::int32_t>(node.value()); }

MetadataResponse::Node node_at(NodeId id, std::string_view address) {
  const NodeAddress parts = parse_address(address);
  return {.id = number_of(id), .host = std::string(parts.host), .port = parts.port};
}

/// Makes the response from one view.
class Description {
 public:
  Description(const Context& context, const Caller& caller, metadata::ViewPtr view)
      : context_(context), caller_(caller), view_(std::move(view)) {
    response_.cluster_id = view_->cluster_id().hex();
    response_.controller = number_of(context.self);
    response_.nodes.push_back(node_at(context.self, context.options.address));
    for (const metadata::NodeInfo& node : std::views::values(view_->nodes())) {
      if (node.id != context.self && serves(node)) response_.nodes.push_back(node_at(node.id, node.kafka_address));
    }
  }

  void add_all() {
    for (const auto& bucket : view_->buckets()) {
      for (const auto& [name, topic] : bucket.topics) {
        if (valid_topic(name) && may_see(name)) add(*topic);
      }
    }
  }

  void add(std::string_view name) {
    const bool seen = may_see(name);
    const metadata::TopicPtr topic = seen && valid_topic(name) ? view_->find_topic(name) : nullptr;
    if (topic) return add(*topic);
    const KafkaError error = !seen                   ? KafkaError::kTopicAuthorizationFailed
                             : !valid_topic(name)    ? KafkaError::kInvalidTopic
                             : view_->version() == 0 ? KafkaError::kLeaderNotAvailable
                                                     : KafkaError::kUnknownTopicOrPartition;
    response_.topics.push_back({.error = error, .name = std::string(name)});
  }

  const MetadataResponse& response() const { return response_; }

 private:
  bool may_see(std::string_view topic) const {
    return caller_.may(metadata::Operation::kDescribe, metadata::Resource::kTopic, topic);
  }
  static bool serves(const metadata::NodeInfo& node) {
    return node.state == metadata::NodeState::kUp && !node.kafka_address.empty();
  }

  void add(const metadata::TopicInfo& topic) {
    MetadataResponse::Topic& described = response_.topics.emplace_back();
    described.name = topic.name;
    for (std::int32_t index = 0; std::cmp_less(index, topic.partitions); ++index) {
      metadata::TopicPtr log;
      if (index > 0) {
        log = view_->find_topic(metadata::partition_name(topic.name, static_cast<std::uint32_t>(index)));
      }
      if (index > 0 && !log) {
        described.partitions.push_back({.error = KafkaError::kLeaderNotAvailable, .index = index});
      } else {
        described.partitions.push_back(partition(index, index == 0 ? topic : *log));
      }
    }
  }

  MetadataResponse::Partition partition(std::int32_t index, const metadata::TopicInfo& log) const {
    const metadata::SegmentInfo& segment = log.last();
    const metadata::NodeInfo* const leader = view_->find_node(segment.leader);
    const bool reachable = leader != nullptr && serves(*leader);
    MetadataResponse::Partition described{
        .index = index, .leader = number_of(reachable ? leader->id : context_.self), .leader_epoch = leader_epoch(log)};
    for (const NodeId replica : segment.replicas) {
      described.replicas.push_back(number_of(replica));
      (view_->is_up(replica) ? described.in_sync : described.offline).push_back(number_of(replica));
    }
    return described;
  }

  const Context& context_;
  const Caller& caller_;
  metadata::ViewPtr view_;
  MetadataResponse response_;
};

/// The named topics, once those that were missing are created, or are known to be missing.
struct Asked {
  const Context& context;
  Caller caller;
  std::vector<std::string> names;
  Responder responder;
  std::size_t under_way = 0;

  Asked(const Context& asked_context, Caller asked_by, Responder to)
      : context(asked_context), caller(std::move(asked_by)), responder(std::move(to)) {}

  void on_done() {
    if (--under_way > 0) return;
    Description description(context, caller, context.metadata.view());
    for (const std::string& name : names) description.add(name);
    responder.send(description.response());
  }
};

}  // namespace

void answer_metadata(const Context& context, const Caller& caller, const MetadataRequest& request,
                     Responder responder) {
  const metadata::ViewPtr view = context.metadata.view();
  if (!request.topics || (responder.version() == 0 && request.topics->empty())) {
    Description description(context, caller, view);
    description.add_all();
    return responder.send(description.response());
  }
  const auto asked = std::make_shared<Asked>(context, caller, std::move(responder));
  std::vector<std::string_view> missing;
  for (const MetadataRequest::Topic& topic : *request.topics) {
    asked->names.emplace_back(topic.name);
    // A stranger costs no round of Raft, and cannot tell by the time of the answer whether there is such a topic.
    const bool concerned = caller.may(metadata::Operation::kDescribe, metadata::Resource::kTopic, topic.name) ||
                           caller.may(metadata::Operation::kCreate, metadata::Resource::kTopic, topic.name);
    if (concerned && valid_topic(topic.name) && !view->find_topic(topic.name)) missing.push_back(topic.name);
  }
  asked->under_way = 1;  // until all have begun
  if (request.may_create_topics && context.options.creates_topics) {
    for (const std::string_view name : missing | std::views::take(kMostTopicsCreated)) {
      if (!caller.may(metadata::Operation::kCreate, metadata::Resource::kTopic, name)) continue;
      ++asked->under_way;
      admin::create_topic(context.metadata, {.name = std::string(name)}, context.options.topic_defaults,
                          [asked, change = "create topic " + std::string(name)](const auto& created) {
                            if (created) audit(asked->caller.user, change, created);
                            asked->on_done();
                          });
    }
  } else if (!missing.empty()) {
    ++asked->under_way;  // another node may have created it a moment ago
    context.metadata.barrier([asked](const Status&) { asked->on_done(); });
  }
  asked->on_done();
}

}  // namespace walrus::kafka
