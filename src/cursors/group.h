// A group of readers of one partition, at the leader of the partition's open segment, which owns the group's position.
// GET's cursor is the group "_shared".
//
//   GroupRecord  what Raft knows of the group, and calls that wait until it knows more
//   ParkedReads  READs and LEASEs that wait for records
//   GroupCursor  reads records at the group's position
//   WorkGroup    LEASE, ACK, NACK and EXTEND, once the group is a work queue
//
// Guarantees: READ delivers a record to the group once per owner (with advance), or shows the same ones until COMMIT
// moves the group (without). COMMIT and SEEK complete when Raft has them; positions that READ and GET moved follow
// within limits::kCursorFlushInterval (cursor_flusher.h), and exactly at a roll, a drain and a clean stop. After a
// crash records may be delivered again, none is skipped. Only SEEK moves a group back (I11).
//
// Failure: kNotLeader once the roll has begun: the next owner continues exactly here. kOffsetOutOfRange for offsets
// past the partition's end. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "cursors/group_call.h"
#include "cursors/group_context.h"
#include "cursors/group_cursor.h"
#include "cursors/group_record.h"
#include "cursors/parked_reads.h"
#include "metadata.pb.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::cursors {

class WorkGroup;

/// Max size of a work queue in a proposal: the most failures (at most 30 bytes each in protobuf) and done ranges (20
/// bytes each) that it can have.
inline constexpr std::size_t kMaxQueueBytes = limits::kMaxQueueExceptions * (30 + 20);

class Group : public std::enable_shared_from_this<Group> {
 public:
  /// `stored` is what Raft knows, `position` where to continue: not below the stored one, and within what can be read.
  static std::shared_ptr<Group> make(const std::shared_ptr<const GroupContext>& context, std::string name,
                                     const metadata::GroupInfo& stored, Offset position);
  ~Group();

  const std::string& name() const { return name_; }
  const GroupContext& context() const { return *context_; }
  GroupRecord& record() { return record_; }
  const GroupRecord& record() const { return record_; }
  Offset position() const;
  /// The number of records that workers have on lease; 0 unless the group is a work queue.
  std::size_t on_lease() const;
  bool holds_dead_letters() const;
  GroupCursor& cursor() { return *cursor_; }
  io::TimePoint used_at() const { return used_at_; }
  /// Raft has the whole state of the group, and no call waits.
  bool is_at_rest() const { return !record_.unwritten() && !queued && on_lease() == 0 && parked_.empty(); }

  /// Executes any verb but LIST. The first QUEUE or LEASE makes the group a work queue, until QUEUE off. A work queue
  /// refuses READ and COMMIT; any other group refuses ACK, NACK and EXTEND.
  void execute(const GroupCall& call, GroupDone done);

  /// Records before `start` were deleted.
  void trim(Offset start);
  /// For the shared cursor, which always exists: makes it as if nobody had used it.
  void reset(Offset start, GroupDone done);
  /// There may be more to read. Cheap when no read is parked.
  void wake();
  bool has_parked_reads() const { return !parked_.empty(); }
  /// Completes the parked reads that have timed out, and ends leases. Returns when to call it again, if ever.
  std::optional<io::TimePoint> expire(io::TimePoint now);

  /// The group no longer changes: later calls and parked reads get kNotLeader.
  void freeze();
  /// After freeze(): Raft learns of the leases, so that the next owner keeps them.
  void hand_over_leases();
  /// The node is stopping: clients of parked reads should retry at another node.
  void fail_waiters();
  /// Another node owns the group: what Raft has not confirmed gets kNotLeader.
  void end();

  // For the flusher.
  bool queued = false;  ///< in the flusher's queue
  /// Fills in the current state; see GroupRecord::write.
  void write(metadata::CommitCursors::Position& to);

  // For the parts of the group.
  /// A pointer for callbacks: while it is locked, the whole group stays alive.
  template <class Part>
  std::weak_ptr<Part> weak_part(Part* part) {
    return std::shared_ptr<Part>(shared_from_this(), part);
  }
  bool frozen() const { return frozen_; }
  /// Whether calls can be executed now; otherwise the error that they get.
  Status usable() const;
  /// The position has moved forward, or a lease has ended: Raft learns of it soon.
  void on_moved();
  /// Runs `done` when Raft has the current state, at once if it has it already.
  void respond_when_written(GroupDone done);
  /// There are no records for the read now: it waits, or gets an empty response if it has timed out.
  void park(PendingRead read);
  /// Posts wake() instead of calling it, so that many parked reads do not recurse.
  void wake_later();

 private:
  Group(std::shared_ptr<const GroupContext> context, std::string name, const metadata::GroupInfo& stored);

  Offset readable_end() const { return context_->records.readable_end(); }
  bool has_more() const;
  WorkGroup& as_work_queue();
  void end_work_queue(GroupDone done);
  void renew_share_queue();
  void execute_for_work_queue(const GroupCall& call, GroupDone done);
  void execute_for_share_member(const GroupCall& call, GroupDone done);
  void serve(PendingRead read);
  void read_records(PendingRead read);
  void respond_empty(GroupDone done) const;
  void commit(Offset offset, GroupDone done);
  void seek(Offset offset, GroupDone done);
  void forget(GroupDone done);
  void write_activity(metadata::CommitCursors::Position& to);

  const std::shared_ptr<const GroupContext> context_;
  const std::string name_;
  GroupRecord record_;
  std::shared_ptr<GroupCursor> cursor_;
  std::unique_ptr<WorkGroup> work_;         // null: not a work queue
  std::unique_ptr<WorkGroup> former_work_;  // after QUEUE off: its reads may still be in flight
  ParkedReads parked_;
  io::TimePoint used_at_;
  io::TimePoint next_renewal_;
  bool reads_;                   // as in metadata::GroupInfo
  std::uint8_t active_minutes_;  // as there
  io::TimePoint next_active_minute_ = io::TimePoint::min();
  bool waking_ = false;  // wake() is posted
  bool frozen_ = false;
};

}  // namespace walrus::cursors
