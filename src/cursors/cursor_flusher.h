// Writes the positions of a shard's groups to Raft, many in one proposal and one proposal at a time: changes that come
// while one is in flight go with the next, so the disk's speed decides how many explicit commits share a proposal. A
// position that a read moved follows within limits::kCursorFlushInterval. Nothing runs while nothing changes.
//
// Failure: a proposal that failed, or whose outcome is unknown, is made again with the state of that moment; revisions
// keep an older one that arrives late from taking effect. Loop thread only.
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "cursors/group.h"
#include "metadata/metadata_client.h"

namespace walrus::cursors {

class CursorFlusher {
 public:
  CursorFlusher(io::Loop& loop, metadata::MetadataClient& metadata) : loop_(loop), metadata_(metadata) {}

  /// The group has a state that Raft does not know.
  void touch(const std::shared_ptr<Group>& group, Urgency urgency);
  /// `done` runs when Raft knows all groups that were touched before, or with the first error.
  void flush(io::Done done);

 private:
  struct Flush {
    std::uint64_t queue_end;  // the flush is done when dequeued_ has reached this count
    io::Done done;
  };
  using Batch = std::vector<std::shared_ptr<Group>>;

  void propose_soon();
  void propose();
  Batch take_batch(metadata::CommitCursors& commit);
  void on_applied(const Batch& batch, const Result<metadata::Applied>& applied);
  void finish_flushes(const Status& status);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  std::deque<std::shared_ptr<Group>> queue_;  // changed groups, by first change
  std::uint64_t dequeued_ = 0;                // number of groups that have left queue_
  std::vector<Flush> flushes_;
  io::Timer timer_;
  bool proposing_ = false;
  bool propose_posted_ = false;
};

}  // namespace walrus::cursors
