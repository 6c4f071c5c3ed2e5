// The replicas of one shard that this node follows. Handles REPLICATE, FENCE and COPY.
//
// The first message for a segment creates its follower. If this node leads the segment itself, `on_fence` ends that
// leader's acknowledgements before the promise is made.
//
// Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "io/transport.h"
#include "replication/bundles.h"
#include "replication/segment_follower.h"
#include "storage/shard_store.h"

namespace walrus::replication {

class ReplicaTable {
 public:
  /// A leader of this segment on this node must end now if its epoch is lower.
  using OnFence = std::function<void(storage::SegmentKey key, Epoch epoch)>;

  ReplicaTable(storage::ShardStore& store, OnFence on_fence) : store_(store), on_fence_(std::move(on_fence)) {}

  /// True if this node still has the disk with which it became a replica. Otherwise it refuses messages about the
  /// segment, and responds to a fence with "suspect", since it does not know which records it had.
  using Original = std::function<bool(storage::SegmentKey key)>;
  void set_original(Original original) { original_ = std::move(original); }

  /// Called with each segment that this node begins to follow, before the first append.
  using Prepare = std::function<void(storage::Segment& segment)>;
  void set_prepare(Prepare prepare) { prepare_ = std::move(prepare); }
  /// Calls the Prepare callback again for all followed segments, since topic options have changed.
  void prepare_all();

  /// What only the metadata knows about a segment's end (docs/internals/adr/0059).
  struct RestartRules {
    /// As in SegmentFollower::fence().
    std::function<bool(storage::SegmentKey)> follows_restart = [](storage::SegmentKey) { return false; };
    /// For FenceResponse::waits.
    std::function<bool()> waits = [] { return false; };
    /// Whether records past the end of this sealed segment may have been acknowledged.
    std::function<bool(storage::SegmentKey)> may_have_cut_records = [](storage::SegmentKey) { return false; };
  };
  void set_restart_rules(RestartRules rules) { restart_ = std::move(rules); }

  /// `behind` runs for each message of a leader after which this node's replica still lacks committed records.
  void on_behind(std::function<void()> behind) { behind_ = std::move(behind); }

  /// False if the message is of another type; then `reply` is unchanged.
  bool handle(const io::Message& message, io::Reply& reply);
  /// Handles a REPLICATE, or one part of a bundle.
  void replicate(const peer::Replicate& request, const SharedBytes& body, ReplicateDone done);

  /// This node's replica; opened if necessary.
  Result<SegmentFollower*> follower(storage::SegmentKey key, Offset base);
  void fence(storage::SegmentKey key, Offset base, Epoch epoch, FenceDone done);

  /// The segment was sealed at `end`, and a later segment has `epoch`. Promises that epoch, cuts the records past the
  /// end and completes the file. `done` gets true if this replica has all records; then that is durable.
  void seal_at(storage::SegmentKey key, Offset base, Offset end, Epoch epoch,
               std::move_only_function<void(Result<bool>)> done);
  /// This replica has records past the end that may have been acknowledged. seal_at() moves them to the quarantine.
  bool has_records_to_keep(storage::SegmentKey key, Offset base, Offset end);

  /// seal_at() with this epoch has begun, perhaps before a restart.
  bool seal_began(storage::SegmentKey key, Epoch epoch) const { return store_.promised(key) >= epoch; }

  /// The segment is about to be deleted from the store. REQUIRES: not called from a callback of this table.
  void forget(storage::SegmentKey key) { followers_.erase(key); }
  /// Moves a damaged replica into the quarantine. After that the replica is empty.
  Status set_aside(storage::SegmentKey key, Offset base) {
    forget(key);
    return store_.set_aside(key, base);
  }

 private:
  void fence_message(const io::Message& message, io::Reply reply);
  void copy(const io::Message& message, io::Reply reply);
  void seal_file(storage::SegmentKey key, Offset end, std::move_only_function<void(Result<bool>)> done);
  void forget_sealed();

  storage::ShardStore& store_;
  OnFence on_fence_;
  std::function<void()> behind_ = [] {};
  Prepare prepare_ = [](storage::Segment&) {};
  RestartRules restart_;
  Original original_ = [](storage::SegmentKey) { return true; };
  std::map<storage::SegmentKey, std::unique_ptr<SegmentFollower>> followers_;
  std::vector<storage::SegmentKey> sealed_;  // followers to delete at the next message
  storage::Batches spare_batches_;           // empty; kept for its memory
};

}  // namespace walrus::replication
