// The leader of a partition's open segment: it accepts appends, owns the partition's groups and rolls the segment.
//
// The roll (docs/internals/paths/roll.md) begins when RollPolicy says so, at an append or at a check of the monitor.
// From then on appends are refused with kNotLeader; callers keep them until the view changes. When everything appended
// is committed, the leader freezes the groups, syncs the segment and proposes SealAndOpen with the exact end and cursor
// position. The command is a compare-and-set, so it is proposed again until the view shows its effect, or that of
// another command. That view retires this object. Nothing is appended or acknowledged meanwhile.
//
// An idle segment that only needs another leader takes the same steps, but stays open: it is transferred to another
// replica (docs/internals/adr/0032).
//
// A replicated segment also ends if this node was restarted, if its disk failed, or if no quorum responds. Then another
// replica is asked to find the end, as soon as RollBackoff allows. A fence ends the leader at once, in any state.
//
// Without space on this disk or on a quorum the segment is rolled, if other nodes have space. Else appends are refused.
//
// The only replica of a segment may lack records: it was damaged, or restored from an older backup. Then the remaining
// records can be read, and nothing is appended or sealed until an operator gives up the missing ones: new records would
// get their offsets.
//
// Loop thread only.
#pragma once

#include <memory>
#include <span>
#include <string>

#include "cursors/group_table.h"
#include "io/flow.h"
#include "leader/append_conditions.h"
#include "leader/high_watermark_waiters.h"
#include "leader/leader_context.h"
#include "leader/leader_problems.h"
#include "leader/partition_state.h"
#include "leader/roll_policy.h"
#include "leader/segment_placement.h"
#include "leader/tail_read.h"
#include "producers/partition_producers.h"
#include "replication/segment_leader.h"
#include "transactions/participant.h"

namespace walrus::leader {

class PartitionLeader : public std::enable_shared_from_this<PartitionLeader> {
 public:
  /// Opens the partition's last segment, which this node leads. kNotLeader if it must be sealed first;
  /// resume_decision.h says when. `from_before`: the segment was opened before this process began.
  static Result<std::shared_ptr<PartitionLeader>> open(const LeaderContext& context,
                                                       const metadata::PartitionInfo& partition, bool from_before);

  PartitionId partition() const { return partition_; }
  SegmentId segment() const { return segment_id_; }
  Epoch epoch() const { return leader_.epoch(); }

  /// As SegmentLeader::append. kNotLeader: this leader accepts no more appends; keep the batch until the view has
  /// changed. If is_verdict(error), the batch is refused permanently.
  Status append(std::string& batch, const AppendConditions& conditions, replication::SegmentLeader::AppendDone& done);

  // The calls below complete after a quorum has confirmed that this node still leads, unless they say otherwise.

  /// The next records of GET's cursor; see GroupCursor::take.
  void take(std::uint32_t max_records, std::size_t max_bytes, cursors::TakeDone done);
  /// A call to one of the partition's groups; see Group. Changes that go through Raft need no confirmation.
  void group(cursors::GroupCall call, cursors::GroupDone done);
  Offset high_watermark() const { return leader_.high_watermark(); }
  Watermarks watermarks() const { return transactions_.watermarks(high_watermark()); }
  /// kUnavailable for committed readers while the last stable offset is not known.
  Status serves(Isolation isolation) const {
    return isolation == Isolation::kReadCommitted ? transactions_.knows_last_stable() : Status();
  }
  bool lacks_records() const { return missing_records_.has_value(); }
  transactions::Participant& transactions() { return transactions_; }
  /// The partition's producers and their open transactions, without confirmation. kUnavailable while they are loaded.
  Result<peer::ProducersReply> describe_producers();
  std::uint64_t segment_bytes() const { return segment_.bytes(); }
  const cursors::GroupTable& groups() const { return groups_; }
  /// Batches of the open segment from `from` up to the readable end. Only an empty result needs confirmation.
  void read(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done);
  /// `done` runs once the readable end is past `beyond`, or after the timeout `hold`, without confirmation. kNotLeader
  /// if this leader ends before.
  void await_end(Isolation isolation, Offset beyond, io::Duration hold, WatermarksDone done);
  /// The readable end. The last stable offset is past every commit that was acknowledged before the call.
  void find_end(Isolation isolation, storage::OffsetDone done);
  /// The greatest timestamp in the open segment, committed or not; -1 without a record.
  std::int64_t max_time() const { return segment_.times() ? segment_.times()->latest_ms : -1; }
  /// The first committed record of the open segment that is not older than `timestamp_ms`, or the high watermark.
  void find_time(std::int64_t timestamp_ms, storage::OffsetDone done);

  /// kNotLeader while the next segment is being opened: records may have been acknowledged in it already.
  void state(OpenStateDone done);

  /// Waits until everything appended so far is committed, and returns its end. Later appends get no lower offset.
  void await_appended(storage::OffsetDone done);

  /// Applies the topic's options, which may have changed.
  void follow(const metadata::PartitionInfo& partition);

  /// Called by the monitor, and when the cluster's nodes have changed; also frees memory that groups do not use. A
  /// better placement counts once the segment has been open for `regrow_delay`. An idle segment keeps its replicas on
  /// the nodes in `restarting`. True if a roll has begun.
  bool check(io::Duration regrow_delay, std::span<const NodeId> restarting);
  /// Nothing was appended lately.
  bool idle() const { return context_.loop.turn_time() >= idle_from_; }
  /// This node leads more than its share: the next segment is better led by a node that is not in `avoid`.
  /// True if a roll has begun.
  bool move_elsewhere(std::vector<NodeId> avoid);
  /// The partition now begins at `start`.
  void on_trim(Offset start) { groups_.on_trim(start); }
  /// The view shows another open segment, or a recoverer for this one. `partition` is from that view; null if it was
  /// deleted.
  void retire(const metadata::PartitionInfo* partition);
  /// This node's replica was fenced with a higher epoch.
  void fence();
  bool drained() const { return leader_.drained(); }
  bool is_on_all_but(NodeId node) const { return leader_.is_on_all_but(node); }
  /// The node is about to stop: calls that wait for records get kUnavailable, and are repeated elsewhere.
  void fail_waiters() {
    groups_.fail_waiters();
    waiters_.end({ErrorCode::kUnavailable, "the node is stopping"});
  }
  /// After this call the positions of groups do not change.
  void freeze_groups() { groups_.freeze(); }

 private:
  friend void report_problems(const PartitionLeader& leader, const metadata::View& view, Problems& problems);

  PartitionLeader(const LeaderContext& context, const metadata::PartitionInfo& partition, storage::Segment& segment);
  cursors::GroupCursor::Source records();
  Result<Offset> append_marker(std::string marker);
  /// The high watermark or the last stable offset may have moved.
  void wake_readers();
  /// Plain, committed batches of any segment, for the partition's groups.
  void read_anywhere(Offset from, storage::BatchesDone on_plain);
  /// True if the batch was handled without being appended: refused, or found in the partition. Then `done` is used up.
  Result<bool> refuse_or_deduplicate(const AppendConditions& conditions, replication::SegmentLeader::AppendDone& done);
  /// Wraps `done` of the next append: an unknown outcome is reported only after conditions.outcome_wait.
  replication::SegmentLeader::AppendDone awaiting_outcome(const AppendConditions& conditions,
                                                          replication::SegmentLeader::AppendDone done);
  void refuse(Error verdict, replication::SegmentLeader::AppendDone done);
  /// From now on the leader serves reads only.
  void report_missing_records();
  /// kCorrupt if records are missing and the group is past the end of the remaining ones. Otherwise as serves().
  Status may_read(std::string_view group) const;
  std::uint64_t entries() const { return leader_.end() - leader_.base(); }
  SegmentFill fill() const {
    const auto age = std::chrono::floor<std::chrono::milliseconds>(context_.loop.turn_time() - filled_since_);
    return {.records = entries(), .bytes = segment_.bytes(), .age = age};
  }
  bool rolls_at(Fullness fullness) const {
    return fullness != Fullness::kNotFull && (fullness == Fullness::kOverfull || may_roll_when_full());
  }
  /// As far as this node knows, the next segment can be opened.
  bool may_roll() const;
  /// False while open transactions are being read: each new leader would start over, and under fast writes none might
  /// finish.
  bool may_roll_when_full() const { return may_roll() && transactions_.knows_last_stable(); }
  io::Flow<bool> next_can_open();
  /// Refuses a batch that the followers have no space for, unless it is the marker of a transaction.
  Status admit_on_full_followers(std::string_view batch);
  /// Rolls the segment and returns kNotLeader, if the next one would have space; else returns `refusal`.
  Status leave_full_disks(Error refusal, bool own_is_full);
  bool replicated() const { return leader_.replicas() > 1; }
  /// The next segment may be open already, so this leader cannot tell the end of the partition any more.
  bool sealing_or_retired() const { return state_ == State::kSealing || state_ == State::kRetired; }
  void change_group(const cursors::GroupCall& call, cursors::GroupDone done);
  /// Runs `then(done)` once a quorum has confirmed that this leader still exists and leads. Else `done` gets the error.
  void when_confirmed(auto done, auto then);
  void read_up_to_end(Offset from, std::size_t max_bytes, Isolation isolation, TailReadDone done);
  /// The high watermark has moved, or the segment has failed, stalled or recovered: continues the roll, or asks another
  /// replica to find the end.
  void on_progress();
  /// REQUIRES: kLeading. Appends are refused from the call on.
  void start_roll(bool only_for_leader = false);
  /// Some replicas lag too far: rolls if the next segment can do without them.
  void roll_without_slow_replicas();
  /// All steps from the last append to the next segment. It ends when the view has changed, or with stop_rolling().
  io::Flow<> roll();
  /// Makes sure that a power cut cannot lose records below the proposed end. After an error, call it again; `failures`
  /// counts the attempts that failed.
  io::Flow<Status> sync_end(std::uint64_t failures);
  metadata::Command seal_command() const;
  void report_delay(const Error& error, std::uint64_t failures) const;
  /// Asks the cluster to let another replica find the segment's end.
  void request_failover(std::string_view why);
  void ask_for_recovery();
  void stop_rolling();

  enum class State {
    kLeading,
    kDraining,  ///< rolls: accepts no more appends, and waits until all earlier ones are committed
    kSealing,   ///< the end is fixed, and the next segment may be open already
    kRetired,   ///< another segment, or another node, has taken over
  };

  LeaderContext context_;
  const PartitionId partition_;
  const std::string name_;
  const SegmentId segment_id_;
  RollPolicy policy_;
  io::TimePoint filled_since_;  // when the segment got its first record
  metadata::TopicPtr topic_;    // as of the last follow()
  std::uint32_t min_insync_ = 1;
  storage::Segment& segment_;
  replication::SegmentLeader leader_;
  SegmentPlacement placement_{context_, partition_, leader_};
  producers::PartitionProducers producers_;
  transactions::Participant transactions_;
  cursors::GroupTable groups_;
  HighWatermarkWaiters waiters_;
  std::optional<Error> missing_records_;  // the error of appends, if records are missing here
  std::vector<NodeId> avoid_;             // nodes that should not lead the next segment
  State state_ = State::kLeading;
  io::TimePoint leading_until_{};  // when the last roll began
  io::TimePoint no_roll_before_{};
  io::TimePoint idle_from_{};
  bool followers_full_ = false;    // when it was last checked
  bool prefers_transfer_ = false;  // the roll in flight prefers a transfer to a seal
  io::Timer ask_again_;            // repeats the request that another replica find the end
  io::Signal drained_;             // everything appended is committed
  io::RunningFlow roll_;
};

}  // namespace walrus::leader
