// A topic as a view has it (view.h): its options, and the configs that Kafka clients have set. Plain values.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/limits.h"
#include "base/sync_policy.h"
#include "metadata/state/partitions/segments.h"

namespace walrus::metadata {

/// The values of a topic's most used settings (resolved_settings.h). Retention deletes whole sealed segments, oldest
/// first; 0: no limit.
struct TopicOptions {
  std::optional<SyncPolicy> fsync;  ///< none: the policy of the node
  std::uint64_t retention_ms = 0;
  std::uint64_t retention_bytes = 0;
  std::uint64_t retention_records = 0;
  std::uint64_t max_bytes_per_second = 0;  ///< the rate that each node accepts for the topic
  std::uint32_t max_message_bytes = 0;     ///< the largest batch of a Kafka client; 0: the protocol's limit
  bool log_append_time = false;            ///< records get the time of the leader, not their own
  bool compacted = false;                  ///< see compaction.h; records of Kafka clients must have a key

  bool retains_all() const { return retention_ms == 0 && retention_bytes == 0 && retention_records == 0; }
  friend bool operator==(const TopicOptions&, const TopicOptions&) = default;
};

/// Topic configs by name, as Kafka clients set them.
using TopicConfigs = std::map<std::string, std::string, std::less<>>;
using TopicConfigsPtr = std::shared_ptr<const TopicConfigs>;

/// The values of `compression.type`.
enum class CompressionType : std::uint8_t { kProducer, kUncompressed, kGzip, kSnappy, kLz4, kZstd };

/// The parsed values of the configs that take effect and have no field in TopicOptions (topic_settings.h).
struct EffectiveConfigs {
  std::uint32_t min_insync_replicas = 1;
  std::uint64_t segment_bytes = limits::kSegmentBytes;
  std::chrono::milliseconds segment_age = limits::kSegmentAge;
  std::chrono::milliseconds segment_jitter = {};
  CompressionType compression = CompressionType::kProducer;
  int compression_level = 0;  ///< of that codec, if it has levels
  // Limits on the records that Kafka clients write.
  std::int64_t timestamp_after_ms = limits::kTimestampAheadMs;
  std::optional<std::int64_t> timestamp_before_ms = {};
  std::size_t max_decompressed_bytes = limits::kMaxRecordBytes;
  // Configs of eviction.
  bool remote_storage = false;        ///< asks_for_tiering(); otherwise evicted segments come back
  bool remote_copy_disabled = false;  ///< no more segments are evicted, and none comes back
  std::optional<std::int64_t> local_retention_ms = {};
  std::optional<std::int64_t> local_retention_bytes = {};
  // Configs of compaction.
  bool compact_only = false;  ///< `cleanup.policy` has no `delete`
  std::uint64_t delete_retention_ms = limits::kDeleteRetentionMs;
  std::uint64_t min_compaction_lag_ms = 0;
  std::uint64_t max_compaction_lag_ms = std::numeric_limits<std::int64_t>::max();
  double min_dirty_ratio = limits::kMinDirtyRatio;
  std::uint64_t merged_bytes = limits::kCleanedSegmentBytes;  ///< segments are merged up to this size

  bool takes_dead_letters = true;

  friend bool operator==(const EffectiveConfigs&, const EffectiveConfigs&) = default;
};

/// What all partitions of a topic have in common.
struct TopicInfo {
  PartitionId id = {};  ///< equal to the id of its partition 0
  std::string name = {};
  std::uint32_t partitions = 1;
  std::uint64_t segment_entries = 0;  ///< 0: the node's default
  std::uint32_t replicas_wanted = 1;  ///< for each new segment, capped by the nodes that are up
  TopicOptions options = {};
  TopicConfigs configs = {};  ///< the settings that were chosen
  /// The defaults of the node that has created it. Without them the topic is from before Feature::kChosenSettings, and
  /// `options` and `segment_entries` are stored in their own right.
  std::optional<TopicOptions> at_creation = {};
  TopicConfigsPtr inherited = {};  ///< the cluster-wide defaults; null if there are none, or the topic is mirrored
  EffectiveConfigs effective = {};
  Version options_version = 0;  ///< Raft index of the command that set the options or configs last
  bool rotates_leader = true;   ///< each new segment is led by the next node; else a partition keeps its leader
  std::string mirror = {};      ///< the mirror that alone writes to it; empty: none
  Version deleted_at = 0;       ///< Raft index of a deletion that waits for a checkpoint; 0: none
};

using TopicPtr = std::shared_ptr<const TopicInfo>;

}  // namespace walrus::metadata
