#include "cli/consume.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <limits>
#include <system_error>

#include "base/retry_delay.h"
#include "base/standard_streams.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/record_output.h"
#include "cli/rewind.h"
#include "cli/stop_signal.h"
#include "client/answer.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

class Consumer {
 public:
  Consumer(client::Connection& connection, const ReadingOptions& options)
      : connection_(connection),
        options_(options),
        wanted_(options.max.value_or(std::numeric_limits<std::uint64_t>::max())),
        progress_(options.summary),
        output_(stop_),
        lines_(connection, options.topic, options.lines) {}

  ExitStatus run() {
    while (!finished()) {
      take();
      progress_.update(output_.taken(), output_.taken_bytes());
      if (at_end_ && !finished()) pause();
    }
    progress_.clear();
    if (output_.closed()) rewind_unprinted();
    // kUnreachable means that nothing was executed, which is wrong once records were consumed.
    if (status_ == ExitStatus::kUnreachable && taken_ > 0) status_ = ExitStatus::kRefused;
    if (status_ == ExitStatus::kOk && unknown_ > 0) status_ = ExitStatus::kOutcomeUnknown;
    const bool done = options_.follow || taken_ == wanted_ || at_end_;
    if (status_ == ExitStatus::kOk && stop_.requested() && !done) status_ = ExitStatus::kInterrupted;
    print_summary();
    return lines_.outcome(status_);
  }

 private:
  bool finished() {
    return failed_ || stop_.requested() || output_.closed() || taken_ == wanted_ || (at_end_ && !options_.follow);
  }

  /// Consumes records from the topic's partitions in turn, and writes them to stdout.
  void take() {
    if (partitions_ == 0 ||
        (options_.follow && std::chrono::steady_clock::now() - described_at_ >= kDescribeInterval)) {
      const auto described = description_of(connection_, options_.topic);
      if (!described && described.error().kind == client::ErrorKind::kServer) return refused(described.error(), 0);
      if (!described) return lose_connection(described.error(), 0);
      if (partitions_ == 0 && options_.summary == Progress::Style::kPlain) {
        note_held_back(connection_, options_.topic, *described);
      }
      partitions_ = std::max(partitions_, client::partitions_in(*described));
      described_at_ = std::chrono::steady_clock::now();
      if (finished()) return;
    }
    const std::uint64_t requested = std::min<std::uint64_t>({window_, output_.batch_size(), wanted_ - taken_});
    const std::string partition = client::partition_name(options_.topic, partition_);
    const auto reply = connection_.call(fmt::format("READ {} {} max={}", partition, kSharedGroup, requested));
    if (!reply) return lose_connection(reply.error(), requested);
    answered_ = true;
    const auto records = client::records_of(reply);
    if (!records) return refused(records.error(), requested);
    if (records->empty()) {
      at_end_ = ++empty_ >= partitions_;
      if (at_end_) {
        empty_ = 0;
        window_ = 1;
      }
      return go_to_next_partition();
    }
    at_end_ = false;
    empty_ = 0;
    for (const client::Record& record : *records) {
      output_.add(lines_.line_of(record, partition_, partitions_).value_or(""), record.offset, partition_);
    }
    output_.await_reader();  // before more is consumed
    taken_ += records->size();
    next_ = records->next_offset();
    pause_.reset();
    reported_ = false;
    window_ = std::min(window_ * 2, options_.depth);
    go_to_next_partition();
  }

  void go_to_next_partition() {
    if (partitions_ == 1) return;
    partition_ = (partition_ + 1) % partitions_;
    next_ = 0;
  }

  void refused(const client::Error& error, std::uint64_t requested) {
    if (options_.follow && error.kind == client::ErrorKind::kServer && client::is_transient(error.text)) {
      retry_after_pause();
      return;
    }
    const bool unknown = error.kind == client::ErrorKind::kOutcomeUnknown;
    if (unknown) unknown_ += requested;
    if (!unknown || !options_.follow) return fail(error);
    report_and_retry(error.text + "; going on");
  }

  void lose_connection(const client::Error& error, std::uint64_t requested) {
    if (error.unanswered.unknown > 0) unknown_ += requested;
    if (!options_.follow || !answered_ || error.kind == client::ErrorKind::kProtocol) return fail(error);
    report_and_retry(error.text + "; connecting again");
  }

  void report_and_retry(const std::string& message) {
    if (!reported_ && !stop_.requested()) {
      progress_.clear();
      print_error(message);
    }
    reported_ = true;
    retry_after_pause();
  }

  void retry_after_pause() {
    at_end_ = true;
    window_ = 1;
  }

  void pause() {
    stop_.wait_for(std::chrono::duration_cast<std::chrono::milliseconds>(pause_.next()), output_.descriptor());
  }

  void fail(const client::Error& error) {
    failed_ = true;
    error_ = error.text;
    progress_.clear();
    status_ = report(error, RequestKind::kRead, options_.topic);
  }

  void rewind_unprinted();
  void print_summary() const;

  client::Connection& connection_;
  const ReadingOptions& options_;
  const std::uint64_t wanted_;
  StopSignal stop_;
  Progress progress_;
  RecordOutput output_;
  RecordLines lines_;

  std::uint64_t taken_ = 0;       // records received; ≤ wanted_
  std::uint64_t next_ = 0;        // offset after the last received record; 0: not known
  std::uint64_t unknown_ = 0;     // records of requests without a reply
  std::uint32_t partitions_ = 0;  // of the topic; 0: not known yet
  std::uint32_t partition_ = 0;   // the partition to read next
  std::uint32_t empty_ = 0;       // partitions that had no record, in a row
  std::size_t window_ = 1;        // records per request
  bool at_end_ = false;           // the last request got no records: pause before the next one
  bool answered_ = false;         // any request was answered
  bool reported_ = false;         // an error was reported and no record came since
  RetryDelay pause_{std::chrono::milliseconds(10), std::chrono::milliseconds(200)};
  std::chrono::steady_clock::time_point described_at_;
  bool failed_ = false;
  std::string error_;
  Unprinted unprinted_;
  ExitStatus status_ = ExitStatus::kOk;
};

void Consumer::rewind_unprinted() {
  const bool reader_gone = output_.error() == EPIPE || output_.error() == ETIMEDOUT;
  if (!failed_ && !reader_gone) {
    error_ = "cannot write to stdout: " + std::generic_category().message(output_.error());
    print_error(error_);
  }
  const auto ranges = output_.unread_ranges();
  unprinted_ = rewind(connection_, options_.topic, kSharedGroup, ranges);
  if (status_ != ExitStatus::kOk) return;
  if (!reader_gone || !unprinted_.lost.empty()) {
    status_ = ExitStatus::kRefused;
  } else if (!ranges.empty() || (taken_ != wanted_ && (!at_end_ || options_.follow))) {
    status_ = output_.error() == EPIPE ? ExitStatus::kReaderGone : ExitStatus::kInterrupted;
  }
}

void Consumer::print_summary() const {
  const auto error = error_.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(error_);
  print_consumed(progress_, output_, unprinted_, options_.topic,
                 {{"outcome_unknown", unknown_}, {"interrupted", stop_.requested()}, {"error", error}});
  if (unknown_ > 0 && progress_.style() != Progress::Style::kJson) {
    print_stderr("the outcome of a request is unknown: up to {} record{} {} taken{} without reaching you\n",
                 with_commas(unknown_), unknown_ == 1 ? "" : "s", unknown_ == 1 ? "was" : "were",
                 next_ > 0 ? fmt::format(" from offset {} on", next_) : "");
  }
}

}  // namespace

ExitStatus run_consume(client::Connection& connection, const ReadingOptions& options) {
  if (reports_missing_partition(connection, options.topic)) return ExitStatus::kRefused;
  return Consumer(connection, options).run();
}

}  // namespace walrus::cli
