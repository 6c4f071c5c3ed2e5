// Moves the records of a work queue whose attempts are used up to the queue's dead-letter topic, and acknowledges them
// once they are there. Without such a topic they are dropped, counted and logged.
//
// A record that cannot or may not be moved now (metadata/state/cursors/dead_letter_rules.h) stays in the queue and is
// retried; the log says why, and health warns. Loop thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cursors/work_queue.h"
#include "io/file.h"
#include "io/loop.h"
#include "storage/segment.h"

namespace walrus::cursors {

class Group;

class DeadLetters {
 public:
  /// `group` and `queue` outlive this object.
  DeadLetters(Group& group, WorkQueue& queue) : group_(group), queue_(queue) {}
  DeadLetters(const DeadLetters&) = delete;
  DeadLetters& operator=(const DeadLetters&) = delete;
  ~DeadLetters() { log_dropped(); }

  /// Starts to move records that are due; the group is woken when more may follow.
  void move_all();
  /// No record that is due could be moved for kProblemAfter.
  bool is_held() const;

 private:
  using Letter = metadata::QueueFailure;

  std::weak_ptr<DeadLetters> weak();
  Status check_allowed() const;
  /// Reads the record, then has a quorum confirm this leader.
  void read(const Letter& letter);
  void append(const Letter& letter, const storage::Batches& batches);
  void finish(Offset record, std::uint64_t generation, const Status& appended);
  void on_done(Offset record, bool dropped);
  void retry_later(Offset record);
  /// Logs why dead letters stay in the queue, and tries again later.
  void postpone(const Error& cause);
  void log_dropped();
  /// For the log.
  std::string describe_queue() const;

  Group& group_;
  WorkQueue& queue_;
  std::set<Offset> moving_;
  Offset last_started_;
  std::uint64_t dropped_ = 0;            // dropped records that are not logged yet
  std::vector<Offset> dropped_offsets_;  // the offsets of the first of those records
  io::TimePoint next_drop_line_;
  io::TimePoint next_postponed_line_;
  std::optional<io::TimePoint> held_since_;
};

}  // namespace walrus::cursors
