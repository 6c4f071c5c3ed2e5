// A partition's groups and their positions. GET's cursor is the group "_shared". Immutable parts of a view (view.h).
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/principal.h"
#include "metadata/state/shared_map.h"

namespace walrus::metadata {

inline constexpr std::string_view kSharedGroup = "_shared";

/// How a work queue leases single records (docs/internals/adr/0007).
struct QueueSettings {
  std::uint32_t lease_ms = limits::kLeaseTime / std::chrono::milliseconds(1);  ///< until a record is redelivered
  std::uint32_t max_attempts = 0;                ///< attempts until a record is dead-lettered or dropped; 0: no limit
  std::uint32_t retry_delay_ms = 0;              ///< before a failed record is redelivered
  std::uint32_t in_flight = limits::kMaxLeases;  ///< records leased at a time; 1: strictly in order
  std::string dead_topic = {};                   ///< empty: none
  bool of_share_group = false;                   ///< a share group of Kafka clients has used the queue
  // The users whose ACLs decide about dead letters (dead_letter_rules.h). Unset in settings from before
  // Feature::kQueueUsers.
  std::optional<Principal> dead_topic_set_by = {};
  std::optional<Principal> subscriber = {};  ///< the user who brought the queue into its share group
  bool subscriber_wrote = false;             ///< the subscriber could write to the queue's topic at that time

  /// Whether a QueueFailure makes its record a dead letter.
  bool gives_up(const auto& failure) const {
    return failure.rejected || (!failure.before_last && is_last(failure.attempts));
  }
  bool is_last(std::uint32_t attempt) const { return max_attempts != 0 && attempt >= max_attempts; }
  friend bool operator==(const QueueSettings&, const QueueSettings&) = default;
};

struct OffsetRange {
  Offset begin;
  Offset end;
  friend bool operator==(const OffsetRange&, const OffsetRange&) = default;
};

/// A record that was leased to a worker, which did not complete it.
struct QueueFailure {
  Offset offset;
  std::uint32_t attempts = 0;  ///< so far
  std::int64_t due_ms = 0;     ///< earliest redelivery, in milliseconds since 1970
  bool rejected = false;       ///< the record is a dead letter, whatever its attempts
  /// The failed attempt was not the last one under the `max_attempts` of that time, and another record may have caused
  /// the failure: an attempt with a single record does not set this. Even if the limit was lowered since, the record
  /// gets one more attempt, alone. Not stored before Feature::kQueueUsers.
  bool before_last = false;
  friend bool operator==(const QueueFailure&, const QueueFailure&) = default;
};

/// The member of a share group that has a lease. Zero for a worker of another protocol.
struct LeaseHolder {
  std::uint64_t member = 0;   ///< hash of its id
  std::uint32_t session = 0;  ///< tells its share sessions apart
  friend bool operator==(const LeaseHolder&, const LeaseHolder&) = default;
};

/// Consecutive records that were on lease when their queue was handed over.
struct QueueLease {
  Offset first;
  std::uint32_t count = 0;
  std::uint32_t attempts = 0;  ///< including this attempt
  std::uint32_t left_ms = 0;   ///< the remaining lease time, from QueueInfo::handed_over_ms on
  LeaseHolder holder = {};
  bool before_last = false;  ///< as in QueueFailure
  friend bool operator==(const QueueLease&, const QueueLease&) = default;
};

/// Exceptions to "all before the group's offset is done, and nothing from there on", ascending, none before the offset.
struct QueueInfo {
  QueueSettings settings;
  std::vector<OffsetRange> done;
  std::vector<QueueFailure> failures;
  std::vector<QueueLease> leases = {};  ///< only from a roll or a clean stop; they may begin before the offset
  std::int64_t handed_over_ms = 0;      ///< since 1970
  friend bool operator==(const QueueInfo&, const QueueInfo&) = default;
};

struct GroupInfo {
  Offset offset;                           ///< everything before it was delivered (in a work queue: is done)
  std::uint64_t generation = 0;            ///< grows with each SEEK; the offset moves back only when this grows
  std::uint64_t revision = 0;              ///< grows with each state that the group's owner has proposed
  std::shared_ptr<const QueueInfo> queue;  ///< null: a plain group
  bool reads = false;                      ///< clients READ or COMMIT with it, so a LEASE does not make it a work queue
  std::uint64_t changed = 0;               ///< Raft index; only of a share group's queue, from Feature::kBudget on
  bool mirrored = false;                   ///< a mirror has copied it, and no client has used it here since
  /// Of the shared cursor: in how many different minutes it has moved, up to kMinutesOfUse.
  std::uint8_t active_minutes = 0;

  /// A look at a topic moves the shared cursor, too, but only a service moves it so often.
  static constexpr std::uint8_t kMinutesOfUse = 5;
  /// Only SEEK has used the cursor, as before the first start of a consumer.
  bool is_unread() const { return !reads && !queue; }

  /// A work queue that a share group has never used does not belong to that group, even if it has the group's name.
  bool of_share_group() const { return queue && queue->settings.of_share_group; }
};

/// The group already has the state of records from `end` on.
inline bool knows_past(const GroupInfo& group, Offset end) {
  if (group.offset > end) return true;
  if (group.queue == nullptr) return false;
  const QueueInfo& queue = *group.queue;
  return (!queue.done.empty() && queue.done.back().end > end) ||
         (!queue.failures.empty() && queue.failures.back().offset >= end);
}

/// Records from its position up to `end` that a group still has to deliver.
inline std::uint64_t lag_of(const GroupInfo& group, Offset start, Offset end) {
  const Offset first = std::clamp(group.offset, std::min(start, end), end);
  std::uint64_t lag = end - first;
  if (!group.queue) return lag;
  for (const OffsetRange& done : group.queue->done) {
    lag -= std::clamp(done.end, first, end) - std::clamp(done.begin, first, end);
  }
  return lag;
}

/// The groups of one partition, by name.
struct Groups : SharedMap<std::string, GroupInfo> {
  std::size_t of_share_groups = 0;  ///< how many of the groups are queues of share groups
};

}  // namespace walrus::metadata
