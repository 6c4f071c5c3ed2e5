// Finds the end of a segment whose leader is lost, and brings a quorum of its replicas there: steps 2 to 4 of "Leader
// lost" in docs/internals/paths/failover.md, run by the recoverer that the metadata names. One object per attempt (seal
// epoch).
//
// Happy path: recover() fences every replica, this node's own included, with the seal epoch. After that no quorum of
// the old epoch can form. It decides the end (end_decision.h), copies the records that this node lacks, and streams to
// the other fenced replicas until enough of them hold everything durably. If this node's disk has no space for the
// copy, the segment ends where its replica does, provided that the later records were never acknowledged.
//
// Failure: a replica that does not respond is asked again, with a delay that doubles; there is no end without enough
// responses. After kTimeout the attempt ends with kTimedOut. A new attempt asks every replica anew, so that it cannot
// hang on a lost replica that had the most records. kPoisoned: this node's own replica is damaged, or its WAL hangs, so
// another node must recover the segment. kFenced: a replica has met a higher epoch, so another recoverer has taken
// over.
//
// Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "io/flow.h"
#include "io/transport.h"
#include "replication/end_decision.h"
#include "replication/follower_link.h"
#include "replication/replica_table.h"

namespace walrus::replication {

struct RecoveryOptions {
  storage::SegmentKey key;
  Offset base;
  Epoch seal_epoch;
  std::vector<NodeId> replicas;
  NodeId self;                  ///< one of `replicas`
  std::vector<NodeId> gone;     ///< replicas whose disks are lost permanently
  bool lose_data = false;       ///< an operator has given up damaged records: damaged replicas count, too
  std::uint64_t version = 0;    ///< of the metadata that named this recoverer
  std::vector<NodeId> awaited;  ///< healthy followers: their responses are awaited briefly, even if not needed
  /// A node without a replica, which takes a copy if there are too few holders. It has no part in deciding the end.
  std::optional<NodeId> spare = {};
  /// Replicas that are asked a moment after the others: their links may carry a response, but not their records.
  std::vector<NodeId> down = {};
};

struct RecoveredEnd {
  Offset end;
  std::uint64_t hash = 0;
  std::vector<NodeId> holders;  ///< at least needed_holders()
  std::uint64_t bytes = 0;      ///< as stored
  std::int64_t latest_ms = 0;   ///< time of the latest record; 0: not known
  bool unconfirmed = false;     ///< not is_confirmed() (end_decision.h)
  bool lost_unwritten = false;  ///< a lone replica's WAL lacks records that a weaker fsync policy had counted
};

class SegmentRecovery {
 public:
  /// Must not destroy the recovery.
  using Done = std::move_only_function<void(Result<RecoveredEnd>)>;
  static constexpr io::Duration kTimeout = std::chrono::seconds(3);

  /// `loop`, `transport` and `replicas` outlive the recovery, unless stop() is called first.
  SegmentRecovery(io::Loop& loop, io::Transport& transport, ReplicaTable& replicas, RecoveryOptions options, Done done);

  void start();
  void stop();
  Epoch seal_epoch() const { return options_.seal_epoch; }
  /// A replica is damaged, or may have lost records, so its response does not count.
  bool found_damage() const { return found_damage_; }

 private:
  io::Flow<> recover();
  /// Waits briefly until these replicas have responded to the fence.
  io::Flow<> await_responses(const std::vector<NodeId>& nodes);
  /// After `no_space` has ended a copy: the end of this node's replica, or that error if the segment cannot end there.
  io::Flow<Result<Offset>> end_without_copy(Error no_space);
  bool is_damaged_from_start();
  /// Asks one replica until its response counts.
  io::Flow<> fence(NodeId node);
  void send_fence(NodeId node, FenceDone done);
  /// Copies the records that this node lacks below the end.
  io::Flow<Status> copy_missing(DecidedEnd decided);
  /// Streams this node's records to fenced replicas that lack some.
  void stream_to_others(storage::Segment& segment, Offset end);
  /// The replicas that have all records below `end`, this node first.
  std::vector<NodeId> holders_of(Offset end) const;
  const FollowerLink* find_link(NodeId node) const;
  void give_up();
  void finish(Result<RecoveredEnd> result);

  io::Loop& loop_;
  io::Transport& transport_;
  ReplicaTable& replicas_;
  const RecoveryOptions options_;
  Done done_;  // empty once the recovery has ended
  bool found_damage_ = false;
  FenceResponses responses_;
  std::vector<std::shared_ptr<FollowerLink>> links_;
  io::Timer timeout_;
  io::Signal progress_;  // a replica has responded to a fence, or holds more records
  std::deque<io::RunningFlow> fences_;
  io::RunningFlow recovery_;
};

}  // namespace walrus::replication
