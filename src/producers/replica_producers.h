// One node's producer snapshot of one partition, on the leader and the followers alike (docs/internals/adr/0072).
//
// Happy path: on_append() notes each batch, from one segment into the next. The snapshot is saved every kSaveLagBytes,
// and before files with later batches are deleted.
//
// After a start, a cut or a missed segment, the snapshot has to catch up (replica_catch_up.cc). It begins at the latest
// one that this node's files, another node or the bucket has, and reads the batches after it. Only the leader may begin
// with an empty one, which can forget producers; the other nodes then get the leader's.
//
// Failure: a catch-up or a save that fails is repeated. Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/retry_delay.h"
#include "producers/job_queue.h"
#include "producers/snapshot_files.h"

namespace walrus::producers {

/// The background work of a shard. Saves have a queue of their own, since a rebuild can take long.
struct Jobs {
  JobQueue catch_ups;
  JobQueue saves;
};

class ReplicaProducers : public std::enable_shared_from_this<ReplicaProducers> {
 public:
  using SnapshotPtr = std::shared_ptr<ProducerSnapshot>;

  ReplicaProducers(const Context& context, Jobs& jobs, PartitionId partition)
      : context_(context), jobs_(jobs), partition_(partition) {}

  void on_append(const LogPosition& at, const storage::BatchHeader& header, std::string_view batch);
  /// The partition's segments have changed.
  void on_view();
  /// False while a restart would still need the file of this dropped segment; then a save is in flight.
  bool may_delete(SegmentId segment);
  /// To be called periodically. False if this node has no more use for the object.
  bool maintain();
  /// Begins a last save, if one is worth it, and ends all other work.
  void stop();

  /// Null while there is none. It may lag.
  const SnapshotPtr& snapshot() const { return snapshot_; }
  /// For another node. kNotFound; kUnavailable if this node is working on it.
  Result<SnapshotPtr> snapshot_reaching(Offset min_end);
  /// Catches up if necessary, also on a node that is no replica of the open segment.
  io::Flow<Result<std::string>> encode_reaching(Offset min_end);

  /// Tells the partition's leader on this node that a catch-up has succeeded, for as long as it keeps the pointer.
  using LeaderLink = std::shared_ptr<std::function<void()>>;
  void set_leader(const LeaderLink& leader);
  bool has_leader() const { return !leader_.expired(); }
  /// Catches up without waiting for a turn. That may end before the call returns.
  void catch_up_now();
  /// A catch-up for the leader has failed, and none has succeeded since.
  bool is_failing() const { return is_failing_; }
  /// The last catch-up has failed on damaged data, and not on a node or bucket that it could not reach.
  bool has_met_damage() const { return has_met_damage_; }

 private:
  /// Notes the batch if it is the next one.
  bool note(const LogPosition& at, const storage::BatchHeader& header, std::string_view batch);
  /// Fits the snapshot to the current view, and reads the files if necessary. Null if the partition was deleted.
  metadata::PartitionPtr refresh(std::optional<Offset> append_at = {});
  bool is_replica(const metadata::PartitionInfo& partition) const {
    return partition.last().has_replica(context_.self);
  }
  /// The snapshot lies in a segment that other nodes, and this one after a restart, can find.
  bool is_usable(const metadata::PartitionInfo& partition) const;
  bool is_caught_up(const metadata::PartitionInfo& partition) const;
  bool are_saved_ages_stale() const;
  bool is_save_due() const;
  void save_soon();
  static io::Flow<> save_job(std::shared_ptr<ReplicaProducers> self);
  io::Flow<Status> save();

  // replica_catch_up.cc
  void catch_up_soon();
  static io::Flow<> catch_up_job(std::shared_ptr<ReplicaProducers> self);
  io::Flow<> await_catch_up();
  io::Flow<> run_catch_up();
  io::Flow<Status> catch_up();
  io::Flow<> leave_dropped_segments(metadata::PartitionPtr partition);
  io::Flow<Status> find_better_snapshot(metadata::PartitionPtr partition);
  Status skip_damage(const metadata::PartitionInfo& partition, const Error& error);
  bool awaits_peer() const;
  Status may_forget(const metadata::PartitionInfo& partition) const;
  void adopt(ProducerSnapshot snapshot);

  const Context& context_;
  Jobs& jobs_;
  const PartitionId partition_;
  SnapshotPtr snapshot_;
  std::weak_ptr<std::function<void()>> leader_;
  bool stopped_ = false;

  // Saves.
  std::uint64_t unsaved_bytes_ = 0;
  std::uint64_t save_at_bytes_ = kSaveLagBytes;
  SnapshotFiles files_;
  LogPosition save_goal_;                               // both files are to reach it
  LogPosition maintained_end_;                          // where the snapshot was at the last maintain()
  std::optional<io::TimePoint> holding_since_;          // may_delete() has said no since then
  io::TimePoint saved_at_ = context_.loop.turn_time();  // or read
  std::size_t most_producers_ = 0;                      // Kafka producers since then, which a restart would bring back
  bool has_read_files_ = false;
  bool is_saving_ = false;
  bool save_failed_ = false;

  // Catch-ups.
  bool is_queued_ = false;
  bool is_failing_ = false;
  bool has_met_damage_ = false;
  bool is_catching_up_ = false;
  std::optional<io::TimePoint> awaits_peer_since_;  // as the leader, for PeerSnapshot::may_come_later
  Offset wanted_end_;                               // of encode_reaching()
  RetryDelay retry_delay_{std::chrono::milliseconds(20), std::chrono::seconds(5)};
  io::Timer retry_;
  io::Signal catch_up_ended_;
  io::RunningFlow catch_up_;
};

}  // namespace walrus::producers
