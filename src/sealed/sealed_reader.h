// Reads a partition's sealed segments: from this node's store, from another holder, or from the bucket. Reads and
// searches try the same sources in turn (segment_sources.h). The open segment is read through its SegmentLeader.
//
// Failure: kUnavailable when no holder responds, kCorrupt, kOffsetOutOfRange. Loop thread only.
#pragma once

#include <functional>
#include <memory>

#include "base/ids.h"
#include "base/memory_pools.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "sealed/abort_index.h"
#include "sealed/cold_source.h"
#include "storage/plain_batch.h"
#include "storage/shard_store.h"

namespace walrus::sealed {

class SealedReader {
 public:
  SealedReader(storage::ShardStore& store, metadata::MetadataClient& metadata, io::Transport& transport, NodeId self,
               std::size_t max_decompressed_bytes = kLargestMemory.decompressed)
      : store_(store), metadata_(metadata), transport_(transport), self_(self), decompressed_(max_decompressed_bytes) {}

  /// Called with each segment whose replica on this node turned out to be damaged when it was read.
  using OnDamage = std::function<void(storage::SegmentKey)>;
  void on_damage(OnDamage damaged) { damaged_ = std::move(damaged); }
  /// A replica here for which `differs` is true is not read: it is known to have other records than were sealed.
  void refuse_if(std::function<bool(storage::SegmentKey)> differs) { differs_ = std::move(differs); }
  /// Null: this node has no bucket.
  void set_cold_source(ColdSource* cold) { cold_ = cold; }
  ColdSource* cold_source() const { return cold_; }
  /// The segment's first source is the bucket: it is evicted, or all its holders are down.
  bool is_cold(const metadata::SegmentInfo& segment) const;

  /// Batches of a sealed segment with records from `from` on, up to about `max_bytes` but at least one. `done` may run
  /// before the call returns. REQUIRES: `from` is in [base, end).
  void read_sealed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment, Offset from,
                   std::size_t max_bytes, storage::BatchesDone done, io::DiskClass disk_class = io::DiskClass::kReads);

  /// As read_sealed(), from this node's store only; kNotFound if this node does not hold the segment.
  void read_local(PartitionId partition, const metadata::SegmentInfo& segment, Offset from, std::size_t max_bytes,
                  storage::BatchesDone done, storage::ReadPurpose purpose = {});

  /// As read_sealed(), but aborted batches are empty. REQUIRES: the segment is before View::transaction_floor().
  void read_committed(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment, Offset from,
                      std::size_t max_bytes, storage::BatchesDone done, io::DiskClass disk_class);
  /// Passes the batches on, with the aborted ones emptied. REQUIRES: as AbortIndex::find().
  void empty_aborted(PartitionId partition, Result<storage::Batches> batches, metadata::Version version,
                     storage::BatchesDone done);
  AbortIndex& aborts() { return aborts_; }

  /// This node's replica of the open segment, if it is loaded and intact; else null. Replicas are prefixes of each
  /// other, so it can be read up to any high watermark that the segment's leader has announced.
  storage::Segment* open_replica(const metadata::PartitionInfo& partition) const;

  /// The total size of this node's replicas of the partition's segments.
  std::uint64_t bytes_here(const metadata::PartitionInfo& partition);

  /// The first record of a sealed segment that is not older than `timestamp_ms`, or the segment's end.
  void find_time(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                 std::int64_t timestamp_ms, storage::OffsetDone done);
  /// As find_time(), from this node's store only; kNotFound if this node does not hold the segment.
  void find_time_local(PartitionId partition, const metadata::SegmentInfo& segment, std::int64_t timestamp_ms,
                       storage::OffsetDone done);

  /// As Segment::find_past_damage(), in this node's replica of a sealed segment. If no batch follows: the segment's
  /// end.
  void find_past_damage(PartitionId partition, const metadata::SegmentInfo& segment, Offset damaged,
                        std::move_only_function<void(Result<storage::OffsetPosition>)> done);

  /// The budget shared by everything on this shard that reads individual records.
  storage::DecompressionBudget& decompressed() { return decompressed_; }

 private:
  template <class Request>
  struct Attempt;
  /// The only source of an open segment is its leader, which must be another node.
  template <class Request>
  void ask_sources(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment, Request request,
                   typename Request::Done done);
  template <class Request>
  void ask_next(std::unique_ptr<Attempt<Request>> attempt);
  /// One batch of any segment. REQUIRES: the offset is not trimmed, and below the high watermark.
  void read_batch(const metadata::PartitionInfo& partition, Offset offset, storage::BatchesDone done);
  /// This node's replica of a sealed segment. It is complete, or it is too short but has the record at `from`.
  Result<storage::Segment*> open_local(PartitionId partition, const metadata::SegmentInfo& segment, Offset from);

  storage::ShardStore& store_;
  metadata::MetadataClient& metadata_;
  io::Transport& transport_;
  const NodeId self_;
  ColdSource* cold_ = nullptr;
  storage::DecompressionBudget decompressed_;
  AbortIndex aborts_{metadata_, std::bind_front(&SealedReader::read_batch, this)};
  OnDamage damaged_ = [](storage::SegmentKey) {};
  std::function<bool(storage::SegmentKey)> differs_ = [](storage::SegmentKey) { return false; };
};

}  // namespace walrus::sealed
