#include "cli/reading.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <iterator>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

#include "cli/api.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/record_output.h"
#include "cli/rewind.h"
#include "cli/stop_signal.h"
#include "client/answer.h"
#include "protocol/name_word.h"
#include "walrus/client/partitions.h"
#include "walrus/client/records.h"

namespace walrus::cli {
namespace {

constexpr std::uint64_t kRecordsAtATime = 1'000;
constexpr auto kWait = std::chrono::milliseconds(1'000);  // how long the server waits for new records
constexpr auto kPauseAfterBreak = std::chrono::milliseconds(200);

class Reading {
 public:
  Reading(client::Connection& connection, const ReadingOptions& options)
      : connection_(connection),
        options_(options),
        progress_(options.summary),
        output_(stop_),
        lines_(connection, options.topic, options.lines) {}

  ExitStatus tail() {
    if (const auto found = find_partitions(); !found) return report(found.error(), RequestKind::kOther, options_.topic);
    for (partition_ = 0; partition_ < positions_.size(); ++partition_) {
      if (const auto found = find_range(); !found) return report(found.error(), RequestKind::kOther, options_.topic);
      if (ended()) return status_of_end();
    }
    partition_ = 0;
    return run(
        [this] {
          return fmt::format("FETCH {} {} max={}{}{}", partition_name(), position().fetch_from, wanted(), wait(),
                             has_gaps_ ? " gaps=1" : "");
        },
        [this](const client::Records& got) {
          has_gaps_ = has_gaps_ || (position().next != 0 && first_of(got) > position().next);
          position().next = got.next_offset();
          position().fetch_from = std::to_string(got.next_offset());
          return true;
        });
  }

  ExitStatus consume() {
    if (const auto found = find_partitions(); !found) return report(found.error(), RequestKind::kOther, options_.topic);
    for (partition_ = 0; partition_ < positions_.size() && !options_.from.empty(); ++partition_) {
      const auto sought = ask(connection_, fmt::format("SEEK {} {} {}", partition_name(),
                                                       protocol::name_word(options_.group), options_.from));
      if (!sought) return give_up(sought.error());
    }
    partition_ = 0;
    const auto request = [this] {
      return fmt::format("READ {} {} max={} commit=none{}", partition_name(), protocol::name_word(options_.group),
                         std::min(wanted(), output_.batch_size()), wait());
    };
    const ExitStatus status = run(request, [this](const client::Records& got) { return commit(got.next_offset()); });
    if (output_.closed()) commit_what_was_taken();
    const OrderedJson error = failure_.empty() ? OrderedJson() : OrderedJson(failure_);
    print_consumed(progress_, output_, unprinted_, options_.topic,
                   {{"interrupted", stop_.requested()}, {"error", error}});
    return status;
  }

 private:
  /// Where the reader is in one partition.
  struct Position {
    std::string fetch_from{};
    std::uint64_t next = 0;                  // tail: the next offset, once it is known
    std::optional<std::uint64_t> stop_at{};  // the end of the partition when tail began
  };

  Position& position() { return positions_[partition_]; }
  const Position& position() const { return positions_[partition_]; }
  std::string partition_name() const { return client::partition_name(options_.topic, partition_); }

  client::Result<void> find_partitions() {
    const auto description = description_of(connection_, options_.topic);
    if (!description) return std::unexpected(description.error());
    positions_.resize(client::partitions_in(*description));
    topic_id_ = topic_id_in(*description);
    described_at_ = std::chrono::steady_clock::now();
    if (options_.group.empty() || options_.summary == Progress::Style::kPlain) {
      note_held_back(connection_, options_.topic, *description);
    }
    return {};
  }

  static std::string topic_id_in(std::string_view description) {
    const OrderedJson topic = OrderedJson::parse(description, nullptr, false);
    return topic.contains("topic_id") ? json_line(topic.at("topic_id")) : "";
  }

  /// Takes up new partitions, from their start. Fails if tail's offsets are those of a deleted topic; a group's offsets
  /// are deleted with it. A refusal is left to the next read.
  client::Result<void> describe_again() {
    const auto reply = reply_to("DESCRIBE " + options_.topic);
    if (!reply) return std::unexpected(reply.error());
    described_at_ = std::chrono::steady_clock::now();
    if (!*reply || (*reply)->kind == client::Reply::Kind::kError) return {};
    const bool is_tail = options_.group.empty();
    if (is_tail && !topic_id_.empty() && topic_id_in((*reply)->payload) != topic_id_) {
      return std::unexpected(
          client::Error{.kind = client::ErrorKind::kServer,
                        .text = "the topic was deleted and created again; --from earliest reads the new one"});
    }
    const std::size_t count = client::partitions_in((*reply)->payload);
    if (count > positions_.size()) positions_.resize(count, Position{.fetch_from = is_tail ? "earliest" : ""});
    return {};
  }

  /// The next records of the current partition.
  template <class Request>
  client::Result<client::Records> next_page(Request request) {
    if (!options_.follow) return page(request());
    if (std::chrono::steady_clock::now() - described_at_ >= kDescribeInterval) {
      if (const auto same = describe_again(); !same) return std::unexpected(same.error());
    }
    auto got = page(request());
    if (!got && got.error().text.starts_with("offset out of range")) {
      if (const auto same = describe_again(); !same) return std::unexpected(same.error());
    }
    return got;
  }

  /// Where tail begins in the current partition, and where it ends.
  client::Result<void> find_range() {
    const auto end = page("FETCH " + partition_name() + " latest");
    if (!end) return std::unexpected(end.error());
    if (ended()) return {};
    if (!options_.follow) position().stop_at = end->end_offset();
    if (!options_.until.empty()) {
      const auto until = offset_of_position(connection_, partition_name(), options_.until);
      if (!until) return std::unexpected(until.error());
      position().stop_at = std::min(*until, end->end_offset());
    }
    position().fetch_from = options_.from;
    if (!options_.from.empty() && !options_.last_after_from) return {};
    const auto start = page("FETCH " + partition_name() + " earliest max=1 bytes=1");
    if (!start) return std::unexpected(start.error());
    const auto from = options_.from.empty() ? client::Result<std::uint64_t>(0)
                                            : offset_of_position(connection_, partition_name(), options_.from);
    if (!from) return std::unexpected(from.error());
    const auto first = first_of_last(std::max(first_of(*start), *from), position().stop_at.value_or(end->end_offset()));
    if (!first) return std::unexpected(first.error());
    position().next = *first;
    position().fetch_from = std::to_string(position().next);
    return {};
  }

  static std::uint64_t first_of(const client::Records& page) {
    return page.empty() ? page.next_offset() : (*page.begin()).offset;
  }

  /// Where the last records begin. Transactions, compaction and a search leave offsets without a record, so it counts
  /// the records in growing ranges, from the end backwards.
  client::Result<std::uint64_t> first_of_last(std::uint64_t start, std::uint64_t end) {
    std::uint64_t until = end;
    std::uint64_t first = std::max(start, end);
    for (std::uint64_t missing = options_.last; missing > 0;) {
      if (until <= start) break;
      if (until - start <= missing) return start;
      const std::uint64_t from = until - std::min(until - start, std::max(missing, end - until));
      std::deque<std::uint64_t> offsets;
      for (std::uint64_t next = from; next < until;) {
        const auto got =
            page(fmt::format("FETCH {} {} max={}", partition_name(), next, std::min(until - next, kRecordsAtATime)));
        if (!got) return std::unexpected(got.error());
        if (got->next_offset() <= next) return from;
        next = got->next_offset();
        for (const client::Record& record : *got) {
          if (record.offset < until && lines_.accepts(record)) offsets.push_back(record.offset);
          if (offsets.size() > missing) offsets.pop_front();
        }
      }
      missing -= offsets.size();
      if (!offsets.empty()) first = offsets.front();
      until = from;
    }
    return first;
  }

  /// True if a FETCH of tail has skipped offsets without a record. A position that is a time is kept as long as no
  /// record has reached that time.
  bool passed_gap(const client::Records& got) const {
    const std::string& from = position().fetch_from;
    return !from.empty() && got.next_offset() > position().next &&
           (!from.starts_with('@') || got.next_offset() < got.end_offset());
  }

  /// Sends a request that moves no cursor. Returns nothing, without waiting for the reply, after a request to stop
  /// or once nothing reads stdout.
  client::Result<std::optional<client::Reply>> reply_to(const std::string& request) {
    const auto timeout = options_.follow ? kWait : std::chrono::milliseconds(0);
    if (const auto queued = connection_.enqueue(request, timeout); !queued) return std::unexpected(queued.error());
    while (!ended()) {
      auto reply = connection_.take_reply();
      if (!reply || *reply) return reply;
      const std::array<int, 2> also = {stop_.descriptor(), output_.descriptor()};
      connection_.wait_ready(also);
    }
    connection_.close();
    return std::nullopt;
  }

  client::Result<client::Records> page(const std::string& request) {
    if (ended()) return client::Records();
    const auto reply = reply_to(request);
    if (!reply) return std::unexpected(reply.error());
    if (!*reply) return client::Records();
    return client::records_of(**reply);
  }

  bool ended() { return stop_.requested() || output_.closed(); }

  bool has_all() const { return options_.max && *options_.max == taken_; }
  /// How many records are still to be read from the current partition.
  std::uint64_t left() const {
    const std::uint64_t wanted =
        options_.max && options_.lines.filter.accepts_all() ? *options_.max - taken_ : kRecordsAtATime;
    const auto& stop_at = position().stop_at;
    return stop_at ? std::min(wanted, *stop_at - std::min(*stop_at, position().next)) : wanted;
  }
  std::uint64_t wanted() const { return std::min(left(), kRecordsAtATime); }
  std::string wait() const {
    const auto partitions = static_cast<std::int64_t>(positions_.size());
    return options_.follow ? fmt::format(" wait={}", kWait.count() / partitions) : std::string();
  }

  template <class Request, class Written>
  ExitStatus run(Request request, Written written) {
    std::size_t idle = 0;  // partitions in a row without a record
    while ((options_.follow || idle < positions_.size()) && !has_all()) {
      if (left() == 0) {
        ++idle;
        go_to_next_partition();
        continue;
      }
      if (ended()) return status_of_end();
      const auto got = next_page(request);
      if (!got) {
        if (!pause_if_retriable(got.error())) return give_up(got.error());
        continue;
      }
      broken_ = denied_ = false;
      reached_ = true;
      if (got->empty() && !passed_gap(*got)) {
        if (ended()) continue;
        ++idle;
        go_to_next_partition();
        continue;
      }
      idle = 0;
      if (!write(*got)) return status_of_end();
      while (!written(*got)) {
        if (output_.closed()) return status_of_end();
        if (stop_.requested() || !pause_if_retriable(error_)) return give_up(error_);
      }
      go_to_next_partition();
    }
    if (taken_ == 0 && !options_.lines.filter.accepts_all() && ::isatty(STDERR_FILENO) == 1) {
      print_error("no record matches");
    }
    return lines_.outcome(ExitStatus::kOk);
  }

  void go_to_next_partition() { partition_ = (partition_ + 1) % static_cast<std::uint32_t>(positions_.size()); }

  /// kUnreachable means that nothing was executed, which is wrong once records were written. The request counts as
  /// kOther, since kRead would say that a record may be lost.
  ExitStatus give_up(const client::Error& error) {
    failure_ = error.text;
    const ExitStatus status =
        report(with_range_advice(error, options_, partition_, positions_.size()), RequestKind::kOther, options_.topic);
    return status == ExitStatus::kUnreachable && taken_ > 0 ? ExitStatus::kRefused : status;
  }

  bool pause_if_retriable(const client::Error& error) {
    const bool server = error.kind == client::ErrorKind::kServer;
    if (!options_.follow || !reached_ || (server && !client::is_transient(error.text))) return false;
    // A node closes the connection when its token expires, and only the next login says so.
    const bool is_first_denial = error.kind == client::ErrorKind::kDenied && !std::exchange(denied_, true);
    if (!std::exchange(broken_, true) || is_first_denial) print_error(error.text + "; trying again");
    stop_.wait_for(kPauseAfterBreak, output_.descriptor());
    return true;
  }

  /// False if the output has ended. A group's records must also be taken by the reader.
  bool write(const client::Records& got) {
    taken_before_page_ = output_.taken();
    for (const client::Record& record : got) {
      if (has_all() || record.offset >= position().stop_at.value_or(UINT64_MAX)) break;
      const auto line = lines_.line_of(record, partition_, static_cast<std::uint32_t>(positions_.size()));
      if (!line) continue;
      output_.add(*line, record.offset, partition_);
      ++taken_;
    }
    if (!options_.group.empty()) return output_.await_reader();
    output_.flush();
    return output_.error() == 0;
  }

  /// The exit status when the command ends before its work is done.
  ExitStatus status_of_end() {
    if (output_.error() == EPIPE) return ExitStatus::kReaderGone;
    if (output_.error() == ETIMEDOUT) return ExitStatus::kInterrupted;
    if (output_.error() == 0) return options_.follow ? ExitStatus::kOk : ExitStatus::kInterrupted;
    failure_ = "cannot write to stdout: " + std::generic_category().message(output_.error());
    print_error(failure_);
    return ExitStatus::kRefused;
  }

  bool commit(std::uint64_t next) {
    const auto committed =
        ask(connection_, fmt::format("COMMIT {} {} {}", partition_name(), protocol::name_word(options_.group), next));
    if (!committed) error_ = committed.error();
    return committed.has_value();
  }

  void commit_what_was_taken();

  client::Connection& connection_;
  const ReadingOptions& options_;
  const Progress progress_;
  StopSignal stop_;
  RecordOutput output_;
  RecordLines lines_;
  std::vector<Position> positions_;  // by partition
  std::uint32_t partition_ = 0;      // the partition being read
  std::string topic_id_;
  std::chrono::steady_clock::time_point described_at_;
  client::Error error_{};
  std::string failure_;                  // why the command ended
  std::uint64_t taken_ = 0;              // from the topic
  std::uint64_t taken_before_page_ = 0;  // by the reader of stdout
  Unprinted unprinted_;
  bool reached_ = false;  // the server has answered once
  bool broken_ = false;
  bool denied_ = false;
  bool has_gaps_ = false;  // a FETCH has skipped offsets, so the server is new enough for gaps=1
};

/// Only the last page can have records that the reader of stdout has not taken.
void Reading::commit_what_was_taken() {
  const auto ranges = output_.unread_ranges();
  if (ranges.empty()) return;
  unprinted_ = {.rewound = records_in(ranges), .next = ranges.front().first, .one_partition = positions_.size() == 1};
  if (output_.taken() > taken_before_page_ && !commit(ranges.front().first)) {
    print_error(error_.text + "; the last records come again");
  }
}

}  // namespace

ExitStatus run_tail(client::Connection& connection, const ReadingOptions& options) {
  if (reports_missing_partition(connection, options.topic)) return ExitStatus::kRefused;
  return Reading(connection, options).tail();
}

ExitStatus run_group_consume(client::Connection& connection, const ReadingOptions& options) {
  if (reports_missing_partition(connection, options.topic)) return ExitStatus::kRefused;
  return Reading(connection, options).consume();
}

}  // namespace walrus::cli
