// A partition's producer table as of one position in its log, and the form in which that is stored and sent
// (docs/internals/format/producers.md). One thread.
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/metadata_client.h"
#include "producers/producer_table.h"
#include "storage/record_batch.h"

namespace walrus::producers {

/// A boundary between batches. The offset alone would not do: after a failover the next segment reuses the offsets of
/// batches that were cut.
struct LogPosition {
  SegmentId segment = {};
  Offset base = {};  ///< of the segment
  Offset offset = {};

  static LogPosition start_of(const metadata::SegmentInfo& info) { return {info.id, info.base, info.base}; }
  bool in_cleaned_segment() const { return segment >= metadata::kFirstCleanedId; }
  friend auto operator<=>(const LogPosition&, const LogPosition&) = default;
};

/// The default value is the snapshot of a new partition.
struct ProducerSnapshot {
  LogPosition end = {};
  ProducerTable table = ProducerTable();
  /// The time of the last batch if that is LogAppendTime, else 0. It may be that of a batch which was cut.
  std::int64_t last_append_ms = 0;

  /// As note(), for a batch without a producer.
  void pass(const storage::BatchHeader& header) {
    end.offset = header.end_offset();
    last_append_ms = header.log_append_time() ? header.max_timestamp_ms : 0;
  }
  /// REQUIRES: the batch is the one at `end`.
  void note(const storage::BatchHeader& header, std::string_view batch, metadata::MetadataClient& metadata,
            io::TimePoint when);
  /// Moves `end` from the end of a sealed segment to the start of the next. False if the snapshot has batches that are
  /// not in the partition. That stays undecided while `end` is in a segment that the partition has dropped, or does not
  /// have yet.
  bool follow(const metadata::PartitionInfo& partition);
  /// After follow() has failed: undoes the batches that were cut from the end of its segment. False if that is not why
  /// it has failed. A producer whose last five batches were all cut is forgotten.
  bool undo_cut(const metadata::PartitionInfo& partition);
  /// Forgets the ranges of transactions that the view shows as finished. REQUIRES: the view is newer than the batches
  /// before `seen_end`.
  void forget_finished(const metadata::View& view, const metadata::PartitionInfo& partition, Offset seen_end);

  void write(peer::ProducersReply& to, PartitionId partition, io::TimePoint now) const;
  static Result<ProducerSnapshot> read(const peer::ProducersReply& from, io::TimePoint now);

  std::string encode(PartitionId partition, io::TimePoint now) const;
  /// Safe with any bytes. kCorrupt unless encode() has made them for this partition.
  static Result<ProducerSnapshot> decode(std::string_view bytes, PartitionId partition, io::TimePoint now);
};

}  // namespace walrus::producers
