#include "cli/json_lines.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <utility>

namespace walrus::cli {
namespace {

constexpr int kMaxLineDepth = 500;

std::unexpected<Error> wrong_line(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

const char* why_no_record(std::string_view line, const record_json::Json& json) {
  if (json.is_object()) return "it has neither value nor value_base64";
  const auto first = line.find_first_not_of(" \t\r");
  line = first == line.npos ? "" : line.substr(first, line.find_last_not_of(" \t\r") + 1 - first);
  if (line.starts_with('[')) return "it begins an array, which jq -c '.[]' turns into lines";
  if (line.starts_with('#') || line.starts_with('/')) return "JSON has no comments";
  if (line.ends_with(',') || line.ends_with(",}")) return "it has a trailing comma";
  if (line.starts_with('{') && !line.ends_with('}')) {
    return "its object does not end on it; jq -c puts each on one line";
  }
  return json.is_discarded() ? "it is not valid JSON" : "it is a single value";
}

}  // namespace

Result<ImportedRecord> parse_exported_line(std::string_view line) {
  using record_json::Json;
  bool is_in_headers = false;
  std::size_t header_names = 0;  // of an object, which keeps only the last of a repeated name
  const auto is_kept = [&](int depth, Json::parse_event_t event, const Json& parsed) {
    if (event == Json::parse_event_t::key && depth == 1) is_in_headers = parsed == "headers";
    if (event == Json::parse_event_t::key && depth == 2 && is_in_headers) ++header_names;
    return depth < kMaxLineDepth;
  };
  Json json = Json::parse(line, is_kept, false);
  if (!json.contains("value") && !json.contains("value_base64")) {
    return wrong_line(fmt::format("the line is not a JSON object with a value: {}", why_no_record(line, json)));
  }
  if (json.contains("truncated")) return wrong_line("the record is only a preview; read it whole");
  ImportedRecord record;
  WALRUS_ASSIGN(static_cast<record_json::Record&>(record), record_json::take_record(json));
  if (header_names > record.headers.size()) {
    return wrong_line(R"(headers with the same name need a list: [{"name":"a","value":"1"},{"name":"a","value":"2"}])");
  }
  if (record.partition >= limits::kMaxPartitions) {
    return wrong_line(fmt::format("partition is not a number below {}", limits::kMaxPartitions));
  }
  if (!json["topic"].is_null() && !json["topic"].is_string()) return wrong_line("topic is not a string");
  if (json["topic"].is_string()) record.topic = json["topic"];
  if (json["partition_count"].is_number_unsigned()) record.partition_count = json["partition_count"];
  record.was_read = json.contains("offset");
  record.of_unknown_transaction = json["transaction"] == "unknown";
  for (const char* name : {"topic", "topic_id", "partition_count", "offset", "transaction", "value_bytes", "attempt",
                           "key_decoded", "value_decoded"}) {
    json.erase(name);
  }
  if (!json.empty()) record.unknown_member = json.begin().key();
  return record;
}

client::ProducerRecord producer_record_of(const record_json::Record& from) {
  client::ProducerRecord record{.value = from.value ? *from.value : std::string_view(),
                                .key = from.key,
                                .null_value = !from.value,
                                .timestamp_ms = from.timestamp_ms};
  for (const auto& [name, value] : from.headers) {
    if (!value) record.null_headers.push_back(record.headers.size());
    record.headers.emplace_back(name, value ? *value : std::string_view());
  }
  return record;
}

client::ProducerOptions producer_options_for(const client::Options& connection) {
  return {.endpoints = connection.endpoints,
          .connect_timeout = connection.connect_timeout,
          .reply_timeout = connection.reply_timeout,
          .max_frame_bytes = connection.max_frame_bytes,
          .security = connection.security};
}

}  // namespace walrus::cli
