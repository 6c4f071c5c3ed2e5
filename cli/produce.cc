#include "cli/produce.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>
#include <sys/eventfd.h>
#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <poll.h>
#include <string_view>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>

#include "base/standard_streams.h"
#include "cli/console.h"
#include "cli/line_reader.h"
#include "cli/one_off.h"
#include "cli/stop_signal.h"
#include "walrus/client/partitions.h"
#include "walrus/client/producer.h"

namespace walrus::cli {
namespace {

constexpr std::size_t kMaxBufferedBytes = 4 * 1024 * 1024;
constexpr auto kRetryPause = std::chrono::milliseconds(200);
constexpr auto kMinReplyPoll = std::chrono::microseconds(250);
constexpr auto kMaxReplyPoll = std::chrono::milliseconds(20);

/// Counts the outcomes of records. The producer's callbacks run on its own thread, hence the mutex.
class Tally {
 public:
  struct Counts {
    std::uint64_t acknowledged = 0;
    std::uint64_t bytes = 0;  // of acknowledged records
    std::uint64_t refused = 0;
    std::uint64_t unknown = 0;
    std::uint64_t not_sent = 0;
    std::optional<std::uint64_t> first_unacknowledged;  // a line number
    std::optional<client::Error> failure;               // the first failure
  };

  Tally() : failed_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}
  ~Tally() { ::close(failed_); }
  Tally(const Tally&) = delete;
  Tally& operator=(const Tally&) = delete;

  /// Readable once something has failed.
  int failed_descriptor() const { return failed_; }

  /// Bytes of the records in flight, plus one for each record.
  std::size_t bytes_in_flight() const { return in_flight_; }
  void sent(std::size_t bytes) { in_flight_ += bytes + 1; }
  /// Call it after stored() or failed().
  void answered(std::size_t bytes) { in_flight_ -= bytes + 1; }

  void stored(std::size_t bytes) {
    const std::scoped_lock lock(mutex_);
    ++counts_.acknowledged;
    counts_.bytes += bytes;
  }

  void failed(std::uint64_t line, client::Error error) {
    const std::scoped_lock lock(mutex_);
    ++count_of(error.kind);
    counts_.first_unacknowledged = std::min(line, counts_.first_unacknowledged.value_or(line));
    fail(std::move(error));
  }

  void fail_reading(client::Error error) {
    const std::scoped_lock lock(mutex_);
    fail(std::move(error));
  }

  Counts counts() const {
    const std::scoped_lock lock(mutex_);
    return counts_;
  }

 private:
  std::uint64_t& count_of(client::ErrorKind kind) {
    switch (kind) {
      case client::ErrorKind::kOutcomeUnknown:
        return counts_.unknown;
      case client::ErrorKind::kCannotConnect:
      case client::ErrorKind::kNotSent:
      case client::ErrorKind::kOverloaded:
      case client::ErrorKind::kClosed:
        return counts_.not_sent;
      default:
        return counts_.refused;
    }
  }

  void fail(client::Error error) {
    if (counts_.failure) return;
    counts_.failure = std::move(error);
    ::eventfd_write(failed_, 1);
  }

  const int failed_;
  std::atomic<std::size_t> in_flight_ = 0;
  mutable std::mutex mutex_;
  Counts counts_;
};

/// send() must never block, or an interrupt would go unnoticed. So the buffer has room for all records in flight and
/// one more.
client::ProducerOptions producer_options(const client::Options& connection, const ProduceOptions& options) {
  return {.endpoints = connection.endpoints,
          .max_buffered_bytes = 2 * kMaxBufferedBytes + 2 * connection.max_frame_bytes,
          .delivery_timeout = options.outage_timeout,
          .connect_timeout = connection.connect_timeout,
          .reply_timeout = connection.reply_timeout,
          .max_frame_bytes = with_extra_header_bytes(connection).max_frame_bytes,
          .security = connection.security};
}

class LineProducer {
 public:
  LineProducer(const client::Options& connection, std::size_t max_line_bytes, const ProduceOptions& options,
               std::uint32_t partitions)
      : options_(options),
        partitioner_(options.topic, partitions),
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
      if (line->empty() && !options_.nulls) {
        ++empty_lines_;
      } else {
        send(*line);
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

  void send(std::string_view line) {
    client::ProducerRecord record{.value = line};
    const auto end_of_key = options_.key_separator.empty() ? line.npos : line.find(options_.key_separator);
    if (end_of_key != line.npos) {
      record.key = line.substr(0, end_of_key);
      record.value = line.substr(end_of_key + options_.key_separator.size());
    }
    record.null_value = options_.nulls && record.value.empty();
    const std::uint64_t number = input_.line_number();
    tally_.sent(line.size());
    producer_->send(partitioner_.next(record.key, line.size()), record,
                    [this, number, bytes = line.size()](const auto& offset) {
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
  client::Partitioner partitioner_;
  const std::size_t max_line_bytes_;
  LineReader input_;
  StopSignal stop_;
  Progress progress_;
  std::uint64_t input_bytes_ = 0;  // 0: not known
  std::uint64_t empty_lines_ = 0;
  const std::chrono::milliseconds stop_timeout_;
  Tally tally_;
  std::unique_ptr<client::Producer> producer_;  // declared last, so that its thread ends first
};

ExitStatus LineProducer::finish(Tally::Counts counts) {
  ExitStatus status = ExitStatus::kOk;
  if (counts.failure) {
    status = report(*counts.failure, RequestKind::kWrite, options_.topic);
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
  return json;
}

}  // namespace

ExitStatus run_produce(const client::Options& connection, const ProduceOptions& options) {
  client::Connection admin(connection);
  if (options.register_topic) {
    const auto registered = admin.register_topic(options.topic);
    if (!registered) return report(registered.error(), RequestKind::kOther, options.topic);
  }
  auto partitions = count_partitions(admin, options.topic);
  const auto deadline = std::chrono::steady_clock::now() + connection.reply_timeout;
  while (!partitions && std::chrono::steady_clock::now() < deadline) {
    std::this_thread::sleep_for(kRetryPause);
    partitions = count_partitions(admin, options.topic);
  }
  if (!partitions) return report(partitions.error(), RequestKind::kWrite, options.topic);
  const std::string longest_name = client::partition_name(options.topic, *partitions - 1);
  return LineProducer(connection, longest_record(longest_name, connection.max_frame_bytes), options, *partitions).run();
}

}  // namespace walrus::cli
