// The part of a group that is a work queue (docs/internals/adr/0007): executes QUEUE, LEASE, ACK, NACK and EXTEND,
// and the calls of share groups. WorkQueue has the rules; this class adds the clock, reads the records, and has changes
// written to Raft. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "cursors/dead_letters.h"
#include "cursors/group_call.h"
#include "cursors/member_turns.h"
#include "cursors/parked_reads.h"
#include "cursors/work_queue.h"
#include "metadata.pb.h"

namespace walrus::cursors {

class Group;

class WorkGroup {
 public:
  /// Continues where an earlier owner was, if any; records below `position` were deleted. The group outlives it.
  WorkGroup(Group& group, const metadata::QueueInfo& stored, Offset position);

  /// All records before this offset are done.
  Offset offset() const { return queue_.offset(); }
  std::size_t on_lease() const { return queue_.on_lease(); }
  bool holds_dead_letters() const { return dead_letters_.is_held(); }
  bool of_share_group() const { return own_settings_.of_share_group; }
  /// A record can be leased now.
  bool has_more();

  // REQUIRES: the group is usable.
  void configure(const protocol::QueueArguments& change, GroupDone done);
  void lease(const GroupCall& call, GroupDone done);  ///< Lease, Acquire or Watch
  void acknowledge(const std::vector<protocol::OffsetSpan>& records, GroupDone done);
  void give_up(const verbs::Nack& nack, GroupDone done);
  void extend(const verbs::Extend& extension, GroupDone done);
  /// `is_new`: the queue gets Kafka's default settings, or in an added partition the settings of the topic's first
  /// partition. `user` becomes its subscriber; it may be null.
  void share(bool is_new, const Principal* user, GroupDone done);
  void acknowledge(const verbs::Acknowledge& verb, GroupDone done);
  void release(metadata::LeaseHolder holder, GroupDone done);
  Result<GroupResponse> take_turn(metadata::LeaseHolder holder);
  void end_turn(metadata::LeaseHolder holder) { turns_.end(holder); }
  /// Applies the configs that the queue's share group has now.
  void follow_configs();

  /// Completes a LEASE with the next records, or parks it.
  void serve(PendingRead lease);
  /// Ends leases that have run out. Returns when to call it again, if ever.
  std::optional<io::TimePoint> expire();
  void trim(Offset start) { queue_.trim(start); }
  /// SEEK: every record from `offset` on is delivered again.
  void restart(Offset offset) { queue_.reset(offset); }
  /// The group is no work queue any more: forgets leases, failures and settings.
  void retire() {
    restart(offset());
    own_settings_ = {};
    queue_.set_settings({});
  }

  /// From now on write() includes the leases.
  void hand_over() { handing_over_ = true; }
  void write(metadata::CommitCursors::Position& to) const;

 private:
  std::int64_t now_ms() const;
  static io::TimePoint time_of(std::int64_t ms) { return io::TimePoint(std::chrono::milliseconds(ms)); }
  Offset readable_end() const;
  metadata::QueueSettings effective(metadata::QueueSettings own) const;
  std::weak_ptr<WorkGroup> weak();
  /// The queue's next records have changed during a read: serves the lease again, later.
  void serve_again(PendingRead lease);
  void read_for_lease(WorkQueue::Run run, PendingRead lease);
  void grant(WorkQueue::Run run, PendingRead lease, storage::Batches batches);
  void acquire(PendingRead lease, const storage::Batches& batches, bool from_cache);
  /// Leases have ended: responds when Raft knows it.
  void on_leases_ended(GroupDone done);

  Group& group_;
  WorkQueue queue_;
  DeadLetters dead_letters_;
  MemberTurns turns_;
  metadata::QueueSettings own_settings_;  // queue_ has the effective settings
  bool handing_over_ = false;
  bool leasing_ = false;  // records are being read for a lease
};

}  // namespace walrus::cursors
