// The cluster that a mirror copies: its brokers, its topics, and the offsets at which its partitions start and end.
//
// Failure: as in source_connection.h. One call at a time; loop thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kafka/messages/fetch.h"
#include "mirror/context.h"
#include "mirror/source_connection.h"

namespace walrus::mirror {

using SourceTopic = kafka::MetadataResponse::Topic;
/// By name. The partitions of one without an error are complete and in order.
using SourceTopics = std::map<std::string, SourceTopic, std::less<>>;
/// A topic's name and an index.
using SourcePartition = std::pair<std::string, std::int32_t>;
/// Those that the source did not tell are missing.
using SourceOffsets = std::map<SourcePartition, Offset>;

/// Appends a partition to a request. A topic may get several entries, as with Kafka's own consumer.
template <class Topic>
void add_partition(std::vector<Topic>& topics, std::string_view name,
                   typename decltype(Topic::partitions)::value_type partition, Uuid id = {}) {
  if (topics.empty() || topics.back().name != name) topics.push_back({.name = name, .id = id});
  topics.back().partitions.push_back(partition);
}

io::Flow<Result<SourceOffsets>> list_offsets(SourceConnection& leader, const kafka::ListOffsetsRequest& request);

class Source {
 public:
  Source(Context& context, metadata::MirrorConfig config)
      : context_(context), config_(std::move(config)), cluster_id_(config_.source_cluster()) {}
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  const metadata::MirrorConfig& config() const { return config_; }
  /// No names: all topics. It tries several brokers. kIdentityRefused when they are of another cluster than before.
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
  /// Of all partitions of these topics. `which`: kEarliest, or kLatest for the high watermark.
  io::Flow<SourceOffsets> offsets(const std::vector<const SourceTopic*>& topics, std::int64_t which);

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
