// A replica of an open segment on a node that does not lead it.
//
// Happy path: the leader's batches come in order. replicate() appends them, and responds with this replica's durable
// end once they are durable. A response acknowledges all earlier batches, too.
//
// Fencing: from the call of fence(e) on, this replica appends and acknowledges nothing of an epoch below e. It responds
// with its durable end, after its promise is durable and no write is pending. The promise survives a crash (I9).
//
// Failure: after a gap the response says where to resume. A failed segment responds with its error. If a promise cannot
// be made durable, fence() responds with the error, and the replica stays fenced until it restarts.
//
// Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "storage/segment.h"

namespace walrus::replication {

struct ReplicateResponse {
  /// The values are sent between nodes, as ReplicateReply.Verdict.
  enum class Verdict { kAck = 0, kGap = 1, kFenced = 2 };
  Verdict verdict = Verdict::kAck;
  Offset durable_end;
  Offset end;              ///< with kGap: send again from here
  std::uint64_t hash = 0;  ///< of the content up to `end`
  Epoch promise;           ///< with kFenced
};
using ReplicateDone = std::move_only_function<void(Result<ReplicateResponse>)>;

struct FenceResponse {
  Offset durable_end;
  bool suspect = false;    ///< damage was found: the replica may have lost records, or an earlier promise
  bool restarted = false;  ///< it may have lost its last records at a restart, without knowing
  bool waits = false;      ///< with `restarted`: its restart wait is not over, so all replicas are to be awaited
};
using FenceDone = std::move_only_function<void(Result<FenceResponse>)>;

class SegmentFollower {
 public:
  /// `segment` outlives the follower, which alone appends to it.
  explicit SegmentFollower(storage::Segment& segment);
  ~SegmentFollower();
  SegmentFollower(const SegmentFollower&) = delete;
  SegmentFollower& operator=(const SegmentFollower&) = delete;

  /// This replica's ends, and whether it accepts a leader of this epoch.
  ReplicateResponse status(Epoch epoch) const;
  /// `batches` begin at `first`; `previous_hash` is the hash of all content before. Without batches it is only checked
  /// that this replica ends at `first`.
  void replicate(Epoch epoch, Offset first, std::uint64_t previous_hash, const storage::Batches& batches,
                 ReplicateDone done);

  /// The leader has at least the records below `end`. In the leader's first message, `end` covers all that this replica
  /// had acknowledged before a restart.
  void note_leader_end(Offset end) {
    if (!leader_end_ && !restarted_) leader_end_ = end;
  }
  /// `follows_restart`: the segment is older than this process, which has just begun. Only the value given with the
  /// first fence counts.
  void fence(Epoch epoch, FenceDone done, bool follows_restart = false);

  storage::Segment& segment() { return segment_; }

 private:
  struct Waiting {
    Offset end;
    Epoch epoch;
    ReplicateDone done;
  };
  struct Fencing {
    Epoch epoch;
    FenceDone done;
  };

  void on_durable();
  void fail_waiting(const Error& error);
  void answer_fences();
  ReplicateResponse make_response(ReplicateResponse::Verdict verdict) const;

  storage::Segment& segment_;
  std::deque<Waiting> waiting_;   // by end
  std::vector<Fencing> fencing_;  // wait until no write is pending
  std::optional<Offset> leader_end_;
  std::optional<bool> restarted_;  // for FenceResponse::restarted; set by the first fence
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace walrus::replication
