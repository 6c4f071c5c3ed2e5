// Stored records as JSON, perhaps cut for a preview, and the records that clients write. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "http/message.h"
#include "record_json/record.h"
#include "storage/record_batch.h"

namespace walrus::http {

/// A record that a client writes.
using NewRecord = walrus::record_json::Record;

/// One line of a body with several records. kInvalidArgument says what is wrong. With the number of the topic's
/// `partitions`, a record that was read from a topic with another number is placed as `walrus-cli produce` does.
Result<NewRecord> parse_record(std::string_view line, bool keeps_time = false, std::size_t partitions = 0);
NewRecord copy_of(const storage::RecordView& record);
/// kTooLarge or kInvalidArgument beyond the limits of a record.
Status add_record(storage::BatchBuilder& batch, const NewRecord& record, std::int64_t now_ms);

/// Key, value and the value of each header are cut to `preview` bytes.
Json record_json(std::uint32_t partition, const storage::RecordView& record, std::size_t preview);
std::size_t size_of(const storage::RecordView& record);

}  // namespace walrus::http
