// The leader of a partition's open segment. It accepts appends (partition_leader.cc) and rolls the segment
// (partition_roll.cc). Readers ask its LeaderReads, which also has the partition's groups.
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

#include <chrono>
#include <memory>
#include <span>
#include <string>

#include "io/flow.h"
#include "leader/append_conditions.h"
#include "leader/conditional_appends.h"
#include "leader/leader_context.h"
#include "leader/leader_problems.h"
#include "leader/leader_reads.h"
#include "leader/roll_policy.h"
#include "leader/segment_placement.h"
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

  LeaderReads& reads() { return reads_; }
  const LeaderReads& reads() const { return reads_; }
  transactions::Participant& transactions() { return transactions_; }
  /// The partition's producers and their open transactions. kUnavailable while they are loaded.
  Result<peer::ProducersReply> describe_producers();

  const std::string& name() const { return name_; }
  Offset high_watermark() const { return leader_.high_watermark(); }
  Offset appended_end() const { return leader_.end(); }
  std::uint64_t segment_bytes() const { return segment_.bytes(); }
  /// The error of appends, if records are missing here.
  const std::optional<Error>& missing_records() const { return missing_records_; }
  /// The next segment may be open already, so this leader cannot tell the end of the partition any more.
  bool sealing_or_retired() const { return state_ == State::kSealing || state_ == State::kRetired; }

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
  /// The view shows another open segment, or a recoverer for this one. `partition` is from that view; null if it was
  /// deleted.
  void retire(const metadata::PartitionInfo* partition);
  /// This node's replica was fenced with a higher epoch.
  void fence();
  bool drained() const { return leader_.drained(); }
  bool is_on_all_but(NodeId node) const { return leader_.is_on_all_but(node); }

 private:
  friend void report_problems(const PartitionLeader& leader, const metadata::View& view, Problems& problems);

  PartitionLeader(const LeaderContext& context, const metadata::PartitionInfo& partition, storage::Segment& segment);
  Result<Offset> append_marker(std::string marker);
  /// Wraps `done` of the next append: an unknown outcome is reported only after conditions.outcome_wait.
  replication::SegmentLeader::AppendDone awaiting_outcome(const AppendConditions& conditions,
                                                          replication::SegmentLeader::AppendDone done);
  /// From now on the leader serves reads only.
  void report_missing_records();
  std::uint64_t entries() const { return leader_.end() - leader_.base(); }
  SegmentFill fill(io::TimePoint now) const {
    const auto age = std::chrono::floor<std::chrono::milliseconds>(now - filled_since_);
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

  static constexpr auto kIdleAfter = std::chrono::seconds(1);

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
  ConditionalAppends conditional_{*this, context_.metadata, leader_, producers_, transactions_};
  LeaderReads reads_;
  std::optional<Error> missing_records_;
  std::vector<NodeId> avoid_;  // nodes that should not lead the next segment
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
