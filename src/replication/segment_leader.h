// The leader of one open segment: it gives batches their offsets and makes them durable on a quorum of replicas.
//
// Happy path: append() sets the base offset, gives the batch to this node's WAL and to each follower, and keeps the
// caller's `done`. Each replica reports its durable end. When the Q-th largest of them reaches the end of a batch, the
// high watermark moves there and `done` runs with the batch's first offset. Callbacks run in the order of offsets.
//
// Failure: if this node cannot make a batch durable, every waiting `done` gets kOutcomeUnknown, since a quorum may have
// the batch. Further appends get kPoisoned, and another replica recovers the segment. After close() appends get
// kNotLeader. The destructor fails all waiting callbacks with kOutcomeUnknown.
//
// A leader with followers promises its own epoch before it sends or acknowledges anything. If a restarted node finds
// that promise, it must not continue the segment. If it finds none, no follower has records from before the restart. A
// lone replica needs no such promise to continue.
//
// There are no leases. confirm() asks a quorum whether this node still leads (docs/internals/adr/0003). Calls that come
// while a round of requests is in flight share the next one.
//
// Epoch and replicas are arguments, since this module does not know the metadata. Loop thread only.
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/histogram.h"
#include "base/ids.h"
#include "base/result.h"
#include "io/callback_guard.h"
#include "io/transport.h"
#include "replication/disk_pace.h"
#include "replication/follower_link.h"
#include "replication/quorum.h"
#include "storage/segment.h"
#include "storage/shard_store.h"

namespace walrus::replication {

class SegmentLeader {
 public:
  using AppendDone = std::move_only_function<void(Result<Offset>)>;

  struct Replicas {
    Epoch epoch;
    std::vector<NodeId> nodes;  ///< including this node
    NodeId self;
    std::uint64_t version = 0;                   ///< of the metadata that names the replicas
    DurationHistogram* commit_times = nullptr;   ///< gets the time from each append to its quorum; may be null
    bool identical = false;                      ///< all replicas are known to have exactly the records of this one
    Bundler* bundler = nullptr;                  ///< may be null
    FollowerWindows* windows = nullptr;          ///< may be null
    const storage::ShardStore* store = nullptr;  ///< of the segment; null: its disk is not known to make progress
  };

  /// `loop`, `transport` and `segment` outlive the leader, which alone appends to `segment`. Records that `segment` has
  /// already are committed once a quorum has them; with one replica, at once.
  SegmentLeader(io::Loop& loop, io::Transport& transport, storage::Segment& segment, const Replicas& replicas);
  ~SegmentLeader();
  SegmentLeader(const SegmentLeader&) = delete;
  SegmentLeader& operator=(const SegmentLeader&) = delete;

  /// Sets the base offset of a finished batch and appends it. Consumes `batch` and `done`; `done` later gets the first
  /// offset, or kOutcomeUnknown. After an error nothing was appended, and both arguments are unchanged.
  Status append(std::string& batch, std::uint32_t records, AppendDone& done);

  /// Runs `done` once all records below `end` are committed. They were appended here or to an earlier segment.
  /// kNotLeader and kUnavailable if this leader cannot tell; kOutcomeUnknown as for an append.
  void when_committed(Offset end, io::Done done);

  Epoch epoch() const { return replicas_.epoch; }
  Offset base() const { return segment_.base(); }
  Offset end() const { return segment_.end(); }
  Offset high_watermark() const { return quorum_.high_watermark(); }
  std::size_t replicas() const { return replicas_.nodes.size(); }
  /// A replica has promised a higher epoch, so this leader has ended.
  bool fenced() const { return state_ == State::kFenced; }
  /// Nothing is acknowledged any more: the leader was fenced, or its own disk has failed.
  bool ended() const { return state_ >= State::kFailed; }
  /// No quorum has made progress for limits::kQuorumTimeout. Appends are refused until everything is committed.
  bool stalled() const { return stalled_; }
  /// This node has promised the epoch, so batches are sent and acknowledged.
  bool opened() const { return opened_; }
  /// Everything appended is committed, or this leader has ended.
  bool drained() const { return ended() || high_watermark() == end(); }

  /// Runs `done` once a quorum has said, after this call, that it accepts this epoch. So this node was still the leader
  /// at the call, and high_watermark() is not out of date. With one replica `done` runs at once. kUnavailable if no
  /// quorum responds within limits::kQuorumTimeout; kNotLeader after a fence.
  void confirm(io::Done done);

  /// Replicas that lack records appended more than limits::kFollowerTimeout ago. This node may be one of them.
  const std::vector<NodeId>& lagging() const { return lagging_; }
  /// Since when lagging() has not been empty.
  io::TimePoint lagging_since() const { return lagging_since_; }
  /// The replica of a follower has failed. That follower can take part again in the next segment only.
  bool replica_failed() const {
    return std::ranges::any_of(links_, [](const auto& link) { return link->replica_failed(); });
  }

  /// Batches with records in [from, high watermark); see storage::Segment::read.
  void read(Offset from, std::size_t max_bytes, storage::BatchesDone done);

  /// `moved` runs after the high watermark has moved and the callbacks of appends have run, and when the leader has
  /// stalled or ended.
  void watch(std::move_only_function<void()> moved) { moved_ = std::move(moved); }
  /// `lags` runs each time that lagging() was determined and is not empty.
  void watch_lagging(std::move_only_function<void()> lags) { lags_ = std::move(lags); }

  /// The minimum size of a quorum, up to all replicas. A quorum larger than a majority changes nothing for recovery.
  void require_replicas(std::size_t min_replicas) { quorum_.require(min_replicas); }

  /// Refuses further appends. Earlier ones still complete.
  void close() { state_ = std::max(state_, State::kClosed); }
  /// A replica was fenced with a higher epoch: nothing is acknowledged any more.
  void fence();

  /// Replicas that hold everything up to high_watermark() durably.
  std::vector<NodeId> holders() const;
  /// Every replica, except perhaps that on `node`, has all that was appended, durably.
  bool is_on_all_but(NodeId node) const;
  /// Hash of the content below high_watermark(); 0 if it is not known.
  std::uint64_t hash() const {
    if (high_watermark() == end()) return segment_.hash();
    return high_watermark() == segment_.durable_end() ? segment_.durable_hash() : 0;
  }

 private:
  /// Only moves forward.
  enum class State { kOpen, kClosed, kFailed, kFenced };
  struct Waiting {
    Offset first;
    Offset end;
    AppendDone done;
    io::TimePoint since = {};
  };

  void promise_own_epoch();
  void wait(Waiting&& waiting);
  void add_link(io::Loop& loop, io::Transport& transport, std::size_t replica, NodeId node);
  void on_durable();
  void on_ack(std::size_t replica, Offset durable_end);
  void release_committed();
  void watch_quorum(io::Duration timeout);
  bool own_disk_works() const;
  bool quorum_makes_progress() const;
  void watch_followers();
  void watch_own_disk();
  bool own_disk_is_only_full() const;
  void start_round();
  void end_round(const Status& status);
  void end_with(State state, const Error& error);
  void fail_waiting(const Error& error);

  io::Loop& loop_;
  storage::Segment& segment_;
  const Replicas replicas_;
  std::size_t self_index_ = 0;
  Quorum quorum_;
  std::vector<std::shared_ptr<FollowerLink>> links_;
  std::deque<Waiting> waiting_;  // by offset
  std::move_only_function<void()> moved_;
  std::move_only_function<void()> lags_;
  io::Timer timeout_;
  io::TimePoint progress_;  // time of the last acknowledgement, or when the oldest append began to wait
  io::Timer follower_timeout_;
  Offset timeout_at_;  // end() at the start of follower_timeout_
  std::vector<NodeId> lagging_;
  io::TimePoint lagging_since_{};
  DiskPace pace_;
  std::optional<OwnDisk::Late> late_;
  std::vector<io::Done> next_round_;  // wait for the next round
  std::vector<io::Done> this_round_;  // wait for the round in flight
  std::uint64_t round_ = 0;
  io::Timer round_timeout_;
  State state_ = State::kOpen;
  bool opened_;  // see opened()
  bool stalled_ = false;
  io::CallbackGuard guard_;
};

}  // namespace walrus::replication
