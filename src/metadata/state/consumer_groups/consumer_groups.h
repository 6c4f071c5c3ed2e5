// The consumer groups of Kafka clients: their coordinators and committed offsets. Groups of the text protocol are in
// metadata/state/cursors/cursors.h.
//
// A group has one coordinator and one epoch, as a segment has one leader and one epoch. Only its coordinator changes
// it. Its members are kept for the next coordinator, as bytes that only coordinators read. Pure; immutable parts of a
// view (view.h).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

inline constexpr std::size_t kMaxConsumerGroupBytes = 1'024;     ///< of a group's name
inline constexpr std::size_t kMaxPositionMetadataBytes = 4'096;  ///< as in Kafka

// Members beyond these limits are not stored: they join again when their coordinator crashes.
inline constexpr std::size_t kMaxStoredGroupBytes = std::size_t{4} << 20;
inline constexpr std::size_t kMaxStoredMembersBytes = std::size_t{32} << 20;  ///< of all groups
inline constexpr std::size_t kStoredReserveBytes = std::size_t{8} << 20;
inline constexpr std::size_t kSmallStoredGroupBytes = std::size_t{64} << 10;

/// A group's committed offset in one partition.
struct ConsumerPosition {
  PartitionId partition;
  Offset offset;
  std::int32_t leader_epoch = -1;  ///< of the last record read, as the client reports it; -1: not known
  bool mirrored = false;           ///< a mirror has copied it; no client has committed here
  std::string metadata = {};       ///< opaque; set by the client
  std::int64_t committed_ms = 0;   ///< since the Unix epoch, by the coordinator's clock

  /// Clients commit -1 and -2 for "none".
  bool has_offset() const { return static_cast<std::int64_t>(offset.value()) >= 0; }
  /// How much it counts towards the budget: long metadata counts more.
  std::size_t weight() const { return 1 + metadata.size() / 64; }
  friend bool operator==(const ConsumerPosition&, const ConsumerPosition&) = default;
};

/// The positions of a group, ordered by partition. Copies share memory: a change copies only the parts that it touches,
/// so that a group with thousands of partitions can commit each of them by itself.
class ConsumerPositions {
 public:
  static constexpr std::size_t kChunk = 64;

  struct Change {
    ConsumerPosition position;
    bool forget = false;  ///< removes the position in this partition
  };
  /// REQUIRES: ordered by partition, each partition once.
  void apply(std::span<const Change> changes);

  /// Null when the group has none there.
  const ConsumerPosition* find(PartitionId partition) const;
  std::size_t size() const { return size_; }
  std::size_t weight() const { return weight_; }
  template <class Visit>
  void each(Visit&& visit) const {
    for (const ChunkPtr& chunk : chunks_) {
      for (const ConsumerPosition& position : *chunk) visit(position);
    }
  }

 private:
  using Chunk = std::vector<ConsumerPosition>;
  using ChunkPtr = std::shared_ptr<const Chunk>;

  std::vector<ChunkPtr> chunks_;  // none is empty
  std::size_t size_ = 0;
  std::size_t weight_ = 0;
};

/// The pieces of a group's encoded members that have arrived so far (MembersPiece in client_commands.proto).
struct StoredMembers {
  std::size_t total_bytes = 0;
  std::uint32_t checksum = 0;
  std::size_t bytes = 0;  ///< of the pieces
  std::vector<SharedBytes> pieces = {};
};

/// Offsets that take effect if the open transaction of this producer commits.
struct PendingPositions {
  ProducerId producer;
  ConsumerPositions positions = {};  ///< never empty
};

/// The protocol of a group's members. The values are stored.
enum class GroupType : std::uint8_t {
  kClassic = 0,   ///< one of the members assigns the partitions
  kConsumer = 1,  ///< the coordinator assigns them (KIP-848)
  kShare = 2,     ///< the coordinator assigns them, and each partition is a work queue (KIP-932)
};
/// Kafka's name of the type.
constexpr const char* name_of(GroupType type) {
  return type == GroupType::kShare ? "share" : type == GroupType::kConsumer ? "consumer" : "classic";
}

/// Maps the id of a topic to the Raft index since which the group has subscribed to it.
using SubscribedTopics = std::map<PartitionId, Version>;

const std::shared_ptr<const std::vector<PartitionId>>& no_topics();

struct ConsumerGroup {
  Epoch epoch;  ///< Raft index of the command that named the coordinator
  NodeId coordinator;
  std::uint32_t generation = 0;  ///< the generation of its members; never decreases
  std::uint32_t members = 0;     ///< the number of members in that generation
  std::string protocol_type;     ///< "consumer" for consumers; empty when there never was a member
  std::uint64_t revision = 0;    ///< of the last change that the coordinator proposed; grows within an epoch
  Version changed = 0;           ///< Raft index of the last change
  ConsumerPositions positions;
  std::shared_ptr<const StoredMembers> stored = {};  ///< the members of that generation; null: none
  /// In the order of arrival. An offset that takes effect removes the pending offsets of its partition that arrived
  /// before it.
  std::vector<PendingPositions> pending = {};
  GroupType type = GroupType::kClassic;
  /// The topics that the present members subscribe to; null: none. A share group keeps a topic even without members,
  /// until the topic or the group's offsets in it are deleted.
  std::shared_ptr<const SubscribedTopics> subscribed = {};
  /// The ids of the topics in which it has offsets, pending offsets or a subscription; sorted. Never null.
  std::shared_ptr<const std::vector<PartitionId>> topics = no_topics();

  bool subscribes_to(PartitionId topic) const { return subscribed && subscribed->contains(topic); }
  /// True if a partition of the topic without a committed offset counts as unread by the group. False for consumers
  /// that choose their partitions themselves.
  bool reads_all_partitions_of(PartitionId topic) const {
    return type != GroupType::kShare && !protocol_type.empty() && std::ranges::binary_search(*topics, topic);
  }
  bool has_stored_members() const { return stored && stored->bytes == stored->total_bytes; }
  std::size_t stored_bytes() const { return stored ? stored->total_bytes : 0; }
  /// A group counts as a position, too, and so does each of its subscribed topics.
  std::size_t weight() const;
  std::size_t pending_weight() const;
  bool is_pending(PartitionId partition) const;
};
using ConsumerGroupPtr = std::shared_ptr<const ConsumerGroup>;

/// Null when there is none of this name.
ConsumerGroupPtr find_consumer_group(const View& view, std::string_view name);

/// The names of the groups that have this topic among ConsumerGroup::topics.
std::vector<std::string> groups_in_topic(const View& view, PartitionId topic);

/// The node that coordinates the group, or has to open it next: the recorded coordinator while it is up, else a node
/// that all nodes with this view agree on. No node when none serves Kafka clients.
NodeId coordinator_of(const View& view, std::string_view name);
/// The node that has to open the group once `leaving` is gone.
NodeId next_coordinator(const View& view, std::string_view name, NodeId leaving);

}  // namespace walrus::metadata
