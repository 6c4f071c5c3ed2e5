#include "record_json/record.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "security/base64.h"

namespace walrus::record_json {
namespace {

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

/// A list of objects with a name and a value, or one object with a member for each header.
Result<std::vector<Record::Header>> parse_headers(Json given) {
  if (!given.is_null() && !given.is_structured()) return invalid_record("headers is a list or an object");
  std::vector<Record::Header> headers;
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

}  // namespace

Status check_nothing_left(const Json& object, std::string_view known) {
  if (object.empty()) return {};
  return invalid_record(
      fmt::format("'{}' is none of {}", object.begin().key().substr(0, limits::kMaxTopicNameBytes), known));
}

Result<Record> take_record(Json& object) {
  Record record;
  WALRUS_ASSIGN(record.key, take_bytes(object, "key"));
  WALRUS_ASSIGN(record.value, take_bytes(object, "value"));
  WALRUS_ASSIGN(record.headers, parse_headers(std::move(object["headers"])));
  if (const Json& partition = object["partition"]; !partition.is_null()) {
    if (!partition.is_number_unsigned()) return invalid_record("partition is a number from 0");
    record.partition = partition.get<std::uint64_t>();
  }
  if (const Json& time = object["timestamp_ms"]; !time.is_null()) {
    if (!time.is_number_integer() || (time.is_number_unsigned() && time.get<std::uint64_t>() > INT64_MAX)) {
      return invalid_record("timestamp_ms is not a whole number of milliseconds since 1970");
    }
    record.timestamp_ms = time.get<std::int64_t>();
  }
  for (const char* name : {"headers", "partition", "timestamp_ms"}) object.erase(name);
  return record;
}

void set_bytes(Json& to, const std::string& name, std::optional<std::string_view> bytes) {
  if (!bytes) {
    to[name] = nullptr;
  } else if (is_utf8(*bytes)) {
    to[name] = *bytes;
  } else {
    to[name + "_base64"] = security::to_base64(*bytes);
  }
}

void add_header(Json& record, std::string_view name, std::optional<std::string_view> value) {
  Json& header = record["headers"].emplace_back();
  set_bytes(header, "name", name);
  set_bytes(header, "value", value);
}

}  // namespace walrus::record_json
