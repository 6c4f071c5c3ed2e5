#include "cli/redrive.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/partition_name.h"
#include "base/standard_streams.h"
#include "cli/api.h"
#include "cli/console.h"
#include "cli/json_lines.h"
#include "cli/one_off.h"
#include "cli/progress.h"
#include "cli/question.h"
#include "cli/reading.h"
#include "cli/transformed.h"
#include "client/answer.h"
#include "protocol/words.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

/// The headers with which a program marks its dead letters.
struct OriginHeaders {
  std::string_view prefix;
  std::string_view topic;
  std::string_view partition;
};
constexpr OriginHeaders kOrigins[] = {{"__dlq.errors.", "topic", "partition"},      // work queues and share groups
                                      {"__connect.errors.", "topic", "partition"},  // Kafka Connect
                                      {"__streams.errors.", "topic", "partition"},  // Kafka Streams
                                      {"kafka_dlt-", "original-topic", "original-partition"}};  // Spring

constexpr std::size_t kMaxMissingTopics = 10'000;
constexpr std::size_t kMaxRangesInCommand = 1'000;
constexpr std::uint64_t kLettersAtATime = 1'000;

struct Letter {
  client::ProducerRecord record;  ///< without the headers of its origin
  std::string topic = {};
  std::optional<std::uint64_t> partition = {};
  OffsetRange place = {};  ///< where it lies
};

Letter letter_of(const client::Record& record) {
  Letter letter{.record = {.value = record.value, .key = record.key, .null_value = record.null_value}};
  for (std::size_t i = 0; i < record.headers.size(); ++i) {
    const auto& [name, value] = record.headers[i];
    const auto* const origin =
        std::ranges::find_if(kOrigins, [&](const OriginHeaders& one) { return name.starts_with(one.prefix); });
    if (origin == std::end(kOrigins)) {
      if (std::ranges::binary_search(record.null_headers, i)) {
        letter.record.null_headers.push_back(letter.record.headers.size());
      }
      letter.record.headers.emplace_back(name, value);
      continue;
    }
    // A record that went through retry topics has several. The first is where it began.
    const std::string_view part = name.substr(origin->prefix.size());
    if (part == origin->topic && letter.topic.empty()) letter.topic = value;
    if (part != origin->partition || letter.partition) continue;
    const bool is_binary = value.size() == sizeof(std::uint32_t) && value.front() == 0;
    letter.partition = is_binary ? load_big<std::uint32_t>(value.data()) : protocol::parse_number(value);
  }
  return letter;
}

/// The name as one word for a shell.
std::string topic_for_shell(const std::string& name) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("._-#").contains(static_cast<char>(c));
  };
  if (std::ranges::all_of(name, is_plain) && !name.starts_with('#')) return name;
  std::string quoted = "'";
  for (const char c : name) quoted += c == '\'' ? std::string(R"('\'')") : std::string(1, c);
  return quoted + "'";
}

class Redrive {
 public:
  Redrive(const client::Options& connection, const RedriveOptions& options)
      : options_(options),
        uses_group_(options.filter.accepts_all() && options.from.empty() && options.until.empty() &&
                    options.offsets.empty()),
        connection_(connection),
        producer_(producer_options_for(connection)) {}

  /// Finds the records, and counts them by the topic to which they go.
  client::Result<void> plan() {
    const auto partitions = count_partitions(connection_, options_.topic);
    if (!partitions) return std::unexpected(partitions.error());
    for (std::uint32_t index = 0; index < *partitions; ++index) {
      const std::string name = client::partition_name(options_.topic, index);
      const auto range = range_of(name);
      if (!range) return std::unexpected(range.error());
      ranges_.push_back(*range);
    }
    if (auto chosen = keep_chosen_offsets(); !chosen) return chosen;
    const auto count = [this](const Letter& letter) {
      ++found_;
      if (!letter.topic.empty()) {
        ++targets_[letter.topic].planned;
        return;
      }
      if (++without_origin_ == 1) first_without_origin_ = place_text(letter.place);
      if (options_.skips_without_origin) skip(letter.place);
    };
    return for_each_letter(count, {});
  }

  /// Says which records the plan leaves out. It comes before the group moves past them.
  void note_left_out() {
    name_skipped();
    std::uint64_t chosen = 0;
    for (const OffsetRange& range : options_.offsets) chosen += range.end - range.first;
    if (found_ < chosen && options_.filter.accepts_all()) {
      print_error(fmt::format("offsets of --offsets that have no record: {}", with_commas(chosen - found_)));
    }
    if (found_ == 0 && has_earlier_runs_ && !(options_.fallback.empty() && options_.to.empty())) {
      print_error(
          "records that earlier runs have sent or skipped are left out. A run that skips some prints the command that "
          "sends them, with --offsets");
    }
  }

  client::Result<void> send() {
    const auto send_one = [this](const Letter& letter) {
      if (letter.topic.empty()) return;
      Target& target = targets_[letter.topic];
      ++target.in_flight;
      producer_.send(client::partition_name(letter.topic, partition_for(letter, target.partitions)), letter.record);
    };
    return for_each_letter(send_one, [this](const Range& range, std::uint64_t next) -> client::Result<void> {
      if (auto stored = producer_.flush(); !stored) return stored;
      for (auto& [name, target] : targets_) target.sent += std::exchange(target.in_flight, 0);
      if (!uses_group_) return {};
      return transformed(ask(connection_, fmt::format("COMMIT {} {} {}", range.partition, kRedriveGroup, next)),
                         [](const auto&) {});
    });
  }

  OrderedJson counts(bool as_planned) const {
    OrderedJson list = OrderedJson::array();
    for (const auto& [name, target] : targets_) {
      list.push_back({{"topic", name}, {"records", as_planned ? target.planned : target.sent}});
    }
    return list;
  }
  client::Connection& connection() { return connection_; }
  std::uint64_t without_origin() const { return without_origin_; }
  std::string without_origin_text() const {
    return fmt::format("records whose headers name no other existing topic as their origin: {}, the first at {}",
                       with_commas(without_origin_), first_without_origin_);
  }

 private:
  struct Range {
    std::string partition;
    std::uint64_t first = 0;
    std::uint64_t end = 0;
  };
  struct Target {
    std::uint32_t partitions = 0;
    std::uint64_t planned = 0;
    std::uint64_t in_flight = 0;
    std::uint64_t sent = 0;
  };
  using AfterPage = std::function<client::Result<void>(const Range& range, std::uint64_t next)>;

  static std::uint32_t index_of(const Range& range) {
    const auto split = split_partition_name(range.partition);
    return split ? split->index : 0;
  }

  static std::string place_text(const OffsetRange& place) {
    return fmt::format("offset {} of partition {}", place.first, place.partition);
  }

  void skip(const OffsetRange& place) {
    if (!skipped_.empty() && skipped_.back().partition == place.partition && skipped_.back().end == place.first) {
      skipped_.back().end = place.end;
      return;
    }
    if (skipped_.size() == kMaxRangesInCommand) name_skipped();
    skipped_.push_back(place);
  }

  void name_skipped() {
    std::string list;
    for (const auto& [first, end, partition] : std::exchange(skipped_, {})) {
      list += fmt::format("{}{}:{}", list.empty() ? "" : ",", partition, first);
      if (end - first > 1) list += fmt::format("-{}", end - 1);
    }
    if (list.empty()) return;
    print_error(printable(
        fmt::format("to send the skipped records later: walrus-cli redrive {} --offsets {} --fallback-to TOPIC",
                    topic_for_shell(options_.topic), list)));
  }

  client::Result<void> keep_chosen_offsets() {
    if (options_.offsets.empty()) return {};
    const std::vector<Range> whole = std::exchange(ranges_, {});
    for (const auto& [first, end, partition] : options_.offsets) {
      const auto range = std::ranges::find(whole, partition, index_of);
      if (range == whole.end()) {
        return client::invalid_request(
            fmt::format("--offsets names partition {}, which is not in {}", partition, options_.topic));
      }
      ranges_.push_back({range->partition, std::max(first, range->first), std::min(end, range->end)});
    }
    return {};
  }

  static std::uint32_t partition_for(const Letter& letter, std::uint32_t count) {
    if (letter.partition && *letter.partition < count) return static_cast<std::uint32_t>(*letter.partition);
    return letter.record.key ? client::partition_of_key(*letter.record.key, count) : 0;
  }

  /// Later records are left out, so that one which fails again at once is not sent in a circle.
  client::Result<Range> range_of(const std::string& partition) {
    const auto end = offset_of_position(connection_, partition, "latest");
    const auto start = end ? offset_of_position(connection_, partition, "earliest") : end;
    const auto first =
        start && !options_.from.empty() ? offset_of_position(connection_, partition, options_.from) : start;
    const auto until =
        first && !options_.until.empty() ? offset_of_position(connection_, partition, options_.until) : end;
    if (!first || !until) return std::unexpected((first ? until : first).error());
    Range range{partition, *first, std::min(*end, *until)};
    const auto groups = uses_group_ ? ask_json(connection_, "CURSORS " + partition) : OrderedJson::array();
    if (!groups) return std::unexpected(groups.error());
    for (const OrderedJson& group : *groups) {
      if (group.at("group") == kRedriveGroup) {
        has_earlier_runs_ = true;
        range.first = std::max(range.first, group.at("offset").get<std::uint64_t>());
      }
    }
    // A run that may not commit would send its records again and again.
    const auto may_commit =
        uses_group_ && !options_.dry_run && range.first < range.end
            ? ask(connection_, fmt::format("COMMIT {} {} {}", partition, kRedriveGroup, range.first))
            : std::string();
    return transformed(may_commit, [&range](const auto&) { return range; });
  }

  bool is_source(const std::string& topic) const {
    return topic == options_.topic || options_.topic.starts_with(topic + "#");
  }

  /// False if the topic does not exist. Other errors are left to addressed_letter().
  bool may_exist(const std::string& topic) {
    if (targets_.contains(topic)) return true;
    if (missing_.contains(topic)) return false;
    const auto described = ask(connection_, "DESCRIBE " + topic);
    if (described || !is_not_found(described.error())) return true;
    if (missing_.size() < kMaxMissingTopics) missing_.insert(topic);
    return false;
  }

  /// The letter's topic is empty if it has nowhere to go.
  client::Result<Letter> addressed_letter(const Range& range, const client::Record& record) {
    Letter letter = letter_of(record);
    const bool has_origin =
        options_.to.empty() && client::check_topic(letter.topic) && !is_source(letter.topic) && may_exist(letter.topic);
    const std::string to = !options_.to.empty() ? options_.to : has_origin ? letter.topic : options_.fallback;
    if (std::exchange(letter.topic, to) != to) letter.partition.reset();
    letter.place = {record.offset, record.offset + 1, index_of(range)};
    if (to.empty()) return letter;
    if (is_source(to)) return client::invalid_request(fmt::format("the records would go to {} itself", to));
    if (const auto valid = client::check_topic(to); !valid) return std::unexpected(valid.error());
    if (Target& target = targets_[letter.topic]; target.partitions == 0) {
      auto described = ask(connection_, "DESCRIBE " + letter.topic);
      if (!described) {
        described.error().text +=
            printable(fmt::format(" ({}, to which {} would go)", letter.topic, place_text(letter.place)));
      }
      if (!described) return std::unexpected(described.error());
      target.partitions = client::partitions_in(*described);
    }
    return letter;
  }

  client::Result<void> for_each_letter(const std::function<void(const Letter&)>& take, const AfterPage& after_page) {
    for (const Range& range : ranges_) {
      for (std::uint64_t next = range.first; next < range.end;) {
        const auto page = client::records_of(connection_.call(fmt::format(
            "FETCH {} {} max={} gaps=1", range.partition, next, std::min(range.end - next, kLettersAtATime))));
        if (!page) return std::unexpected(page.error());
        for (const client::Record& record : *page) {
          if (record.offset >= range.end || !options_.filter.accepts(record)) continue;
          const auto letter = addressed_letter(range, record);
          if (!letter) return std::unexpected(letter.error());
          take(*letter);
        }
        if (page->next_offset() <= next) break;
        next = std::min(page->next_offset(), range.end);
        if (auto done = after_page ? after_page(range, next) : client::Result<void>(); !done) return done;
      }
    }
    return {};
  }

  const RedriveOptions& options_;
  const bool uses_group_;
  client::Connection connection_;
  client::Producer producer_;
  std::vector<Range> ranges_;
  std::map<std::string, Target> targets_;
  std::set<std::string> missing_;     ///< origins that do not exist
  std::vector<OffsetRange> skipped_;  ///< not yet named
  bool has_earlier_runs_ = false;
  std::uint64_t found_ = 0;
  std::uint64_t without_origin_ = 0;
  std::string first_without_origin_;
};

std::string counts_text(const OrderedJson& counts, std::string_view verb) {
  std::string text = counts.empty() ? "there is no record to send back\n" : "";
  for (const OrderedJson& one : counts) {
    text +=
        fmt::format("records {} to {}: {}\n", verb, printable(cell_of(one, "topic")), with_commas(one.at("records")));
  }
  return text;
}

}  // namespace

std::vector<OffsetRange> parse_offset_ranges(std::string_view text) {
  std::vector<OffsetRange> listed;
  for (const auto part : std::views::split(text, ',')) {
    const std::string_view item(part.begin(), part.end());
    if (!item.contains(':')) return {};
    const std::string_view offsets = item.substr(item.find(':') + 1);
    const auto partition = protocol::parse_number(item.substr(0, item.find(':')));
    const auto first = protocol::parse_number(offsets.substr(0, offsets.find('-')));
    const auto last = offsets.contains('-') ? protocol::parse_number(offsets.substr(offsets.find('-') + 1)) : first;
    if (!partition || !first || !last || *partition >= limits::kMaxPartitions || *last < *first || *last >= INT64_MAX) {
      return {};
    }
    listed.push_back({*first, *last + 1, static_cast<std::uint32_t>(*partition)});
  }
  std::ranges::sort(listed, {}, [](const OffsetRange& range) { return std::pair(range.partition, range.first); });
  std::vector<OffsetRange> apart;
  for (const OffsetRange& range : listed) {
    if (apart.empty() || apart.back().partition != range.partition || apart.back().end < range.first) {
      apart.push_back(range);
    }
    apart.back().end = std::max(apart.back().end, range.end);
  }
  return apart;
}

ExitStatus run_redrive(client::Options connection, const RedriveOptions& options) {
  connection.max_frame_bytes = limits::kMaxSkippedFrameBytes;
  connection.null_headers = true;
  Redrive redrive(connection, options);
  if (reports_missing_partition(redrive.connection(), options.topic)) return ExitStatus::kRefused;
  if (const auto planned = redrive.plan(); !planned) return report(planned.error(), RequestKind::kOther, options.topic);
  const OrderedJson planned = redrive.counts(true);
  const bool is_undecided = redrive.without_origin() > 0 && !options.skips_without_origin;
  if (is_undecided) {
    print_error(redrive.without_origin_text() +
                ".\nNothing is sent until you choose for those: --fallback-to TOPIC, or --skip-without-origin");
    if (!options.dry_run) return ExitStatus::kUsage;
  } else if (redrive.without_origin() > 0) {
    print_error("skipping the " + redrive.without_origin_text());
  }
  redrive.note_left_out();
  if (!options.dry_run && !planned.empty() && !options.yes && is_interactive()) {
    print_stderr("{}Every group of those topics will read them.\n", counts_text(planned, "to send"));
    if (!agrees_to(redrive.connection(), "Go on")) return report(ExitStatus::kRefused, "nothing was sent");
  }
  const client::Result<void> sent = options.dry_run ? client::Result<void>() : redrive.send();
  const OrderedJson counts = redrive.counts(options.dry_run);
  const ExitStatus printed =
      options.json
          ? print_json({{"dry_run", options.dry_run}, {"topics", counts}, {"without_origin", redrive.without_origin()}})
          : print_text(counts_text(counts, options.dry_run ? "to send" : "sent"));
  if (sent) return is_undecided ? ExitStatus::kUsage : printed;
  report(sent.error(), RequestKind::kOther, options.topic);
  return report(ExitStatus::kRefused, "up to 1,000 more records may have been sent, which another run sends again");
}

}  // namespace walrus::cli
