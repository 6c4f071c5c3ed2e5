// What readers ask of a PartitionLeader: records, ends, and the partition's groups.
//
// A leader may have been replaced without knowing it. So a call completes after a quorum has confirmed that this node
// still leads, unless it says otherwise. kNotLeader once the next segment may be open: records may have been
// acknowledged in it already. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "cursors/group_table.h"
#include "leader/high_watermark_waiters.h"
#include "leader/leader_context.h"
#include "leader/partition_state.h"
#include "leader/tail_read.h"
#include "replication/segment_leader.h"
#include "transactions/participant.h"

namespace walrus::leader {

class PartitionLeader;

class LeaderReads {
 public:
  /// This object is a member of `owner`. The other references but `partition` live as long.
  LeaderReads(const PartitionLeader& owner, const LeaderContext& context, const metadata::PartitionInfo& partition,
              replication::SegmentLeader& leader, storage::Segment& segment, transactions::Participant& transactions);

  // These tell this node's state, without confirmation.

  Watermarks watermarks() const { return transactions_.watermarks(leader_.high_watermark()); }
  /// kUnavailable for committed readers while the last stable offset is not known.
  Status serves(Isolation isolation) const {
    return isolation == Isolation::kReadCommitted ? transactions_.knows_last_stable() : Status();
  }
  /// The greatest timestamp in the open segment, committed or not; -1 without a record.
  std::int64_t max_time() const { return segment_.times() ? segment_.times()->latest_ms : -1; }
  cursors::GroupTable& groups() { return groups_; }
  const cursors::GroupTable& groups() const { return groups_; }

  // The calls of readers.

  /// The next records of GET's cursor; see GroupCursor::take.
  void take(std::uint32_t max_records, std::size_t max_bytes, cursors::TakeDone done);
  /// A call to one of the partition's groups; see Group. Changes that go through Raft need no confirmation.
  void group(cursors::GroupCall call, cursors::GroupDone done);
  /// Batches of the open segment from `from` up to the readable end. Only an empty result needs confirmation.
  void read(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done,
            io::DiskClass disk_class = io::DiskClass::kReads);
  /// `done` runs once the readable end is past `beyond`, or after `max_wait`, without confirmation. kNotLeader if the
  /// leader ends before.
  void await_end(Isolation isolation, Offset beyond, io::Duration max_wait, WatermarksDone done);
  /// The readable end. The last stable offset is past every commit that was acknowledged before the call.
  void find_end(Isolation isolation, storage::OffsetDone done);
  /// The first committed record of the open segment that is not older than `timestamp_ms`, or the high watermark.
  void find_time(std::int64_t timestamp_ms, storage::OffsetDone done);
  void state(OpenStateDone done);
  /// Waits until everything appended so far is committed, and returns its end. Later appends get no lower offset.
  void await_appended(storage::OffsetDone done);

  // The events of the leader.

  /// The high watermark or the last stable offset may have moved.
  void wake();
  /// The node is about to stop: calls that wait for records get kUnavailable, and are repeated elsewhere.
  void fail_waiters();
  /// The segment gets no more records: calls of await_end() get kNotLeader.
  void end_waiters() { waiters_.end({ErrorCode::kNotLeader, {}}); }
  /// Another leader has taken over.
  void end();

 private:
  cursors::GroupCursor::Source records();
  /// Plain, committed batches of any segment, for the partition's groups.
  void read_anywhere(Offset from, storage::BatchesDone on_plain);
  /// kCorrupt if records are missing and the group is past the end of the remaining ones. Otherwise as serves().
  Status may_read(std::string_view group) const;
  void change_group(const cursors::GroupCall& call, cursors::GroupDone done);
  /// Runs `then(done)` once a quorum has confirmed that the leader still exists and leads. Else `done` gets the error.
  void when_confirmed(auto done, auto then);
  void read_up_to_end(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done,
                      io::DiskClass disk_class);

  const PartitionLeader& owner_;
  const LeaderContext& context_;
  replication::SegmentLeader& leader_;
  storage::Segment& segment_;
  transactions::Participant& transactions_;
  cursors::GroupTable groups_;
  HighWatermarkWaiters waiters_;
};

}  // namespace walrus::leader
