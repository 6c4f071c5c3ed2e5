// The binary form of one record, after the text of a request or a reply (docs/reference/text-protocol.md, "Records"):
//
//   [u32 size of the rest][u8 flags]
//   flags & 1: [u64 offset][i64 timestamp, milliseconds since 1970]
//   flags & 2: [u32 size][key]
//   flags & 4: [u16 count], then for each header [u16 size][name][u32 size][value]; the size 2^32 - 1: null
//   flags & 8: the value is null
//   the value: the remaining bytes; none of a null value
//
// Integers are little-endian. Requests and replies use the same form. Records from a node have a position (offset and
// timestamp), records from a client have none, or one with kNoOffset. Pure; any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"

namespace walrus::protocol {

struct RecordHeader {
  std::string_view name;
  std::string_view value;
  bool null_value = false;  ///< `value` is empty then
  friend bool operator==(const RecordHeader&, const RecordHeader&) = default;
};

/// Longer names, and more headers, do not fit the form.
inline constexpr std::size_t kMaxHeaderNameBytes = 65'535;
inline constexpr std::size_t kMaxHeaders = 65'535;

/// The offset in the position of a record to which a client gives its own timestamp.
inline constexpr Offset kNoOffset{UINT64_MAX};

/// The offset and timestamp of a stored record.
struct RecordPosition {
  Offset offset;
  std::int64_t timestamp_ms = 0;
  friend bool operator==(const RecordPosition&, const RecordPosition&) = default;
};

/// A record, as views into the frame that contains it.
struct Record {
  std::optional<RecordPosition> position = {};
  std::optional<std::string_view> key = {};
  std::vector<RecordHeader> headers = {};
  std::string_view value = {};
  bool null_value = false;  ///< `value` is empty then
  friend bool operator==(const Record&, const Record&) = default;
};

/// The encoded size of the record.
std::size_t record_bytes(const Record& record);

/// kTooLarge, and nothing is appended, when a part does not fit its length field: a header's name, the number of
/// headers, or 4 GiB in all.
Status append_record(std::string& to, const Record& record);

/// Consumes one record from the front of `from`. kInvalidArgument when it is truncated or malformed.
Result<Record> take_record(std::string_view& from);

}  // namespace walrus::protocol
