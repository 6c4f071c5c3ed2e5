// A record batch from a client that was fully validated, so that later readers can rely on it: one batch with a correct
// CRC, as many records as it says, all of them readable, also when they are compressed.
//
// Its max timestamp is recomputed, not trusted. Compressed records are decompressed through a small window, and nothing
// is kept of them. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/limits.h"
#include "base/result.h"
#include "storage/record_batch.h"

namespace walrus::storage {

struct BatchRules {
  std::size_t max_record_bytes = limits::kMaxRecordBytes;             ///< key, value and headers of one record together
  bool needs_keys = false;                                            ///< the topic is compacted
  std::int64_t latest_ms = std::numeric_limits<std::int64_t>::max();  ///< no record may have a later timestamp
  /// No record may have an earlier timestamp, except -1 (none).
  std::int64_t earliest_ms = std::numeric_limits<std::int64_t>::min();
  std::size_t max_compressed_record_bytes =
      limits::kMaxRecordBytes;                      ///< limit for a record of a compressed batch, once decompressed
  std::optional<std::int64_t> append_time_ms = {};  ///< replaces the producer's timestamps (LogAppendTime)
  /// The batch is from another cluster's log: it has offsets, perhaps that log's append time, and may lack records.
  bool from_log = false;
};

/// The records for which a batch was refused, though it is well-formed. Its other records can be sent again.
struct InvalidRecords {
  struct Record {
    std::uint32_t index = 0;  ///< in the batch
    std::string reason = {};  ///< set only for the first few invalid records
  };
  std::size_t max_count = 0;  ///< how many records are listed at most
  std::vector<Record> listed = {};
};

class CheckedBatch {
 public:
  /// `bytes` must be one batch as a producer sends it, with the base offset 0. kCorrupt for a wrong CRC or shape.
  /// kTooLarge for too many records or bytes, also once decompressed. kInvalidArgument for what a client must not
  /// write: a control batch, a record without a key where one is needed, headers that text clients could not read,
  /// framing that some consumers cannot read. kInvalidTimestamp for a timestamp out of bounds. kUnsupported for an
  /// unknown codec.
  static Result<CheckedBatch> check(std::string_view bytes, const BatchRules& rules);
  /// As check() above, and subtracts the bytes processed (as received, plus decompressed) from `budget`. If the budget
  /// runs out, it is 0 afterwards and the error is kOverloaded. If the error is about single records, `invalid` lists
  /// them.
  static Result<CheckedBatch> check(std::string_view bytes, const BatchRules& rules, std::uint64_t& budget,
                                    InvalidRecords* invalid = nullptr);

  void set_producer_id(ProducerId id) {
    header_.producer_id = static_cast<std::int64_t>(id.value());
    store_batch_header(bytes_, header_);
  }

  const BatchHeader& header() const { return header_; }
  const std::string& bytes() const { return bytes_; }
  std::string take_bytes() && { return std::move(bytes_); }

 private:
  CheckedBatch(std::string bytes, const BatchHeader& header) : bytes_(std::move(bytes)), header_(header) {}
  std::string bytes_;
  BatchHeader header_;
};

}  // namespace walrus::storage
