// Turns what a source has sent for one partition into the batches to append here
// (docs/internals/format/record_batch.md).
//
// The batches cover every offset from `next` on. A committed record keeps its offset, time, key, headers and codec.
// Nothing of producers and transactions remains: aborted batches and markers become gaps. Messages of old formats
// become batches.
//
// Safe with any bytes. Failure: it stops before a batch that it cannot store, and error() says why. Pure; one thread.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_protocol/fetch.h"
#include "storage/record_batch.h"

namespace walrus::mirror {

struct ConvertedBatch {
  std::string bytes;
  Offset base;
  Offset end;
  std::int32_t source_epoch = -1;
  bool is_skipped = false;  ///< a gap in place of records that were given up
};

/// Empty batches that cover the offsets from `first` up to `end`. REQUIRES: at most limits::kMaxSourceGap offsets.
std::vector<ConvertedBatch> gap_batches(Offset first, Offset end, std::int32_t source_epoch, bool is_skipped = false);

/// Whether offsets at the end of the source's partition may have no batch. Kafka's cleaner may remove the last batches
/// of a log (KAFKA-17076). Walrus covers every offset with a batch.
bool may_have_cleaned_tail(std::string_view source_cluster, bool is_compacted);

class BatchConverter {
 public:
  /// The most leader epochs that one converter handles; the rest of the response is fetched again.
  static constexpr std::size_t kMaxEpochs = 8;

  /// `fetched` is the response to a read_committed Fetch from `next`, and outlives the converter.
  /// `may_skip`: a batch that is too large for this cluster becomes a gap. So does a damaged one, if it is the first.
  BatchConverter(const kafka::FetchResponse::Partition& fetched, Offset next, bool may_skip = false);

  /// Converts one batch. Returns the bytes that it has looked at; 0 at the end.
  std::uint64_t step();

  /// The offsets before this one are converted.
  Offset end() const { return next_; }
  /// Extends the gap up to the last stable offset. Call it if compaction at the source has removed all those records.
  void cover_cleaned_tail();

  // After the last step.
  std::vector<ConvertedBatch> take_batches();
  const std::optional<std::string>& error() const { return error_; }
  /// The source no longer has some of the offsets.
  bool found_removed() const { return found_removed_; }
  /// The highest timestamp of the last batch with records; -1 if there is no such batch.
  std::int64_t latest_ms() const { return latest_ms_; }

 private:
  Status convert(std::string_view bytes, std::uint64_t& budget);
  /// Follows the list of aborted transactions, as a consumer does.
  Result<bool> is_for_readers(const storage::BatchHeader& header, std::string_view batch);
  Status skip(const storage::BatchHeader& header, const Error& refusal);
  Status skip_damaged(std::string_view batch, const Error& damage);
  Status add_records(std::string batch, storage::BatchHeader header);
  void cover_gap();

  std::string_view rest_;
  const std::int64_t last_stable_;
  const bool may_skip_;
  std::vector<kafka::FetchResponse::Aborted> aborted_;  // aborted transactions not yet reached, the latest first
  std::set<std::int64_t> aborting_;                     // producers whose current transaction is aborted
  const Offset first_;
  Offset covered_;                         // the end of batches_
  Offset next_;                            // the offsets from covered_ up to here are a gap without a batch yet
  std::optional<std::int64_t> marker_ms_;  // set if that gap has a marker or an aborted batch: its time
  std::int32_t epoch_ = -1;
  std::size_t epochs_ = 0;
  std::vector<ConvertedBatch> batches_;
  std::optional<std::string> error_;
  bool found_removed_ = false;
  std::int64_t latest_ms_ = -1;
};

}  // namespace walrus::mirror
