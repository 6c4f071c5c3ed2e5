// The cluster that a mirror copies: its brokers, its topics, and the offsets at which its partitions start and end.
//
// Failure: as in source_connection.h. One call at a time; loop thread only.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kafka_protocol/fetch.h"
#include "mirror/context.h"
#include "mirror/source_connection.h"

namespace walrus::mirror {

using SourceTopic = kafka::MetadataResponse::Topic;
/// Topics by name. The partitions of a topic without an error are complete and in order.
using SourceTopics = std::map<std::string, SourceTopic, std::less<>>;
/// A topic's name and a partition's index.
using SourcePartition = std::pair<std::string, std::int32_t>;
/// Partitions whose offset the source did not tell are missing.
using SourceOffsets = std::map<SourcePartition, Offset>;
struct SourceRanges {
  SourceOffsets starts = {};
  SourceOffsets ends = {};
};

inline SourcePartition name_at_source(const metadata::PartitionInfo& partition) {
  return {partition.topic->name, static_cast<std::int32_t>(partition.index)};
}

/// Appends a partition to a request. A topic may get several entries, as with Kafka's own consumer.
template <class Topic>
void add_partition(std::vector<Topic>& topics, std::string_view name,
                   typename decltype(Topic::partitions)::value_type partition, Uuid id = {}) {
  if (topics.empty() || topics.back().name != name) topics.push_back({.name = name, .id = id});
  topics.back().partitions.push_back(partition);
}

/// Converts an offset in a response. -1, which stands for none, becomes 0.
inline Offset offset_of(std::int64_t number) {
  return Offset(static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0)));
}
/// The pause that a quota of the source asks for.
inline io::Duration throttle_of(const kafka::FetchResponse& response) {
  return std::chrono::milliseconds(std::clamp(response.throttle_ms, 0, 30'000));
}

/// The result of a search by time in a partition that has no record at or after that time.
inline constexpr Offset kNoLaterRecord{UINT64_MAX};
io::Flow<Result<SourceOffsets>> list_offsets(SourceConnection& leader, const kafka::ListOffsetsRequest& request);

/// Fetches by the topics' ids if all have one. Each topic of the response has its name.
io::Flow<Result<kafka::FetchResponse>> fetch_from(SourceConnection& leader, const kafka::FetchRequest& request);

class Source {
 public:
  Source(Context& context, metadata::MirrorConfig config)
      : context_(context), config_(std::move(config)), cluster_id_(config_.source_cluster()) {}
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  const metadata::MirrorConfig& config() const { return config_; }
  /// Without `names` it describes all topics. It tries several brokers, and gives kIdentityRefused if they belong to
  /// another cluster than before.
  io::Flow<Result<SourceTopics>> describe(std::optional<std::vector<std::string>> names = {});
  /// The next describe() asks another broker, which may know more.
  void change_broker() { ++next_server_; }

  // These are as of the last describe() that has succeeded.
  const std::string& cluster_id() const { return cluster_id_; }
  /// Addresses by id.
  const std::map<std::int32_t, std::string>& brokers() const { return brokers_; }
  /// Valid until the next describe().
  SourceConnection& connection_to(const std::string& address);
  /// REQUIRES: the last describe() has succeeded.
  SourceConnection& any_broker() { return *described_by_; }
  /// Null if that partition has no leader. Valid until the next describe().
  SourceConnection* leader_of(const SourceTopic& topic, std::uint32_t partition);
  /// An offset for each partition of these topics. `which`: kEarliest, kLatest for the high watermark, or a time.
  io::Flow<SourceOffsets> offsets(const std::vector<const SourceTopic*>& topics, std::int64_t which);
  /// The starts are read before the ends.
  io::Flow<SourceRanges> ranges(const std::vector<const SourceTopic*>& topics);
  /// Describes the source, and refuses one that lacks an API which a mirror needs. Each failure is kRefused.
  io::Flow<Result<SourceTopics>> probe();

 private:
  Result<SourceTopics> accept(kafka::MetadataResponse response);

  Context& context_;
  const metadata::MirrorConfig config_;
  std::string cluster_id_;
  std::map<std::int32_t, std::string> brokers_;
  std::size_t next_server_ = 0;
  std::optional<SourceConnection> described_by_;
  std::map<std::string, SourceConnection> connections_;
};

}  // namespace walrus::mirror
