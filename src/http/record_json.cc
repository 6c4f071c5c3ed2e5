#include "http/record_json.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <limits>
#include <utility>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "http/parameters.h"
#include "protocol/record.h"
#include "security/base64.h"

namespace walrus::http {
namespace {

constexpr std::size_t kMaxPreviewedHeaders = 100;
constexpr std::size_t kMaxUtf8Bytes = 4;

std::unexpected<Error> invalid_record(std::string detail) {
  return fail(ErrorCode::kInvalidArgument, std::move(detail));
}

/// True when the bytes were cut. Text is cut between characters.
bool set_bytes(Json& to, const std::string& name, std::string_view bytes, std::size_t preview) {
  const std::string_view shown = bytes.substr(0, preview);
  const bool is_cut = shown.size() < bytes.size();
  // A zero byte is valid UTF-8, but marks binary data.
  for (std::size_t less = 0; less < (is_cut ? kMaxUtf8Bytes : 1) && less <= shown.size() && !shown.contains('\0');
       ++less) {
    if (!is_utf8(shown.substr(0, shown.size() - less))) continue;
    to[name] = shown.substr(0, shown.size() - less);
    return is_cut;
  }
  to[name + "_base64"] = security::to_base64(shown);
  return is_cut;
}

}  // namespace

Result<NewRecord> parse_record(std::string_view line, bool keeps_time, std::size_t partitions) {
  WALRUS_ASSIGN(Json json, parse_json_object(line));
  const bool has_value = json.contains("value") || json.contains("value_base64");
  if (json.contains("truncated")) return invalid_record("the record is only a preview; read it whole");
  if (!keeps_time) json.erase("timestamp_ms");
  WALRUS_ASSIGN(NewRecord record, walrus::record_json::take_record(json));
  const bool was_read = json.contains("topic") || json.contains("partition_count") || json.contains("offset");
  if (partitions > 0 && record.partition && was_read && json["partition_count"] != partitions) {
    *record.partition %= partitions;
    if (record.key) record.partition.reset();
  }
  // A read adds these members. They are dropped, so that a record that was read can be written back unchanged.
  for (const char* name :
       {"topic", "topic_id", "partition_count", "offset", "value_bytes", "attempt", "key_decoded", "value_decoded"}) {
    json.erase(name);
  }
  WALRUS_TRY(walrus::record_json::check_nothing_left(json, "key, value, headers, partition"));
  if (!has_value) return invalid_record("the record has no value; write null for none");
  return record;
}

NewRecord copy_of(const storage::RecordView& record) {
  NewRecord copy;
  if (record.key) copy.key = *record.key;
  if (!record.null_value) copy.value = record.value;
  for (const storage::RecordHeader& header : storage::headers_of(record)) {
    copy.headers.push_back({.name = std::string(header.key),
                            .value = header.null_value ? std::nullopt : std::optional<std::string>(header.value)});
  }
  return copy;
}

Status add_record(storage::BatchBuilder& batch, const NewRecord& record, std::int64_t now_ms) {
  if (record.headers.size() > limits::kMaxRecordHeaders) {
    return invalid_record(fmt::format("a record has at most {} headers", limits::kMaxRecordHeaders));
  }
  std::size_t bytes = (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0);
  std::vector<storage::RecordHeader> headers;
  for (const auto& [name, value] : record.headers) {
    // Kafka's clients fail on a header name that is longer or is not UTF-8.
    if (name.size() > protocol::kMaxHeaderNameBytes || !is_utf8(name)) {
      return invalid_record(
          fmt::format("the name of a header is at most {} bytes of UTF-8", protocol::kMaxHeaderNameBytes));
    }
    headers.push_back({.key = name, .value = value ? *value : std::string_view(), .null_value = !value});
    bytes += name.size() + headers.back().value.size();
  }
  if (bytes > limits::kMaxRecordBytes) {
    return fail(ErrorCode::kTooLarge, fmt::format("a record has at most {} bytes", limits::kMaxRecordBytes));
  }
  batch.add(record.key, record.value, headers, record.timestamp_ms.value_or(now_ms));
  return {};
}

Json record_json(std::uint32_t partition, const storage::RecordView& record, std::size_t preview) {
  Json json{{"partition", partition}, {"offset", record.offset.value()}, {"timestamp_ms", record.timestamp_ms}};
  bool is_cut = record.key && set_bytes(json, "key", *record.key, preview);
  const std::size_t max_headers =
      preview == std::numeric_limits<std::size_t>::max() ? limits::kMaxRecordHeaders : kMaxPreviewedHeaders;
  for (std::size_t count = 0; const storage::RecordHeader& header : storage::headers_of(record)) {
    if (count++ == max_headers) {
      is_cut = true;
      break;
    }
    Json& shown = json["headers"].emplace_back();
    is_cut |= set_bytes(shown, "name", header.key, std::max(preview, limits::kMaxTopicNameBytes));
    is_cut |= set_bytes(shown, "value", header.value, preview);
    if (header.null_value) shown["value"] = nullptr;
  }
  is_cut |= set_bytes(json, "value", record.value, preview);
  if (record.null_value) json["value"] = nullptr;
  json["value_bytes"] = record.value.size();
  if (is_cut) json["truncated"] = true;
  return json;
}

std::size_t size_of(const storage::RecordView& record) {
  return record.key.value_or("").size() + record.value.size() + record.raw_headers.size();
}

}  // namespace walrus::http
