#include "cli/import.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <atomic>
#include <cstring>
#include <map>
#include <unistd.h>

#include "base/limits.h"
#include "cli/console.h"
#include "cli/line_reader.h"
#include "cli/one_off.h"
#include "client/answer.h"
#include "security/base64.h"
#include "walrus/client/producer.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxExportedLineBytes = 7 * limits::kMaxRecordBytes;  // JSON may escape a byte as 6 bytes

std::unexpected<Error> wrong_line(std::string why) { return fail(ErrorCode::kInvalidArgument, std::move(why)); }

Result<std::optional<std::string>> bytes_field(const nlohmann::json& object, const std::string& name) {
  const bool encoded = object.contains(name + "_base64");
  const auto field = object.find(encoded ? name + "_base64" : name);
  if (field == object.end() || field->is_null()) return std::nullopt;
  if (!field->is_string()) return wrong_line(name + " is not a string");
  if (!encoded) return field->get<std::string>();
  if (auto bytes = security::from_base64(field->get<std::string>())) return bytes;
  return wrong_line(name + "_base64 is not base64");
}

class Importer {
 public:
  Importer(const client::Options& options, std::string topic)
      : topic_(std::move(topic)),
        connection_(options),
        producer_(client::ProducerOptions{.endpoints = options.endpoints,
                                          .connect_timeout = options.connect_timeout,
                                          .reply_timeout = options.reply_timeout,
                                          .max_frame_bytes = options.max_frame_bytes,
                                          .security = options.security}) {}

  ExitStatus run() {
    LineReader lines(STDIN_FILENO, kMaxExportedLineBytes);
    const client::Result<void> read = send_all(lines);
    const client::Result<void> written = producer_.flush();
    fmt::print(stderr, "{} records imported\n", stored_.load());
    if (null_headers_ > 0) fmt::print(stderr, "{} null values of headers were stored as empty ones\n", null_headers_);
    if (of_unknown_transactions_ > 0) {
      fmt::print(stderr, "{} records had \"transaction\":\"unknown\" and may have been aborted; all readers see them\n",
                 of_unknown_transactions_);
    }
    if (read && written) return ExitStatus::kOk;
    print_error(fmt::format("stopped at line {}", lines.line_number()));
    return report((written ? read : written).error(), RequestKind::kWrite, topic_);
  }

 private:
  client::Result<void> send_all(LineReader& lines) {
    while (!failed_) {
      if (const auto line = lines.next()) {
        if (line->find_first_not_of(" \t\r") == std::string_view::npos) continue;
        const auto record = parse_exported_line(*line);
        if (!record) return client::invalid_request(lines.has_cr_line_ends() ? kCrLineEnds : record.error().detail);
        if (auto sent = send(*record); !sent) return sent;
      } else if (!lines.wants_input()) {
        break;
      } else if (const int error = lines.fill(); error != 0) {
        return client::invalid_request(std::string("stdin: ") + std::strerror(error));
      }
    }
    if (lines.too_long()) return client::invalid_request("the line is longer than any record");
    if (!lines.text().error().empty()) return std::unexpected(unreadable(lines.text()));
    return {};
  }

  client::Result<void> send(const ImportedRecord& from) {
    const std::string& topic = topic_.empty() ? from.topic : topic_;
    if (topic.empty()) return client::invalid_request("the line has no topic: name one with --topic");
    if (auto there = ensure_partition(topic, from.partition); !there) return there;
    client::ProducerRecord record{.value = from.value ? *from.value : std::string_view(),
                                  .key = from.key,
                                  .null_value = !from.value,
                                  .timestamp_ms = from.timestamp_ms};
    for (const auto& [name, value] : from.headers) {
      record.headers.emplace_back(name, value ? *value : std::string_view());
      null_headers_ += value ? 0 : 1;
    }
    of_unknown_transactions_ += from.of_unknown_transaction ? 1 : 0;
    producer_.send(from.partition == 0 ? topic : fmt::format("{}#{}", topic, from.partition), record,
                   [this](const client::Result<std::uint64_t>& offset) {
                     if (offset) {
                       ++stored_;
                     } else {
                       failed_ = true;
                     }
                   });
    return {};
  }

  /// Only a topic that this run has created gets more partitions: in any other topic, keys would move to other
  /// partitions.
  client::Result<void> ensure_partition(const std::string& name, std::uint32_t partition) {
    Target& topic = targets_[name];
    if (topic.partitions == 0) {
      if (auto valid = client::check_topic(name); !valid) return valid;
      const auto described = ask(connection_, "DESCRIBE " + name);
      topic.created = !described && described.error().text.starts_with(error_text(ErrorCode::kTopicNotFound));
      if (auto registered = connection_.register_topic(name); !registered) return registered;
      const auto count = count_partitions(connection_, name);
      if (!count) return std::unexpected(count.error());
      topic.partitions = *count;
    }
    if (partition < topic.partitions) return {};
    if (!topic.created) {
      return client::invalid_request(fmt::format("{} has no partition {}: add it with topic alter", name, partition));
    }
    topic.partitions = partition + 1;
    const auto altered = ask(connection_, fmt::format("ALTER {} partitions={}", name, topic.partitions));
    return altered ? client::Result<void>() : std::unexpected(altered.error());
  }

  struct Target {
    std::uint32_t partitions = 0;
    bool created = false;
  };

  const std::string topic_;
  std::map<std::string, Target> targets_;
  std::uint64_t null_headers_ = 0;
  std::uint64_t of_unknown_transactions_ = 0;
  std::atomic<std::uint64_t> stored_ = 0;
  std::atomic<bool> failed_ = false;
  client::Connection connection_;
  client::Producer producer_;
};

const char* why_no_record(std::string_view line, const nlohmann::json& json) {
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
  auto json = nlohmann::json::parse(line, nullptr, false);
  if (!json.contains("value") && !json.contains("value_base64")) {
    return wrong_line(fmt::format("the line is not a JSON object with a value: {}", why_no_record(line, json)));
  }
  WALRUS_ASSIGN(const auto topic, bytes_field(json, "topic"));
  ImportedRecord record{.topic = topic.value_or("")};
  WALRUS_ASSIGN(record.key, bytes_field(json, "key"));
  WALRUS_ASSIGN(record.value, bytes_field(json, "value"));
  if (const auto& partition = json["partition"]; !partition.is_null()) {
    if (!partition.is_number_unsigned() || partition.get<std::uint64_t>() >= limits::kMaxPartitions) {
      return wrong_line(fmt::format("partition is not a number below {}", limits::kMaxPartitions));
    }
    record.partition = partition.get<std::uint32_t>();
  }
  if (const auto& time = json["timestamp_ms"]; !time.is_null()) {
    if (!time.is_number_integer()) return wrong_line("timestamp_ms is not a whole number");
    record.timestamp_ms = time.get<std::int64_t>();
  }
  record.of_unknown_transaction = json["transaction"] == "unknown";
  for (const auto& header : json["headers"]) {
    WALRUS_ASSIGN(auto name, bytes_field(header, "name"));
    WALRUS_ASSIGN(auto value, bytes_field(header, "value"));
    if (!name) return wrong_line("headers is not a list of objects with name and value");
    record.headers.emplace_back(*std::move(name), std::move(value));
  }
  return record;
}

ExitStatus run_import(client::Options options, const std::string& topic) {
  options.max_frame_bytes = limits::kMaxSkippedFrameBytes;
  return Importer(options, topic).run();
}

}  // namespace walrus::cli
