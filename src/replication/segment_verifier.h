// Verifies this node's replica of a sealed segment: the CRC of each batch, offsets without a gap, the hash of the whole
// content. Used by the scrubber, and for each new replica before it counts.
//
// Happy path: verify() reads the segment in pieces, at the pace of the rate limit. For a caller that is no flow,
// start() runs it and passes the result to `done`: once, never before start() returns, and never after stop().
//
// Failure: kCorrupt, with the offset, if a batch is damaged, records are missing or the hash differs. After any other
// error nothing is known about the content; for instance the disk could not be read.
//
// Loop thread only.
#pragma once

#include <utility>

#include "io/flow.h"
#include "io/rate_limit.h"
#include "storage/shard_store.h"

namespace walrus::replication {

/// A sealed segment as the metadata describes it. It never changes.
struct SealedSegment {
  storage::SegmentKey key;
  Offset base;
  Offset end;
  std::uint64_t hash = 0;  ///< 0: not known, since the leader's disk had failed before the seal; not compared
  bool only_copy = false;  ///< no other node holds it, so it is read even if its file has failed
};

class SegmentVerifier {
 public:
  /// `loop`, `store` and `limit` outlive the verifier, or stop() comes first.
  SegmentVerifier(io::Loop& loop, storage::ShardStore& store, io::RateLimit& limit, SealedSegment segment,
                  io::Done done = {});

  io::Flow<Status> verify();
  void start() { flow_.start(run(std::move(done_))); }
  void stop() { flow_.cancel(); }
  /// Verified so far.
  std::uint64_t bytes() const { return bytes_; }

 private:
  io::Flow<> run(io::Done done) { done(co_await verify()); }
  io::Flow<Status> check_next();

  io::Loop& loop_;
  storage::ShardStore& store_;
  io::RateLimit& limit_;
  const SealedSegment segment_;
  io::Done done_;
  Offset next_;
  std::uint64_t hash_ = 0;  // of the content before next_
  std::uint64_t bytes_ = 0;
  io::RunningFlow flow_;
};

}  // namespace walrus::replication
