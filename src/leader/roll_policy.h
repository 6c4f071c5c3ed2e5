// Decides when an open segment ends (docs/internals/paths/roll.md): by its size and age, for retention, and for a
// better placement. The leader supplies the facts, and rolls. Any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string_view>

#include "base/limits.h"
#include "metadata/state/view.h"
#include "storage/segment.h"

namespace walrus::leader {

struct SegmentFill {
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  std::chrono::milliseconds age = {};  ///< of its first record
};

/// What the monitor knows of a segment whose successor can be opened.
struct RollFacts {
  SegmentFill fill = {};
  bool may_roll_when_full = true;
  bool better_placement = false;  ///< a new segment would have more replicas that are up, or none on a draining node
  bool must_hand_over = false;    ///< this node is degraded, and another one can lead
  bool restarting = false;        ///< this node will be back soon, and the segment is idle
};

/// A full segment goes on accepting records while no other one can be opened, until it is overfull.
enum class Fullness : std::uint8_t { kNotFull, kFull, kOverfull };
enum class Roll : std::uint8_t { kNo, kSeal, kTransfer };

class RollPolicy {
 public:
  /// The segment's limit of records is fixed here: that of the topic, or else `default_records`.
  RollPolicy(const metadata::TopicInfo& topic, std::uint64_t default_records, std::uint64_t jitter_seed = 0);
  /// Selects the open segment's part of segment.jitter.ms. It is the same on every node, and after a restart.
  static std::uint64_t jitter_seed(const metadata::PartitionInfo& partition);

  /// Applies the topic's options, which may have changed.
  void follow(const metadata::TopicInfo& topic);
  /// While segments are scarce (metadata/state/budget.h), the topic's limits of size and age do not end a segment
  /// before Kafka's defaults would. Retention and max.compaction.lag.ms still do.
  void follow_budget(const metadata::View& view, PartitionId partition);
  /// A segment with transactions stays smaller, since the next leader may have to read it.
  void note_transaction() { transactional_ = true; }

  /// Offsets without a record do not fill the segment, up to the most offsets that any segment has.
  void note_gap(std::uint64_t offsets) {
    gaps_ += offsets;
    set_limits();
  }

  /// Before a mirror's batch of `offsets` offsets is appended to a segment with `times`. A segment of a backlog spans
  /// as much time as one that is written now, so that retention can delete its records when the source does.
  void note_copy(std::string_view batch, std::uint64_t offsets, std::optional<storage::TimeRange> times,
                 std::int64_t now_ms);

  /// How full the segment would be with `records` records: kNotFull as long as they all fit.
  Fullness by_records(std::uint64_t records) const {
    if (records <= max_records_) return Fullness::kNotFull;
    return records <= limits::kMaxSegmentEntriesSetting ? Fullness::kFull : Fullness::kOverfull;
  }
  /// Whether the segment has room for a batch. An empty one has room for any.
  Fullness before_append(const SegmentFill& fill, std::uint64_t records, std::uint64_t bytes) const {
    if (fill.records == 0) return Fullness::kNotFull;
    if (fill.records + records > max_records_) return by_records(fill.records + records);
    const std::uint64_t size = fill.bytes + bytes;
    const bool too_large = size > max_bytes_ || (transactional_ && size > limits::kTransactionalSegmentBytes);
    return too_large || fill.age > max_age_ ? Fullness::kFull : Fullness::kNotFull;
  }
  Roll at_check(const RollFacts& facts) const;

  /// The topic's segments must be sealed in time even if no client uses them.
  static bool rolls_by_age(const metadata::TopicInfo& topic) {
    return topic.options.retention_ms != 0 || topic.options.compacted;
  }

 private:
  /// The segment has reached its fraction of a retention limit. It is sealed now so that it can be deleted in time.
  bool due_for_retention(const SegmentFill& fill) const;

  void set_limits();

  const std::uint64_t own_records_;
  const std::uint64_t jitter_seed_;
  metadata::TopicOptions options_;
  std::uint64_t own_bytes_ = 0;
  std::chrono::milliseconds own_age_ = {};
  std::chrono::milliseconds max_lag_ = {};
  bool scarce_ = false;
  std::uint64_t gaps_ = 0;
  std::uint64_t max_records_ = 0;
  std::uint64_t max_bytes_ = 0;
  std::chrono::milliseconds max_age_ = {};
  bool transactional_ = false;
  bool spans_too_long_ = false;
};

}  // namespace walrus::leader
