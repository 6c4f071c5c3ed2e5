#include "cli/record_lines.h"

#include <fmt/core.h>

#include <algorithm>
#include <ctime>
#include <unistd.h>
#include <utility>

#include "base/partition_name.h"
#include "base/text_encoding.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "record_json/record.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxReportedCauses = 10;
constexpr std::size_t kMaxShownKeyBytes = 200;
constexpr std::size_t kMaxShownValueBytes = 2'000;
constexpr std::size_t kMaxShownBinaryBytes = 64;

bool headers_fit_an_object(const client::Record& record) {
  std::set<std::string_view> names;
  return record.null_headers.empty() && std::ranges::all_of(record.headers, [&names](const auto& header) {
           return is_utf8(header.first) && is_utf8(header.second) && names.insert(header.first).second;
         });
}

/// The same JSON, with the control characters that its strings may contain, U+007F to U+009F, as escapes.
std::string printable_json(std::string_view json) {
  std::string shown;
  for (const char c : json) {
    const auto byte = static_cast<unsigned char>(c);
    const bool ends_control = byte >= 0x80 && byte < 0xa0 && shown.ends_with('\xc2');
    if (ends_control) shown.pop_back();
    shown += ends_control || byte == 0x7f ? fmt::format("\\u{:04x}", byte) : std::string(1, c);
  }
  return printable(shown);
}

std::string cut_for_terminal(std::string_view bytes, std::size_t max_text_bytes) {
  const bool is_text = is_utf8(bytes) && !bytes.contains('\0');
  std::size_t end = is_text ? max_text_bytes : kMaxShownBinaryBytes;
  if (bytes.size() <= end) return std::string(bytes);
  while (is_text && (static_cast<unsigned char>(bytes[end]) & 0xc0U) == 0x80U) --end;
  return fmt::format("{}... (cut short: --format json shows all {} bytes)", bytes.substr(0, end),
                     with_commas(bytes.size()));
}

/// In the local zone, with its offset.
std::string time_of_match(std::int64_t timestamp_ms) {
  const std::time_t seconds = timestamp_ms / 1'000;
  std::tm local{};
  if (timestamp_ms <= 0 || ::localtime_r(&seconds, &local) == nullptr) return "no time";
  std::string text(64, '\0');
  text.resize(std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S%z", &local));
  return text;
}

}  // namespace

RecordLines::RecordLines(client::Connection& connection, const std::string& name, const LineOptions& options)
    : connection_(connection), options_(options), is_terminal_(::isatty(STDOUT_FILENO) == 1), topic_(name) {
  if (const auto split = name.ends_with("#0") ? PartitionName{std::string_view(name).substr(0, name.size() - 2)}
                                              : split_partition_name(name)) {
    topic_ = split->topic;
    only_partition_ = split->index;
  }
  const bool is_shown = options.format == LineOptions::Format::kText && is_terminal_;
  if (!options.decodes && !is_shown) return;
  values_.emplace(connection, topic_, options.registry);
  keys_.emplace(connection, topic_, options.registry);
}

DecodedRecord RecordLines::decode(const client::Record& record) {
  if (!values_ || !keys_) return {};
  auto value = values_->decode(record.value);
  if (!value) {
    has_failed_ = options_.decodes;
    if (reported_.size() < kMaxReportedCauses && reported_.insert(value.error().detail).second) {
      print_error(printable(fmt::format("offset {} is not decoded: {}", record.offset, value.error().detail)));
    }
  }
  // Many keys are numbers, which only seem to begin with a schema id.
  return {.key = keys_->decode(record.key.value_or("")).value_or(std::nullopt),
          .value = std::move(value).value_or(std::nullopt)};
}

std::string RecordLines::json_of(const client::Record& record, const DecodedRecord& decoded, std::uint32_t partition,
                                 std::uint32_t count) {
  const bool is_former = options_.format == LineOptions::Format::kFormerJson;
  OrderedJson json;
  if (!is_former) {
    if (only_partition_ && !partition_count_) partition_count_ = count_partitions(connection_, topic_).value_or(0);
    json = {{"topic", topic_},
            {"partition", only_partition_.value_or(partition)},
            {"partition_count", partition_count_.value_or(count)}};
  }
  json["offset"] = record.offset;
  json["timestamp_ms"] = record.timestamp_ms;
  if (is_former && count > 1) {
    json["partition"] = partition;
    json["partition_count"] = count;
  }
  if (record.key) record_json::set_bytes(json, "key", record.key);
  const bool as_object = is_former && headers_fit_an_object(record);
  for (std::size_t i = 0; i < record.headers.size(); ++i) {
    const auto& [name, value] = record.headers[i];
    if (as_object) json["headers"][std::string(name)] = value;
    if (!as_object) {
      record_json::add_header(json, name,
                              std::ranges::binary_search(record.null_headers, i) ? std::nullopt : std::optional(value));
    }
  }
  record_json::set_bytes(json, "value", record.null_value ? std::nullopt : std::optional(record.value));
  std::string line = json_line(json);
  if (decoded.key) line.insert(line.size() - 1, ",\"key_decoded\":" + *decoded.key);
  if (decoded.value) line.insert(line.size() - 1, ",\"value_decoded\":" + *decoded.value);
  return line;
}

std::optional<std::string_view> RecordLines::line_of(const client::Record& record, std::uint32_t partition,
                                                     std::uint32_t count) {
  const DecodedRecord decoded = decode(record);
  if (!options_.filter.accepts_all() && !options_.filter.accepts(record, decoded)) return std::nullopt;
  if (options_.format != LineOptions::Format::kText) {
    line_ = json_of(record, decoded, partition, count);
    return is_terminal_ ? line_ = printable_json(line_) : line_;
  }
  const std::string_view value = decoded.value                         ? *decoded.value
                                 : options_.nulls && record.null_value ? "NULL"
                                                                       : record.value;
  if (is_terminal_ && !options_.filter.accepts_all() && options_.key_separator.empty()) {
    const std::string key =
        record.key ? "key " + cut_for_terminal(decoded.key.value_or(std::string(*record.key)), kMaxShownKeyBytes)
                   : "no key";
    return line_ =
               printable_lines(fmt::format("partition {}, offset {}, {}, {}: {}", only_partition_.value_or(partition),
                                           record.offset, time_of_match(static_cast<std::int64_t>(record.timestamp_ms)),
                                           key, cut_for_terminal(value, kMaxShownValueBytes)));
  }
  const bool has_key = !options_.key_separator.empty() && record.key;
  if (!has_key && !decoded.value && !is_terminal_) return value;
  line_ = has_key ? decoded.key.value_or(std::string(*record.key)) + options_.key_separator : "";
  line_ += value;
  return is_terminal_ ? line_ = printable_lines(line_) : line_;
}

}  // namespace walrus::cli
