// The metadata that the cluster has agreed on, as an immutable snapshot. Made by cluster_state after each batch of
// applied commands, shared by all threads; the data path reads it and never waits for Raft.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/partition_id.h"
#include "base/partition_name.h"
#include "base/principal.h"
#include "base/producer.h"
#include "metadata/state/cursors/cursors.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/degradation.h"
#include "metadata/state/partition_iterator.h"
#include "metadata/state/partitions/backlog.h"
#include "metadata/state/partitions/cleaning.h"
#include "metadata/state/partitions/segments.h"
#include "metadata/state/partitions/topics.h"
#include "metadata/state/shared_map.h"
#include "metadata/state/table_use.h"

namespace walrus::metadata {

/// The value 2 is not used.
enum class NodeState { kUp = 0, kDown = 1, kRemoved = 3 };

/// A partition that was deleted, while some node may still have files of it.
struct DeletedPartition {
  std::string name;        ///< decides which shard had the partition
  std::set<NodeId> nodes;  ///< the nodes that have not confirmed the deletion of their files

  friend bool operator==(const DeletedPartition&, const DeletedPartition&) = default;
};

/// host:port that Kafka clients are told, by the name of the listener through which they connect.
using NamedListeners = std::map<std::string, std::string, std::less<>>;

struct NodeInfo {
  NodeId id;
  Uuid disk_id;
  RaftId raft_id;
  std::string peer_address;        ///< host:port of the internal port
  std::string client_address;      ///< host:port of the client port
  std::string kafka_address = {};  ///< host:port of its first listener for Kafka clients; empty while it has none
  NamedListeners listeners = {};
  std::string rack = {};                                  ///< nodes without a rack count as one rack
  std::uint64_t metadata_bytes = limits::kMetadataBytes;  ///< its setting of the budget (budget.h)
  NodeState state = NodeState::kUp;
  Degradation degradation = {};    ///< while it is up: why it leads nothing and gets no new segments
  bool draining = false;           ///< its replicas move to other nodes, as far as there are any
  Version incarnation = 0;         ///< Raft index of the command that added this disk
  std::vector<Uuid> former_disks;  ///< earlier disks of this node id; never accepted again
  std::uint32_t level = 1;         ///< the highest metadata level that its walrusd supports
  bool member = false;             ///< a Raft member; a removed node remains one until the group drops it
  bool voter = false;

  /// Up and not draining: a segment that is placed there can stay there.
  bool stays() const { return state == NodeState::kUp && !draining; }
  /// Up and not degraded: it can lead.
  bool serves() const { return state == NodeState::kUp && degradation == Degradation::kNone; }
};

/// A seal that may have dropped records which clients had read, so that their offsets are used again (leader_epochs.h).
struct Truncation {
  SegmentId first;  ///< no other truncation happened from this segment up to the one that was sealed
  SegmentId next;   ///< the segment that the seal opened
  Offset end;       ///< the end offset of the records that were left
};

struct PartitionInfo {
  PartitionId id = {};
  std::string name = {};      ///< see partition_name()
  TopicPtr topic = {};        ///< never null in a view
  std::uint32_t index = 0;    ///< its number in the topic
  std::uint64_t token = 0;    ///< writers with a lower token are refused
  SegmentList segments = {};  ///< all that are kept; the last segment is open or being sealed
  Offset first_kept = {};     ///< earlier records were deleted by offset; their segment may still exist
  std::shared_ptr<const Cleaning> cleaning = never_cleaned();  ///< never null
  Version last_eviction = 0;
  std::shared_ptr<const Backlog> backlog = {};  ///< of a partition that a mirror has created
  std::uint64_t epoch_shift = 0;                ///< added to Kafka's leader epochs; it grows at a restore
  Offset restored_end = {};                     ///< where all epochs from before that restore end
  std::vector<Truncation> truncations = {};     ///< the latest truncations since that restore, oldest first

  /// The first offset that is kept; records before it were trimmed.
  Offset start() const { return std::max(segments.front().base, first_kept); }
  /// As start(), but past the leading segments that are completely lost. New readers begin here.
  Offset readable_start() const;
  const SegmentInfo& last() const { return segments.back(); }
  /// The oldest of Kafka's leader epochs that no truncation has followed.
  SegmentId first_intact_epoch() const {
    return SegmentId(epoch_shift + (truncations.empty() ? 0 : truncations.back().next.value()));
  }
  /// The segment's leader epoch as Kafka's clients see it. Records that have survived a truncation belong to the epoch
  /// that began with that truncation.
  SegmentId leader_epoch(const SegmentInfo& segment) const {
    return std::max(SegmentId(segment.number().value() + epoch_shift), first_intact_epoch());
  }
  /// Also finds the cleaned segment that is staged.
  const SegmentInfo* find(SegmentId segment) const {
    return segment == cleaning->next_id ? cleaning->staged() : segments.find(segment);
  }
  /// The segment was trimmed, replaced or given up, and no later view has it on a node.
  bool has_dropped(SegmentId segment) const;
  /// The segment was dropped or evicted: its files are deleted.
  bool has_left_nodes(SegmentId segment) const;
  /// The segment that follows a sealed one of this partition.
  const SegmentInfo& after(const SegmentInfo& sealed) const;
  /// The segment that contains `offset`; the last segment for every offset from its base on. Null when the offset's
  /// segment was trimmed.
  const SegmentInfo* segment_at(Offset offset) const;
};

using PartitionPtr = std::shared_ptr<const PartitionInfo>;

/// The current instance of an idempotent producer.
struct ProducerInfo {
  ProducerId id;
  std::string name;
  std::uint16_t epoch = 0;     ///< its batches with a lower epoch are refused
  std::uint64_t instance = 0;  ///< a number that the producer chose for itself
  Version registered = 0;      ///< Raft index of the command that registered it
};
using ProducerPtr = std::shared_ptr<const ProducerInfo>;

/// Group configs by name, as Kafka clients set them (metadata/state/consumer_groups/group_configs.h).
using GroupConfigs = std::map<std::string, std::string, std::less<>>;
struct ConfiguredGroup {
  GroupConfigs configs = {};
  std::optional<Principal> dead_topic_set_by = {};  ///< as in QueueSettings
  Version changed =
      0;  ///< Raft index at which the configs changed or their group was deleted; 0 before Feature::kBudget
};

/// A node's data volume, as last reported. What writers may not use counts as used.
struct DiskUse {
  std::uint64_t size_bytes = 0;
  std::uint64_t used_bytes = 0;
};
using DiskUses = std::map<NodeId, DiskUse>;
using OpenReplicas = std::map<NodeId, std::uint64_t>;  ///< of how many open segments each node is a replica
/// How many open segments each node leads.
using SegmentsLed = std::map<NodeId, std::uint64_t>;

struct Backup;         // metadata/state/backup/backup.h
struct ConsumerGroup;  // metadata/state/consumer_groups/consumer_groups.h
struct Mirrors;        // metadata/state/mirrors/mirrors.h
struct Quotas;         // metadata/state/access/quotas.h
struct Transactions;   // metadata/state/transactions/transactions.h
class Access;          // metadata/state/access/access.h

class View {
 public:
  /// The view of a node that has not heard from a Raft leader yet: version 0, empty.
  static std::shared_ptr<const View> empty();

  /// The large tables are divided into stripes by the hash of their keys. A change copies only its own stripe.
  static constexpr std::size_t kStripes = 256;
  struct Stripe {
    SharedMap<std::string, PartitionPtr> partitions;
    SharedMap<PartitionId, std::shared_ptr<const Groups>> groups;
    SharedMap<std::string, ProducerPtr> producers;
    SharedMap<std::string, std::shared_ptr<const ConsumerGroup>> consumer_groups;  ///< of Kafka clients
    SharedMap<std::string, std::shared_ptr<const ConfiguredGroup>> group_configs;
    // Indexes, in the stripe of the group's name.
    SharedSet<std::pair<PartitionId, std::string>> groups_by_topic;  ///< see ConsumerGroup::topics
    SharedSet<std::pair<std::string, PartitionId>> share_queues;     ///< by group and partition
  };

  Version version() const { return version_; }
  /// Nil until this node has seen the cluster bootstrapped.
  Uuid cluster_id() const { return cluster_id_; }
  /// The active level, by which commands are applied (metadata/state/feature_level.h).
  std::uint32_t level() const { return level_; }
  bool has(Feature feature) const { return level_has(level_, feature); }
  /// The highest level that is supported by every node that applies commands.
  std::uint32_t common_level() const;
  PartitionPtr find_partition(std::string_view name) const;
  PartitionPtr find_partition(PartitionId id) const;
  PartitionPtr find_partition(const TopicInfo& topic, std::uint32_t index) const;  ///< null past the last index
  /// Null also for the name or id of a partition other than 0.
  TopicPtr find_topic(std::string_view name) const;
  TopicPtr find_topic(PartitionId id) const;
  /// Null when no producer has this name, or this id now.
  ProducerPtr find_producer(std::string_view name) const;
  ProducerPtr find_producer(ProducerId id) const;
  /// 0 when never committed.
  Offset shared_cursor(const PartitionInfo& partition) const;
  std::shared_ptr<const Groups> groups(const PartitionInfo& partition) const;  ///< never null
  const NodeInfo* find_node(NodeId id) const;
  bool is_up(NodeId id) const;
  bool stays(NodeId id) const;  ///< see NodeInfo
  const std::map<NodeId, NodeInfo>& nodes() const { return *nodes_; }
  /// The node has the disk that it had when the segment opened. A node with a new disk does not know what the old disk
  /// has promised and acknowledged. So, until the segment is sealed, its replica is no evidence for or against a
  /// record, and the node neither leads nor recovers the segment.
  bool original(const SegmentInfo& segment, NodeId node) const;
  const std::map<PartitionId, DeletedPartition>& deleted_partitions() const { return *deleted_; }
  /// Null while everybody may do everything.
  const std::shared_ptr<const Access>& access() const { return access_; }
  /// What nodes prove to each other; empty until the cluster has one. Never show it but to an administrator.
  std::string_view cluster_secret() const { return cluster_secret_ ? *cluster_secret_ : std::string_view(); }
  /// The cluster-wide defaults of topic configs; null while there are none.
  const TopicConfigsPtr& cluster_defaults() const { return cluster_defaults_; }
  /// Null while none of Kafka's quotas is set.
  const std::shared_ptr<const Quotas>& quotas() const { return quotas_; }
  /// A change of a transaction leaves same_partitions() true, but makes this function return another object.
  const Transactions& transactions() const;
  /// The first segment that may have records of an unfinished transaction. From it on nothing is trimmed or cleaned.
  std::optional<SegmentId> transaction_floor(const PartitionInfo& partition) const;
  /// The base of the transaction_floor() segment, or else of the open segment. This view knows the outcome of all
  /// records below that offset.
  Offset stable_base(const PartitionInfo& partition) const;
  const Backup& backup() const;
  const Mirrors& mirrors() const;
  /// The number of sealed segments whose records neither a node nor the S3 bucket has any more.
  std::uint64_t lost_segments() const { return lost_segments_; }
  const Stripe& stripe(std::size_t i) const { return *stripes_[i]; }
  auto stripes() const {
    return stripes_ | std::views::transform([](const auto& stripe) -> const Stripe& { return *stripe; });
  }
  /// All partitions, or those that follow the name `after`. So a scan can resume in a later view, also if the partition
  /// that it has visited last is gone.
  PartitionIterator<Stripe> partitions(std::string_view after = {}) const;
  std::size_t partition_count() const { return usage_[Table::kPartitions].entries; }
  /// Ordered by id.
  std::vector<const PartitionInfo*> all_partitions() const;
  const SegmentsLed& segments_led() const { return *segments_led_; }
  const OpenReplicas& open_replicas() const { return *open_replicas_; }
  const DiskUses& disk_uses() const { return *disk_uses_; }
  /// The shortest interval for a periodic scan of all partitions, so that scans take a constant share of a loop's time.
  std::chrono::nanoseconds scan_interval() const { return std::chrono::microseconds(50 * partition_count()); }
  std::size_t topic_count() const { return topic_count_; }
  /// The segments of all partitions in SegmentList::local().
  std::size_t local_segment_count() const { return local_segments_; }
  /// Some topic lacks TopicInfo::at_creation.
  bool has_unmigrated_topics() const { return unmigrated_topics_ > 0; }
  bool has_compacted_topics() const { return compacted_topics_ > 0; }
  /// The budget used by the entries that are counted as they change; usage_of() in budget.h adds the rest.
  const Usage& counted_usage() const { return usage_; }
  /// The Raft index at which the level reached Feature::kBudget. Earlier uses of work queues and configs are not known.
  Version budget_since() const { return budget_since_; }
  /// The Raft index at which the level reached Feature::kProducerSnapshots; 0 below that level.
  Version producer_snapshots_since() const { return producer_snapshots_since_; }
  /// True when no partition and no producer differs between the two views. Positions of groups do not count.
  bool same_partitions(const View& other) const { return ids_ == other.ids_; }

  static std::size_t stripe_of(std::string_view name);

 private:
  friend class Draft;  // copies on write: an unchanged stripe is shared with the view before
  struct Ids {
    SharedMap<PartitionId, PartitionPtr> partitions;
    SharedMap<ProducerId, ProducerPtr> producers;
  };
  View();
  /// Partitions that were created together have ids that differ only in the partition's index.
  static std::size_t stripe_of(PartitionId id) {
    return (created_at(id) + (id.value() >> kCreationIndexBits)) % kStripes;
  }
  static std::size_t stripe_of(ProducerId id) { return id.value() % kStripes; }
  Version version_ = 0;
  Uuid cluster_id_;
  std::uint32_t level_ = 1;
  std::uint64_t lost_segments_ = 0;
  std::size_t topic_count_ = 0;
  std::size_t compacted_topics_ = 0;
  std::size_t local_segments_ = 0;
  std::size_t unmigrated_topics_ = 0;
  Usage usage_;
  Version budget_since_ = 0;
  Version producer_snapshots_since_ = 0;
  std::shared_ptr<const std::map<NodeId, NodeInfo>> nodes_;
  std::shared_ptr<const std::map<PartitionId, DeletedPartition>> deleted_;
  std::shared_ptr<const SegmentsLed> segments_led_;
  std::shared_ptr<const OpenReplicas> open_replicas_;
  std::shared_ptr<const DiskUses> disk_uses_;
  std::shared_ptr<const Backup> backup_;    // null until a node has a --bucket
  std::shared_ptr<const Mirrors> mirrors_;  // null before the first mirror
  std::shared_ptr<const Access> access_;
  std::shared_ptr<const Quotas> quotas_;
  TopicConfigsPtr cluster_defaults_;
  std::shared_ptr<const std::string> cluster_secret_;
  std::shared_ptr<const Transactions> transactions_;             // null before the first transaction
  std::array<std::shared_ptr<const Stripe>, kStripes> stripes_;  // by the name of a partition, producer or group
  std::array<std::shared_ptr<const Ids>, kStripes> ids_;         // partitions and producers by id
};

using ViewPtr = std::shared_ptr<const View>;

using walrus::partition_name;
using walrus::PartitionName;
using walrus::split_partition_name;

inline std::optional<std::string_view> topic_of_partition_name(std::string_view name) {
  const auto parts = split_partition_name(name);
  return parts ? std::optional(parts->topic) : std::nullopt;
}
/// The error text where a whole topic was meant, but a partition other than 0 was named.
std::string not_a_topic(const PartitionInfo& partition);

}  // namespace walrus::metadata
