#include "cli/reading.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <deque>
#include <iterator>
#include <system_error>
#include <utility>
#include <vector>

#include "base/partition_name.h"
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
constexpr std::size_t kMaxHeldBackNotes = 10;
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
      if (!sought) return report(sought.error(), RequestKind::kOther, options_.topic);
    }
    partition_ = 0;
    const auto request = [this] {
      return fmt::format("READ {} {} max={} commit=none{}", partition_name(), protocol::name_word(options_.group),
                         wanted(), wait());
    };
    ExitStatus status = run(request, [this](const client::Records& got) { return commit(got.next_offset()); });
    if (output_.closed()) status = rewind_unprinted(status);
    const OrderedJson error = failure_.empty() ? OrderedJson() : OrderedJson(failure_);
    print_consumed(progress_, output_, unprinted_, options_.topic,
                   {{"interrupted", stop_.requested()}, {"error", error}});
    return status;
  }

 private:
  /// Where the reader is in one partition.
  struct Position {
    std::string fetch_from{};
    std::uint64_t next = 0;                    // tail: the next offset, once it is known
    std::optional<std::uint64_t> stop_at{};    // the end of the partition when tail began
    std::optional<std::uint64_t> committed{};  // the last offset that this reader has committed
  };

  Position& position() { return positions_[partition_]; }
  const Position& position() const { return positions_[partition_]; }
  std::string partition_name() const { return client::partition_name(options_.topic, partition_); }

  client::Result<void> find_partitions() {
    const auto description = description_of(connection_, options_.topic);
    if (!description) return std::unexpected(description.error());
    positions_.resize(client::partitions_in(*description));
    if (options_.group.empty() || options_.summary == Progress::Style::kPlain) {
      note_held_back(connection_, options_.topic, *description);
    }
    return {};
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

  /// Sends a request that moves no cursor. Returns no records, without waiting for the reply, after a request to stop
  /// or once nothing reads stdout.
  client::Result<client::Records> page(const std::string& request) {
    const auto timeout = options_.follow ? kWait : std::chrono::milliseconds(0);
    if (const auto queued = connection_.enqueue(request, timeout); !queued) return std::unexpected(queued.error());
    while (!ended()) {
      const auto reply = connection_.take_reply();
      if (!reply) return std::unexpected(reply.error());
      if (*reply) return client::records_of(**reply);
      const std::array<int, 2> also = {stop_.descriptor(), output_.descriptor()};
      connection_.wait_ready(also);
    }
    connection_.close();
    return client::Records();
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
      const auto got = page(request());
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
      write(*got);
      if (output_.error() != 0) return status_of_end();
      while (!written(*got)) {
        if (output_.closed()) return status_of_end();
        if (stop_.requested() || !pause_if_retriable(error_)) return give_up(error_);
      }
      go_to_next_partition();
    }
    return lines_.outcome(ExitStatus::kOk);
  }

  void go_to_next_partition() { partition_ = (partition_ + 1) % static_cast<std::uint32_t>(positions_.size()); }

  /// kUnreachable means that nothing was executed, which is wrong once records were written. The request counts as
  /// kOther, since kRead would say that a record may be lost.
  ExitStatus give_up(const client::Error& error) {
    failure_ = error.text;
    const ExitStatus status = report(error, RequestKind::kOther, options_.topic);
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

  void write(const client::Records& got) {
    for (const client::Record& record : got) {
      if (has_all() || record.offset >= position().stop_at.value_or(UINT64_MAX)) break;
      const auto line = lines_.line_of(record, partition_, static_cast<std::uint32_t>(positions_.size()));
      if (!line) continue;
      output_.add(*line, record.offset, partition_);
      ++taken_;
    }
    output_.flush();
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
    if (committed) position().committed = next;
    return committed.has_value();
  }

  ExitStatus rewind_unprinted(ExitStatus status);

  client::Connection& connection_;
  const ReadingOptions& options_;
  const Progress progress_;
  StopSignal stop_;
  RecordOutput output_;
  RecordLines lines_;
  std::vector<Position> positions_;  // by partition
  std::uint32_t partition_ = 0;      // the partition being read
  client::Error error_{};
  std::string failure_;  // why the command ended
  std::uint64_t taken_ = 0;
  Unprinted unprinted_;
  bool reached_ = false;  // the server has answered once
  bool broken_ = false;
  bool denied_ = false;
  bool has_gaps_ = false;  // a FETCH has skipped offsets, so the server is new enough for gaps=1
};

/// Moves the group, forward or back, to the first record that the reader of stdout has not read.
ExitStatus Reading::rewind_unprinted(ExitStatus status) {
  const auto ranges = output_.unread_ranges();
  if (ranges.empty()) return status;
  std::vector<OffsetRange> committed;
  for (partition_ = 0; partition_ < positions_.size(); ++partition_) {
    const auto own = std::ranges::find(ranges, partition_, &OffsetRange::partition);
    if (own == ranges.end()) continue;
    if (position().committed && own->first < *position().committed) {
      std::ranges::copy_if(ranges, std::back_inserter(committed),
                           [this](const OffsetRange& range) { return range.partition == partition_; });
    } else if (output_.written() > 0 && position().committed != own->first && !commit(own->first)) {
      print_error(error_.text + "; the last records come again");
    }
  }
  if (!committed.empty()) unprinted_ = rewind(connection_, options_.topic, options_.group, committed);
  if (!unprinted_.lost.empty()) return ExitStatus::kRefused;
  return status == ExitStatus::kOk ? status_of_end() : status;
}

}  // namespace

bool reports_missing_partition(client::Connection& connection, const std::string& name) {
  const auto split = split_partition_name(name);
  if (!split || ask(connection, "DESCRIBE " + name)) return false;
  const auto described = ask(connection, fmt::format("DESCRIBE {}", split->topic));
  const std::uint32_t count = described ? client::partitions_in(*described) : UINT32_MAX;
  if (split->index < count) return false;
  print_error(printable(fmt::format("{} has the partitions 0 to {}", split->topic, count - 1)));
  return true;
}

void note_held_back(client::Connection& connection, const std::string& name, const std::string& description) {
  const OrderedJson topic = OrderedJson::parse(description, nullptr, false);
  if (!topic.contains("partitions_in_transactions")) return;
  const bool is_partition = name.ends_with("#0") || split_partition_name(name);
  std::size_t notes = 0;
  for (const OrderedJson& listed : topic["partitions_in_transactions"]) {
    const std::string partition = listed.get<std::string>();
    if (is_partition && partition != name && partition + "#0" != name) continue;
    const auto state = ask_json(connection, "STATE " + partition);
    if (!state) return;  // reading will fail, too, and say why
    if (!state->contains("last_stable_offset")) continue;
    if (++notes > kMaxHeldBackNotes) {
      return print_error("so are those of more partitions: see walrus-cli topic describe");
    }
    const auto split = split_partition_name(partition);
    print_error(printable(fmt::format(
        "the records of partition {} from offset {} on are held back by {}: see walrus-cli transaction list",
        split ? split->index : 0, cell_of(*state, "last_stable_offset"),
        state->contains("held_back_by") ? "the open transaction of " + cell_of(*state, "held_back_by")
                                        : "an open transaction")));
  }
}

ExitStatus run_tail(client::Connection& connection, const ReadingOptions& options) {
  if (reports_missing_partition(connection, options.topic)) return ExitStatus::kRefused;
  return Reading(connection, options).tail();
}

ExitStatus run_group_consume(client::Connection& connection, const ReadingOptions& options) {
  if (reports_missing_partition(connection, options.topic)) return ExitStatus::kRefused;
  return Reading(connection, options).consume();
}

}  // namespace walrus::cli
