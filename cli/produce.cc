#include "cli/produce.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <sys/stat.h>

#include <array>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <poll.h>
#include <string_view>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/standard_streams.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/json_lines.h"
#include "cli/line_reader.h"
#include "cli/one_off.h"
#include "cli/stop_signal.h"
#include "cli/tally.h"
#include "client/answer.h"
#include "walrus/client/partitions.h"
#include "walrus/client/producer.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxBufferedBytes = 4 * 1024 * 1024;
constexpr auto kRetryPause = std::chrono::milliseconds(200);
constexpr auto kMinReplyPoll = std::chrono::microseconds(250);
constexpr auto kMaxReplyPoll = std::chrono::milliseconds(20);

constexpr std::string_view kLooksLikeRecord =
    "looks like a record, but each whole line is stored as a value; --format json reads records";
constexpr std::string_view kEndsWithCr =
    "ends with \\r, which stays in the value, so that no value is empty or null; tr -d '\\r' removes it";
constexpr std::string_view kLacksKey =
    "is stored without a key in a compacted topic, so compaction never removes it; see --key-separator and --key";

bool is_parsed_stderr(const ProduceOptions& options) {
  return options.style == Progress::Style::kJson && ::isatty(STDERR_FILENO) != 1;
}

/// send() must never block, or an interrupt would go unnoticed. So the buffer has room for all records in flight and
/// one more.
client::ProducerOptions producer_options(const client::Options& connection, const ProduceOptions& options) {
  client::ProducerOptions producer = producer_options_for(with_extra_header_bytes(connection));
  producer.max_buffered_bytes = 2 * kMaxBufferedBytes + 2 * connection.max_frame_bytes;
  producer.delivery_timeout = options.outage_timeout;
  return producer;
}

/// Who may write no topic at all is refused before the node looks at the topic's name.
client::Error naming_topic(client::Error error, const std::string& topic) {
  constexpr std::string_view kAnyTopic = "has no right to write any topic";
  const std::size_t at = error.text.find(kAnyTopic);
  if (at != std::string::npos) error.text.replace(at, kAnyTopic.size(), "has no right to write topic " + topic);
  return error;
}

class LineProducer {
 public:
  LineProducer(const client::Options& connection, std::size_t max_line_bytes, const ProduceOptions& options,
               const std::string& description)
      : options_(options),
        partitions_(client::partitions_in(description)),
        is_compacted_(nlohmann::json::parse(description, nullptr, false).contains("compaction")),
        partitioner_(options.topic, partitions_),
        max_line_bytes_(max_line_bytes),
        input_(STDIN_FILENO, max_line_bytes, options.binary),
        progress_(options.style),
        stop_timeout_(connection.reply_timeout),
        producer_(std::make_unique<client::Producer>(producer_options(connection, options))) {
    struct stat status{};
    if (::fstat(STDIN_FILENO, &status) == 0 && S_ISREG(status.st_mode)) {
      input_bytes_ = static_cast<std::uint64_t>(status.st_size);
    }
  }

  ExitStatus run() {
    for (;;) {
      send_lines();
      const Tally::Counts counts = tally_.counts();
      if (counts.failure || stop_.requested() || !input_.wants_input()) break;
      progress_.update(counts.acknowledged, counts.bytes, input_bytes_);
      wait_for_input();
    }
    await_replies(0);
    producer_.reset();  // fails what is left
    progress_.clear();
    return finish(tally_.counts());
  }

 private:
  /// Waits until at most `left` bytes are in flight, or the timeout after an interrupt expires.
  void await_replies(std::size_t left) {
    std::optional<std::chrono::steady_clock::time_point> deadline;
    for (std::chrono::microseconds pause = kMinReplyPoll; tally_.bytes_in_flight() > left;) {
      if (stop_.requested() && !deadline) deadline = std::chrono::steady_clock::now() + stop_timeout_;
      if (deadline && (left > 0 || std::chrono::steady_clock::now() > *deadline)) return;
      std::this_thread::sleep_for(pause);
      if (pause < kMaxReplyPoll) pause += pause / 8;
    }
  }

  void send_lines() {
    while (!stop_.requested()) {
      await_replies(kMaxBufferedBytes);
      const auto line = stop_.requested() ? std::nullopt : input_.next();
      if (!line || input_.has_cr_line_ends()) break;
      if (options_.json) {
        if (!send_json(*line)) return;
      } else if (line->empty() && !options_.nulls) {
        ++empty_lines_;
      } else {
        send_text(*line);
      }
    }
    if (input_.has_cr_line_ends()) {
      tally_.fail_reading({.kind = client::ErrorKind::kInvalidRequest,
                           .text = fmt::format("{}, or give --binary to store them as one record", kCrLineEnds)});
    } else if (input_.too_long()) {
      tally_.failed(input_.line_number(),
                    too_long(fmt::format("line {}", with_commas(input_.line_number())), max_line_bytes_));
    } else if (!input_.text().error().empty()) {
      tally_.fail_reading(unreadable(input_.text()));
    }
  }

  /// False if the line is no record.
  bool send_json(std::string_view line) {
    if (line.find_first_not_of(" \t\r") == line.npos) return true;
    Result<ImportedRecord> record = parse_exported_line(line);
    if (record && !record->unknown_member.empty()) {
      record =
          fail(ErrorCode::kInvalidArgument, fmt::format("'{}' is none of key, value, headers, partition, timestamp_ms",
                                                        printable(record->unknown_member)));
    }
    // Other producers may hash keys differently, so a partition stays if the topics have the same number.
    const bool keeps_partition = record && record->partition &&
                                 (record->partition_count == partitions_ ||
                                  (record->topic.empty() && record->partition_count == 0 && !record->was_read));
    if (keeps_partition && !options_.partition && record->partition >= partitions_) {
      record = fail(ErrorCode::kInvalidArgument, fmt::format("the topic has no partition {}", *record->partition));
    }
    if (!record) {
      tally_.failed(input_.line_number(),
                    {.kind = client::ErrorKind::kInvalidRequest,
                     .text = fmt::format("line {}: {}", input_.line_number(), record.error().detail)});
      return false;
    }
    if (options_.new_times) record->timestamp_ms.reset();
    const bool has_partition = keeps_partition || (record->partition && !record->key && !options_.key);
    send(producer_record_of(*record), line.size(),
         has_partition ? std::optional(static_cast<std::uint32_t>(*record->partition % partitions_)) : std::nullopt);
    return true;
  }

  /// Once for each cause. A script gets the warnings in the JSON summary, which must be all of stderr.
  void warn(std::string_view cause) {
    const auto [warning, is_new] = warnings_.try_emplace(cause);
    if (!is_new) return;
    warning->second = fmt::format("line {} {}", input_.line_number(), cause);
    if (is_parsed_stderr(options_)) return;
    progress_.clear();
    print_error(warning->second);
  }

  void warn_of_text(std::string_view line) {
    if (options_.binary) return;
    if (line.ends_with('\r') && (options_.nulls || !options_.key_separator.empty())) warn(kEndsWithCr);
    if (input_.line_number() > 1 || options_.has_format || !line.starts_with('{')) return;
    const auto record = parse_exported_line(line);
    if (record && record->unknown_member.empty() && (record->was_read || options_.style == Progress::Style::kJson)) {
      warn(kLooksLikeRecord);
    }
  }

  void send_text(std::string_view line) {
    warn_of_text(line);
    client::ProducerRecord record{.value = line};
    const auto end_of_key = options_.key_separator.empty() ? line.npos : line.find(options_.key_separator);
    if (end_of_key != line.npos) {
      record.key = line.substr(0, end_of_key);
      record.value = line.substr(end_of_key + options_.key_separator.size());
    }
    record.null_value = options_.nulls && record.value.empty();
    lines_without_key_ += !options_.key_separator.empty() && !record.key && !options_.key ? 1 : 0;
    send(std::move(record), line.size(), std::nullopt);
  }

  void send(client::ProducerRecord record, std::size_t bytes, std::optional<std::uint32_t> partition) {
    if (!record.key) record.key = options_.key;
    if (!record.key && is_compacted_) warn(kLacksKey);
    for (const std::string_view header : options_.headers) {
      record.headers.emplace_back(header.substr(0, header.find('=')), header.substr(header.find('=') + 1));
    }
    if (options_.partition) partition = options_.partition;
    const std::uint64_t number = input_.line_number();
    tally_.sent(bytes);
    producer_->send(
        partition ? client::partition_name(options_.topic, *partition) : partitioner_.next(record.key, bytes), record,
        [this, number, bytes](const auto& offset) {
          if (offset) {
            tally_.stored(bytes);
          } else {
            tally_.failed(number, {.kind = offset.error().kind,
                                   .text = fmt::format("{} (line {})", offset.error().text, number)});
          }
          tally_.answered(bytes);
        });
  }

  /// Waits for input, a failure or a signal.
  void wait_for_input() {
    std::array<pollfd, 3> waiting{pollfd{input_.descriptor(), POLLIN, 0}, pollfd{tally_.failed_descriptor(), POLLIN, 0},
                                  pollfd{stop_.descriptor(), POLLIN, 0}};
    if (::poll(waiting.data(), waiting.size(), -1) <= 0 || waiting[0].revents == 0) return;
    if (const int error = input_.fill(); error != 0) {
      tally_.fail_reading({.kind = client::ErrorKind::kInvalidRequest,
                           .text = "cannot read stdin: " + std::generic_category().message(error)});
    }
  }

  ExitStatus finish(Tally::Counts counts);
  void print_summary(const Tally::Counts& counts, bool complete) const;
  nlohmann::ordered_json summary_json(const Tally::Counts& counts) const;

  const ProduceOptions& options_;
  const std::uint32_t partitions_;
  const bool is_compacted_;
  client::Partitioner partitioner_;
  const std::size_t max_line_bytes_;
  LineReader input_;
  StopSignal stop_;
  Progress progress_;
  std::uint64_t input_bytes_ = 0;  // 0: not known
  std::uint64_t empty_lines_ = 0;
  std::uint64_t lines_without_key_ = 0;               // although there is a separator
  std::map<std::string_view, std::string> warnings_;  // by their cause
  const std::chrono::milliseconds stop_timeout_;
  Tally tally_;
  std::unique_ptr<client::Producer> producer_;  // declared last, so that its thread ends first
};

ExitStatus LineProducer::finish(Tally::Counts counts) {
  ExitStatus status = ExitStatus::kOk;
  if (counts.failure) {
    status = report(naming_topic(*counts.failure, options_.topic), RequestKind::kWrite, options_.topic);
    // kUnreachable means that nothing was executed, which is wrong once a record is acknowledged.
    if (status == ExitStatus::kUnreachable && counts.acknowledged > 0) status = ExitStatus::kRefused;
  } else if (stop_.requested()) {
    status = ExitStatus::kInterrupted;
    counts.first_unacknowledged = input_.line_number() + 1;
  }
  switch (progress_.style()) {
    case Progress::Style::kQuiet:
      break;
    case Progress::Style::kJson:
      print_stderr("{}\n", summary_json(counts).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
      break;
    case Progress::Style::kPlain:
      print_summary(counts, status == ExitStatus::kOk);
      break;
  }
  return status;
}

void LineProducer::print_summary(const Tally::Counts& counts, bool complete) const {
  print_stderr("{}\n", rate_text(counts.acknowledged, counts.bytes, progress_.seconds()));
  if (empty_lines_ > 0) {
    print_stderr("{} empty line{} skipped: a record needs at least one byte\n", with_commas(empty_lines_),
                 empty_lines_ == 1 ? " was" : "s were");
  }
  if (lines_without_key_ > 0) {
    print_stderr("lines without the key separator, and so without a key: {}\n", with_commas(lines_without_key_));
  }
  if (!input_.text().note().empty()) print_stderr("{}\n", input_.text().note());
  if (complete) return;
  print_stderr("acknowledged {}, refused {}, outcome unknown {}, read but not sent {}\n",
               with_commas(counts.acknowledged), with_commas(counts.refused), with_commas(counts.unknown),
               with_commas(counts.not_sent));
  if (counts.first_unacknowledged) {
    print_stderr("the first line without an acknowledgement is line {}\n", with_commas(*counts.first_unacknowledged));
  }
}

nlohmann::ordered_json LineProducer::summary_json(const Tally::Counts& counts) const {
  nlohmann::ordered_json json = rate_json(counts.acknowledged, counts.bytes, progress_.seconds());
  json["empty_lines_skipped"] = empty_lines_;
  json["refused"] = counts.refused;
  json["outcome_unknown"] = counts.unknown;
  json["not_sent"] = counts.not_sent;
  json["first_unacknowledged_line"] = nullptr;
  json["interrupted"] = stop_.requested();
  json["error"] = nullptr;
  if (counts.first_unacknowledged) json["first_unacknowledged_line"] = *counts.first_unacknowledged;
  if (counts.failure) json["error"] = counts.failure->text;
  for (const auto& [cause, warning] : warnings_) json["warnings"].push_back(warning);
  return json;
}

/// Who may not create a topic may still write to it. If not, the write's own refusal names the missing ACL.
bool may_exist_despite(client::Connection& connection, const client::Error& refusal, const std::string& topic) {
  if (!refusal.text.contains(" has no right to create topic ")) return false;
  const auto described = ask(connection, "DESCRIBE " + topic);
  return described || described.error().text.contains(" has no right to ");
}

}  // namespace

ExitStatus run_produce(client::Options connection, const ProduceOptions& options) {
  client::Connection admin(connection);
  if (options.register_topic) {
    const bool tells = options.style != Progress::Style::kQuiet && !is_parsed_stderr(options);
    const auto before =
        tells && client::check_topic(options.topic) ? ask(admin, "DESCRIBE " + options.topic) : std::string();
    const auto registered = admin.register_topic(options.topic);
    if (!registered && !may_exist_despite(admin, registered.error(), options.topic)) {
      return report(registered.error(), RequestKind::kOther, options.topic);
    }
    if (registered && !before && is_not_found(before.error())) {
      print_error(printable(
          fmt::format("created the topic {}, which did not exist; --no-create prevents that", options.topic)));
    }
  }
  auto description = description_of(admin, options.topic);
  const auto deadline = std::chrono::steady_clock::now() + connection.reply_timeout;
  while (!description && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kRetryPause);
    description = description_of(admin, options.topic);
  }
  if (!description) return report(description.error(), RequestKind::kWrite, options.topic);
  const std::uint32_t partitions = client::partitions_in(*description);
  if (options.partition >= partitions) {
    return report(ExitStatus::kRefused, fmt::format("{} has the partitions 0 to {}", options.topic, partitions - 1));
  }
  if (options.json) {
    connection.max_frame_bytes = limits::kMaxSkippedFrameBytes - kExtraHeaderBytes;
    return LineProducer(connection, kMaxJsonLineBytes, options, *description).run();
  }
  const std::string longest_name = client::partition_name(options.topic, partitions - 1);
  return LineProducer(connection, longest_record(longest_name, connection.max_frame_bytes), options, *description)
      .run();
}

}  // namespace walrus::cli
