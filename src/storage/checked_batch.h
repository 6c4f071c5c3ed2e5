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
  std::int64_t earliest_ms = std::numeric_limits<std::int64_t>::min();  ///< nor an earlier one, except -1 (none)
  std::size_t max_compressed_record_bytes =
      limits::kMaxRecordBytes;                      ///< of a record of a compressed batch, decompressed
  std::optional<std::int64_t> append_time_ms = {};  ///< replaces the producer's timestamps (LogAppendTime)
  bool from_log = false;  ///< of another cluster: it has offsets and perhaps that log's time, and may lack records
};

/// The records for which a batch was refused, though it is well-formed. Its other records can be sent again.
struct InvalidRecords {
  struct Record {
    std::uint32_t index = 0;  ///< in the batch
    std::string reason = {};  ///< of the first few only
  };
  std::size_t max_count = 0;  ///< later ones are not listed
  std::vector<Record> listed = {};
};

class CheckedBatch {
 public:
  /// `bytes` must be one batch as a producer sends it, with the base offset 0. kCorrupt for a wrong CRC or shape.
  /// kTooLarge for too many records or bytes, also once decompressed. kInvalidArgument for what a client must not
  /// write: a control batch, a record without a key where one is needed, headers that text clients could not read,
  /// framing that some consumers cannot. kInvalidTimestamp for one out of bounds. kUnsupported for an unknown codec.
  static Result<CheckedBatch> check(std::string_view bytes, const BatchRules& rules);
  /// The same, and subtracts the bytes processed (as received, plus decompressed) from `budget`. When that runs out, it
  /// is 0 afterwards and the error is kOverloaded. If the error is about single records, `invalid` lists them.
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
