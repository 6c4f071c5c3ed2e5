// Copies a sealed segment from its holders, or from the bucket, to this node. This node may have no records of it, or a
// replica that lacks the last ones.
//
// Happy path: records past the end are cut. The missing ones are fetched from the first source in chunks, as fast
// as the disks' schedulers allow, appended and made durable. Then they are read back, and the replica's hash is
// compared with the sealed one. Only after that `done` runs without an error. Records that were here before are left to
// the scrub, like those of any follower, unless CopyOptions::verifies_all is set.
//
// Failure: if a source does not respond or sends damaged batches, the next one is asked. Those that were only
// too slow get a second turn with more time, since a busy disk serves repair last. If this node's replica is
// damaged or has another hash, it is moved into the quarantine, and the copier starts again with the next source.
// Without sources left the error is kUnavailable, or kCorrupt if a complete replica had the wrong hash. kDiskFull and
// other errors of this node's disk end the attempt and delete the fetched records. A replica that could not be verified
// never counts as one.
//
// Loop thread only.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "io/flow.h"
#include "io/transport.h"
#include "replication/replica_table.h"
#include "replication/segment_verifier.h"

namespace walrus::replication {

struct CopyOptions {
  SealedSegment segment;
  Epoch next_epoch;             ///< of the next segment
  std::vector<NodeId> sources;  ///< holders, the best first
  std::uint64_t version = 0;    ///< of the metadata that names the sources
  bool of_compaction = false;   ///< the segment comes from compaction, and is about to replace larger ones
  bool replaces_own = false;    ///< the replica here is damaged; it stays unless the bucket has the whole segment
  bool verifies_all = true;     ///< records that were here before are read, too
  /// Reads about limits::kRepairChunkBytes of a segment that has no intact holder. Not set if the segment has an intact
  /// holder, or is not in the bucket.
  std::function<void(Offset from, storage::BatchesDone)> read_bucket = {};
  std::function<void(std::size_t bytes)> on_fetched = [](std::size_t) {};  ///< from other nodes or from the bucket
};

class SegmentCopier {
 public:
  struct Context {
    io::Loop& loop;
    io::Transport& transport;
    storage::ShardStore& store;
    ReplicaTable& replicas;
  };
  /// Everything in `context` outlives the copier, unless stop() is called first.
  SegmentCopier(Context context, CopyOptions options, io::Done done);

  void start() { flow_.start(run(std::move(done_))); }
  void stop() { flow_.cancel(); }
  /// The metadata version at the start.
  std::uint64_t version() const { return options_.version; }

 private:
  io::Flow<> run(io::Done done) { done(co_await copy()); }
  io::Flow<Status> copy();
  /// Afterwards this node's replica reaches the end, durably.
  io::Flow<Status> fill();
  /// `kept_end` is where this node's replica ended before the copy.
  io::Flow<Status> verify(Offset kept_end);
  /// Asks the current source for one chunk. Fails only if the copy cannot go on.
  io::Flow<Status> fetch(Offset from);
  io::Flow<Result<storage::Batches>> read_bucket(Offset from);
  io::Flow<> await_disk();
  io::DiskClass disk_class() const {
    return options_.of_compaction ? io::DiskClass::kCleaning : io::DiskClass::kRepair;
  }
  Status append(const storage::Batches& batches);
  void next_source(const Error& error, bool was_slow);
  Status delete_own(Status status);
  io::Flow<Status> quarantine_own();
  Result<storage::Segment*> own();

  Context context_;
  const CopyOptions options_;
  std::vector<NodeId> sources_ = options_.sources;  // and then, once more, those that were too slow
  io::Done done_;
  std::size_t source_ = 0;
  std::size_t damaged_sources_ = 0;  // how many sources before source_ were damaged
  bool left_over_ = false;           // this node had records before this attempt
  io::RunningFlow flow_;
};

}  // namespace walrus::replication
