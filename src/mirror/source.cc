#include "mirror/source.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>

#include "kafka_protocol/topic_names.h"

namespace walrus::mirror {
namespace {

using kafka::KafkaError;

constexpr std::size_t kMaxDescribeAttempts = 4;
constexpr std::size_t kMaxHostBytes = 255;

}  // namespace

io::Flow<Result<SourceOffsets>> list_offsets(SourceConnection& leader, const kafka::ListOffsetsRequest& request) {
  WALRUS_CO_ASSIGN(const auto response, co_await leader.call<kafka::ListOffsetsResponse>(kListOffsets, request));
  std::map<std::pair<std::string_view, std::int32_t>, std::int64_t> asked;
  for (const auto& topic : request.topics) {
    for (const auto& partition : topic.partitions) asked[{topic.name, partition.index}] = partition.timestamp;
  }
  SourceOffsets offsets;
  for (const auto& topic : response.topics) {
    for (const auto& partition : topic.partitions) {
      const auto which = asked.find({topic.name, partition.index});
      if (which == asked.end() || partition.error != KafkaError::kNone) continue;
      if (partition.offset >= 0) offsets[{topic.name, partition.index}] = offset_of(partition.offset);
      if (partition.offset < 0 && which->second >= 0) offsets[{topic.name, partition.index}] = kNoLaterRecord;
    }
  }
  co_return offsets;
}

io::Flow<Result<kafka::FetchResponse>> fetch_from(SourceConnection& leader, const kafka::FetchRequest& request) {
  std::map<Uuid, std::string_view> names;
  for (const auto& topic : request.topics) names[topic.id] = topic.name;
  const auto& api = names.contains(Uuid()) ? kFetchByName : kFetchById;
  WALRUS_CO_ASSIGN(kafka::FetchResponse response, co_await leader.call<kafka::FetchResponse>(api, request));
  if (response.error != KafkaError::kNone) {
    co_return fail(ErrorCode::kUnavailable, "the source answers " + name_of(response.error));
  }
  for (auto& topic : response.topics) {
    if (topic.name.empty()) topic.name = names[topic.id];
  }
  co_return response;
}

io::Flow<Result<SourceTopics>> Source::describe(std::optional<std::vector<std::string>> names) {
  kafka::MetadataRequest request{.may_create_topics = false};
  if (names && names->size() <= limits::kMaxRequestItems) {
    request.topics.emplace();
    for (const std::string& name : *names) request.topics->push_back({.name = name});
  }
  std::vector<std::string> servers(config_.servers().begin(), config_.servers().end());
  for (const auto& [id, address] : brokers_) {
    if (std::ranges::count(servers, address) == 0) servers.push_back(address);
  }
  Result<SourceTopics> topics = fail(ErrorCode::kInvalidArgument, "the mirror has no source");
  for (std::size_t attempt = 0; attempt < std::min(servers.size(), kMaxDescribeAttempts); ++attempt, change_broker()) {
    const std::string& server = servers[next_server_ % servers.size()];
    if (!described_by_ || described_by_->address() != server) {
      described_by_.emplace(context_.loop, context_.network, config_, server);
    }
    auto response = co_await described_by_->call<kafka::MetadataResponse>(kMetadata, request);
    auto accepted = response ? accept(*std::move(response)) : fail(response.error());
    if (accepted) co_return accepted;
    if (topics.error().code != ErrorCode::kIdentityRefused) topics = std::move(accepted);
  }
  co_return topics;
}

Result<SourceTopics> Source::accept(kafka::MetadataResponse response) {
  const std::string id = sanitized(response.cluster_id.value_or(""));
  if (id.empty() || id == Uuid().hex() || response.nodes.empty()) {
    return fail(ErrorCode::kUnavailable, "the source names no cluster id, or no broker");
  }
  if (id == context_.metadata.view()->cluster_id().hex()) {
    return fail(ErrorCode::kIdentityRefused, "the source is this cluster itself");
  }
  if (!cluster_id_.empty() && id != cluster_id_) {
    return fail(ErrorCode::kIdentityRefused, fmt::format("the source was cluster {}, and is {} now", cluster_id_, id));
  }
  if (response.nodes.size() > limits::kMaxSourceBrokers) {
    return fail(ErrorCode::kRefused, fmt::format("a source may have {} brokers", limits::kMaxSourceBrokers));
  }
  cluster_id_ = id;
  brokers_.clear();
  for (const kafka::MetadataResponse::Node& node : response.nodes) {
    if (node.id < 0 || node.host.size() > kMaxHostBytes) continue;
    brokers_[node.id] = fmt::format("{}:{}", node.host.contains(':') ? "[" + node.host + "]" : node.host, node.port);
  }
  std::erase_if(connections_,
                [&](const auto& one) { return std::ranges::count(std::views::values(brokers_), one.first) == 0; });
  SourceTopics topics;
  for (SourceTopic& topic : response.topics) {
    if (!topic.name || !kafka::valid_topic(*topic.name)) continue;
    constexpr auto kIndex = &kafka::MetadataResponse::Partition::index;
    std::ranges::sort(topic.partitions, {}, kIndex);
    const auto all = std::views::iota(0, std::max(1, static_cast<std::int32_t>(topic.partitions.size())));
    if (topic.error == KafkaError::kNone && !std::ranges::equal(topic.partitions, all, {}, kIndex)) {
      topic.error = KafkaError::kInvalidPartitions;
    }
    const std::string name = *topic.name;
    topics[name] = std::move(topic);
  }
  return topics;
}

SourceConnection& Source::connection_to(const std::string& address) {
  return connections_.try_emplace(address, context_.loop, context_.network, config_, address).first->second;
}

SourceConnection* Source::leader_of(const SourceTopic& topic, std::uint32_t partition) {
  if (partition >= topic.partitions.size()) return nullptr;
  const auto broker = brokers_.find(topic.partitions[partition].leader);
  return broker == brokers_.end() ? nullptr : &connection_to(broker->second);
}

io::Flow<SourceOffsets> Source::offsets(const std::vector<const SourceTopic*>& topics, std::int64_t which) {
  std::map<std::int32_t, kafka::ListOffsetsRequest> by_leader;
  for (const SourceTopic* topic : topics) {
    for (const auto& partition : topic->partitions) {
      if (!brokers_.contains(partition.leader)) continue;
      add_partition(by_leader[partition.leader].topics, *topic->name,
                    {.index = partition.index, .leader_epoch = partition.leader_epoch, .timestamp = which});
    }
  }
  SourceOffsets all;
  for (const auto& [leader, request] : by_leader) {
    if (auto some = co_await list_offsets(connection_to(brokers_.at(leader)), request)) all.merge(*some);
  }
  co_return all;
}

io::Flow<SourceRanges> Source::ranges(const std::vector<const SourceTopic*>& topics) {
  SourceRanges found;
  found.starts = co_await offsets(topics, kafka::ListOffsetsRequest::kEarliest);
  found.ends = co_await offsets(topics, kafka::ListOffsetsRequest::kLatest);
  co_return found;
}

io::Flow<Result<SourceTopics>> Source::probe() {
  auto topics = co_await describe();
  if (!topics) co_return fail(ErrorCode::kRefused, topics.error().detail);
  for (const Api& api : kRequiredApis) {
    const auto version = co_await any_broker().agree_on(api);
    if (!version) co_return fail(ErrorCode::kRefused, version.error().detail);
  }
  co_return topics;
}

}  // namespace walrus::mirror
