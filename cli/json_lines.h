// The lines of JSON that produce and import read (docs/reference/record-format.md). Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/limits.h"
#include "base/result.h"
#include "record_json/record.h"
#include "walrus/client/connection.h"
#include "walrus/client/producer.h"

namespace walrus::cli {

inline constexpr std::size_t kMaxJsonLineBytes = 7 * limits::kMaxRecordBytes;  // JSON may escape a byte as 6 bytes

struct ImportedRecord : record_json::Record {
  std::string topic = {};               ///< may be empty
  std::uint64_t partition_count = 0;    ///< of that topic; 0: not known
  bool was_read = false;                ///< it has an offset, so a program has written the line
  bool of_unknown_transaction = false;  ///< the record's transaction may have been aborted
  std::string unknown_member = {};      ///< the first member that means nothing
};

/// Accepts arbitrary bytes. kInvalidArgument if the line is not a record.
Result<ImportedRecord> parse_exported_line(std::string_view line);
/// Its views point into `record`.
client::ProducerRecord producer_record_of(const record_json::Record& record);
client::ProducerOptions producer_options_for(const client::Options& connection);

}  // namespace walrus::cli
