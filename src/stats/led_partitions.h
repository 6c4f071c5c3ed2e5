// Sizes and lags of the partitions that this node leads. The metadata has the sealed segments and the positions of
// groups; the shards tell where the open segments end. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "base/counters.h"
#include "broker/shard_sample.h"
#include "io/flow.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/inactivity.h"
#include "metadata/state/view.h"
#include "stats.pb.h"
#include "stats/record_ages.h"
#include "stats/worst_groups.h"

namespace walrus::stats {

/// "cursor", "queue" or "kafka"
std::string_view kind_name(GroupFigures::Kind kind);
/// Null for a cursor, and for a work queue that is no share group.
metadata::ConsumerGroupPtr kafka_group_of(const metadata::View& view, const GroupFigures& group);
/// A key that is unique among the groups of all topics.
std::string group_key(std::string_view topic, std::string_view name, GroupFigures::Kind kind);
/// Adds the figures that a group has in other partitions.
void add_share(GroupFigures& sum, const GroupFigures& share);
/// GET's cursor exists in every partition, but is a group only once it has been used.
bool is_in_use(std::string_view name, const metadata::GroupInfo& group, const metadata::PartitionInfo& partition);

class LedPartitions {
 public:
  struct Figures {
    std::uint64_t partitions = 0;
    std::vector<TopicFigures> topics = {};  ///< topics with records, the largest first
    /// The groups that WorstGroups keeps. Work queues count even if this node leads none of their partitions. A group
    /// whose members read no topic is listed by its coordinator, with an empty topic name.
    std::vector<GroupFigures> groups = {};
    std::size_t groups_with_partitions = 0;  ///< includes groups that `groups` leaves out
    std::size_t queues = 0;                  ///< includes work queues that `groups` leaves out
    /// Partitions whose end is not known yet, because nobody has used them since the node started. Partitions with
    /// groups come first.
    std::vector<metadata::PartitionPtr> unknown = {};
    std::size_t unknown_with_groups = 0;
    std::size_t entries = 0;  ///< partitions, groups and positions that were read
  };

  LedPartitions(NodeId self, RecordAges& ages) : self_(self), ages_(ages) {}

  void note(broker::OpenSegment segment);
  void add_dead_letters(const std::string& topic, const std::string& queue, DeadLetterCount count) {
    DeadLetterCount& sum = dead_letters_[group_key(topic, queue, GroupFigures::QUEUE)];
    sum.all += count.all;
    sum.dropped += count.dropped;
    measured_.reset();
  }
  /// False if measure() would find the same as last time, apart from the ages.
  bool has_changed(const metadata::View& view) const;
  /// Measures in steps. Only one call may run at a time.
  io::Flow<Figures> measure(io::Loop& loop, metadata::ViewPtr view, metadata::Version inactive_up_to = 0);
  /// Brings the ages in the figures of the last measure() up to date.
  void update_ages(Figures& figures);

 private:
  /// Of a group in a partition.
  enum class Use : std::uint8_t { kRead, kPaused, kInactive };
  static Use use_of(const metadata::ConsumerGroup& group, bool is_inactive);
  using GroupRows = std::map<std::string, GroupFigures>;
  /// The partitions of a topic that this node leads.
  struct LedOfTopic {
    std::uint32_t partitions = 0;
    std::uint64_t records = 0;
    std::vector<metadata::PartitionPtr> with_records = {};
  };
  /// A consumer group in one topic.
  struct GroupInTopic {
    GroupFigures row = {};
    std::uint32_t offsets = 0;  // the group's offsets in all partitions of the topic
    std::uint64_t records = 0;  // the records in the partitions that `row` counts
  };
  /// A cursor or work queue in one topic. It arises in a partition at its first use there, and reads from the start.
  struct CursorInTopic {
    GroupFigures::Kind kind = GroupFigures::CURSOR;
    bool of_share_group = false;   // which chooses its start itself
    std::uint32_t partitions = 0;  // in which it exists
    std::uint32_t led = 0;         // those of them that this node leads
    std::uint64_t records = 0;     // in the latter
  };
  using CursorKey = std::pair<PartitionId, std::string_view>;  // the topic, and the name in the measured view
  struct Sums {
    Figures figures;
    GroupRows text_groups;  // each row is complete only at the end of the scan
    std::map<CursorKey, CursorInTopic> cursors;
    WorstGroups groups;
    std::unordered_set<PartitionId> with_groups;
    std::unordered_map<PartitionId, TopicFigures> topics;
    std::unordered_map<PartitionId, LedOfTopic> led;  // of topics in which a group lacks offsets
  };

  /// Adds one stripe of the view to `sums`. Returns how many entries it has read.
  std::size_t add_stripe(Sums& sums, const metadata::View& view, const metadata::View::Stripe& stripe);
  void add_kafka_group(Sums& sums, const metadata::View& view, const std::string& name,
                       const metadata::ConsumerGroup& group);
  void add_partitions_without_offset(const LedOfTopic& led, const metadata::ConsumerGroup& group, PartitionId topic,
                                     GroupInTopic& to);
  void count_cursors(Sums& sums, const metadata::Groups& groups, const metadata::PartitionInfo& partition) const;
  /// Adds the partitions in which the cursor does not exist yet. Returns how many entries it has read.
  std::size_t add_unread_partitions(Sums& sums, const metadata::View& view, const CursorKey& key,
                                    const CursorInTopic& cursor);
  const LedOfTopic& led_of(Sums& sums, const metadata::View& view, const metadata::TopicInfo& topic) const;
  Figures finish(Sums sums);
  /// Null when the partition's open segment has not been sampled yet.
  const broker::OpenSegment* open_segment(const metadata::PartitionInfo& partition) const;
  Offset end_of(const metadata::PartitionInfo& partition) const;
  void add_lag(GroupFigures& row, const metadata::PartitionInfo& partition, Offset position, std::uint64_t lag,
               Use use);
  /// Returns false once the limit on positions that get an age is reached.
  bool add_age(GroupFigures& row, const metadata::PartitionInfo& partition, Offset position, Use use);
  /// Returns false unless this node leads the partition and a cursor or work queue is in use there.
  bool add_text_groups(GroupRows& rows, const metadata::View& view, const metadata::Groups& groups,
                       const metadata::PartitionInfo& partition);

  const NodeId self_;
  RecordAges& ages_;
  metadata::Inactivity inactivity_;  // of the last measure()
  metadata::ViewPtr measured_;       // of the last measure(); null once the shards have reported a change
  std::unordered_map<PartitionId, broker::OpenSegment> open_;
  std::map<std::string, DeadLetterCount> dead_letters_;  // by group_key()
  // By group_key(): the partitions in which the last measure() found a lag.
  std::unordered_map<std::string, std::vector<RecordAges::Known*>> lagging_;
  std::size_t aged_ = 0;  // partitions in lagging_
};

}  // namespace walrus::stats
