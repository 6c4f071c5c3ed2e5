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

/// Removes the member `name` or `name`_base64 from `object`, and returns its bytes. Returns nothing if the member is
/// null or missing.
Result<std::optional<std::string>> take_bytes(Json& object, const std::string& name) {
  const std::string twin = name + "_base64";
  if (object.contains(name) && object.contains(twin)) {
    return invalid_record(fmt::format("{} and {} exclude each other", name, twin));
  }
  const std::string& given = object.contains(twin) ? twin : name;
  Json member = std::move(object[given]);
  object.erase(given);
  if (member.is_null()) return std::nullopt;
  if (!member.is_string()) {
    return invalid_record(fmt::format("{} is a string, not {}; put JSON into a string", given, member.type_name()));
  }
  if (given == name) return std::move(member.get_ref<std::string&>());
  if (auto bytes = security::from_base64(member.get_ref<std::string&>())) return bytes;
  return invalid_record(twin + " is not base64");
}

Status check_nothing_left(const Json& object, std::string_view known) {
  if (object.empty()) return {};
  return invalid_record(
      fmt::format("'{}' is none of {}", object.begin().key().substr(0, limits::kMaxTopicNameBytes), known));
}

/// A list of objects with a name and a value, or one object with a member for each header.
Result<std::vector<NewRecord::Header>> parse_headers(Json given) {
  if (!given.is_null() && !given.is_structured()) return invalid_record("headers is a list or an object");
  std::vector<NewRecord::Header> headers;
  for (const auto& [key, item] : given.items()) {
    Json header = given.is_object() ? Json{{"name", key}, {"value", std::move(item)}} : std::move(item);
    if (!header.is_object()) return invalid_record("a header is an object with a name and a value");
    WALRUS_ASSIGN(auto name, take_bytes(header, "name"));
    WALRUS_ASSIGN(auto value, take_bytes(header, "value"));
    WALRUS_TRY(check_nothing_left(header, "name, value"));
    if (!name) return invalid_record("a header has no name");
    headers.push_back({.name = *std::move(name), .value = std::move(value)});
  }
  return headers;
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

Result<NewRecord> parse_record(std::string_view line) {
  WALRUS_ASSIGN(Json json, parse_json_object(line));
  const bool has_value = json.contains("value") || json.contains("value_base64");
  if (json.contains("truncated")) return invalid_record("the record is only a preview; read it whole");
  NewRecord record;
  WALRUS_ASSIGN(record.key, take_bytes(json, "key"));
  WALRUS_ASSIGN(record.value, take_bytes(json, "value"));
  WALRUS_ASSIGN(record.headers, parse_headers(std::move(json["headers"])));
  if (const Json& partition = json["partition"]; !partition.is_null()) {
    if (!partition.is_number_unsigned()) return invalid_record("partition is a number from 0");
    record.partition = partition.get<std::uint64_t>();
  }
  // The members from "topic" on are those that a read adds. They are ignored, so that a record that was read can be
  // written back unchanged.
  for (const char* name :
       {"headers", "partition", "topic", "topic_id", "offset", "timestamp_ms", "value_bytes", "attempt"}) {
    json.erase(name);
  }
  WALRUS_TRY(check_nothing_left(json, "key, value, headers, partition"));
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
  batch.add(record.key, record.value, headers, now_ms);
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
