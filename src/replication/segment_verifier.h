// Verifies this node's replica of a sealed segment: the CRC of each batch, offsets without a gap, the hash of the whole
// content. Used by the scrubber, and for each new replica before it counts.
//
// Happy path: verify() reads the segment in pieces, each in its turn at the disk's scheduler.
//
// Failure: kCorrupt, with the offset, if a batch is damaged, records are missing or the hash differs. After any other
// error nothing is known about the content; for instance the disk could not be read.
//
// Loop thread only.
#pragma once

#include "base/limits.h"
#include "io/flow.h"
#include "storage/segment/segment_index.h"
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

/// The detail of the error for a replica whose batches are all intact, but not those that were sealed.
inline constexpr const char* kOtherContent = "the file here has other records than were sealed";
/// Also true for a holder's refusal to read such a replica.
inline bool is_other_content(const Error& error) { return error.detail.ends_with(kOtherContent); }

class SegmentVerifier {
 public:
  /// `loop` and `store` outlive the verifier.
  SegmentVerifier(io::Loop& loop, storage::ShardStore& store, io::DiskClass disk_class, SealedSegment segment)
      : loop_(loop), store_(store), purpose_{.disk_class = disk_class}, segment_(segment), next_(segment.base) {}

  // After an error, another call continues where the failed one stopped.
  io::Flow<Status> verify();
  /// As verify(), for the batches from this offset on, without the hash.
  io::Flow<Status> verify_from(Offset from);
  /// Reads past all caches, and builds index().
  io::Flow<Status> verify_stored();
  /// As verify_stored(), for the batches from this offset on, without the hash and the index.
  io::Flow<Status> verify_stored_from(Offset from);

  /// The bytes verified so far.
  std::uint64_t bytes() const { return bytes_; }
  Offset verified_end() const { return next_; }
  const storage::SegmentIndex& index() const { return index_; }

 private:
  io::Flow<Status> check_next();

  io::Loop& loop_;
  storage::ShardStore& store_;
  storage::ReadPurpose purpose_;
  const SealedSegment segment_;
  bool partial_ = false;  // the first batch may begin before next_
  Offset next_;
  storage::SegmentIndex index_{segment_.key, segment_.base, limits::kIndexIntervalBytes};  // of the batches so far
  std::uint64_t bytes_ = 0;
};

}  // namespace walrus::replication
