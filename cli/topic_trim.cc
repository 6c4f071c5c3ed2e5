#include "cli/topic_trim.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdint>
#include <map>
#include <ranges>
#include <string>
#include <string_view>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "base/standard_streams.h"
#include "cli/changes.h"
#include "cli/console.h"
#include "cli/one_off.h"
#include "cli/question.h"

namespace walrus::cli {
namespace {

constexpr auto kCheckpointTime = std::chrono::seconds(12);
constexpr std::size_t kListedGroups = 100;  // of a topic, in a preview

/// A time in the future is a mistake: it would delete all records.
bool is_in_the_future(std::string_view position) {
  constexpr auto kMaxClockSkew = std::chrono::minutes(1);
  std::int64_t milliseconds = 0;
  if (!position.starts_with('@')) return false;
  std::from_chars(position.data() + 1, position.data() + position.size(), milliseconds);
  const auto limit = std::chrono::system_clock::now() + kMaxClockSkew;
  return milliseconds > std::chrono::floor<std::chrono::milliseconds>(limit).time_since_epoch().count();
}

bool is_offset(const std::string& position) { return position.find_first_not_of("0123456789") == std::string::npos; }

/// Whether the position applies to the partition. A list such as 0:12,1:40 applies only to those that it names.
bool applies_to(std::string_view position, std::uint32_t partition) {
  if (!position.contains(':')) return true;
  while (!position.empty()) {
    std::uint32_t named = 0;
    const auto parsed = std::from_chars(position.data(), position.data() + position.size(), named);
    if (parsed.ec == std::errc() && named == partition) return true;
    position.remove_prefix(std::min(position.find(','), position.size() - 1) + 1);
  }
  return false;
}

/// `topic trim TOPIC POSITION` of earlier versions: whole segments of one partition.
ExitStatus trim_segments(client::Connection& connection, const TopicCommandOptions& options) {
  const auto found = offset_of_position(connection, options.topic, options.before);
  if (!found) return report(found.error(), RequestKind::kOther, options.topic);
  const std::string offset = std::to_string(*found);
  const std::string request = with_fixed_end(connection, fmt::format("TRIM {} {}", options.topic, offset));
  if (const auto ended = confirm_deletions(connection, request, options.preview)) return *ended;
  const OrderedJson before = ask_json(connection, "DESCRIBE " + options.topic).value_or(OrderedJson());
  const auto start = ask(connection, request);
  if (!start) return report(start.error(), RequestKind::kOther, options.topic);
  if (*start != offset || before.contains("partitions")) {
    print_error(
        "without --before, trim deletes only whole segments, and only in one partition. To trim every partition "
        "exactly, write --before in front of the position");
  }
  std::vector<Change> changes;
  if (cell_of(before, "start_offset") != *start) {
    changes.push_back(
        {.subject = "partition " + options.topic, .values = {{"start", cell_of(before, "start_offset"), *start}}});
  }
  const std::string for_scripts = ::isatty(STDOUT_FILENO) == 1 ? "" : *start;
  return print_changes(changes, options.json, "no whole segment lies before that position", for_scripts);
}

/// Adds the preview of one partition to that of its topic.
void add_preview(OrderedJson& sum, const OrderedJson& one) {
  if (sum.is_null() || sum.at("topics").empty()) {
    sum = one;
    sum.erase("before");
    return;
  }
  if (one.contains("backup_warning")) sum["backup_warning"] = one.at("backup_warning");
  for (const OrderedJson& loss : one.at("topics")) {
    OrderedJson& total = sum.at("topics").at(0);
    for (const char* name : {"records", "of_records", "uncounted_partitions"}) {
      total[name] = total.at(name).get<std::uint64_t>() + loss.at(name).get<std::uint64_t>();
    }
    std::map<std::string, std::uint64_t> unread;
    for (const OrderedJson& groups : {total.at("groups"), loss.at("groups")}) {
      for (const OrderedJson& group : groups) unread[group.at("name")] += group.at("unread").get<std::uint64_t>();
    }
    // A list that was cut has the first groups by name. Beyond its length, a sum could lack a partition.
    if (loss.contains("has_more_groups")) total["has_more_groups"] = true;
    const std::size_t exact = total.contains("has_more_groups") ? kListedGroups : unread.size();
    total["groups"] = OrderedJson::array();
    for (const auto& [name, count] : unread | std::views::take(exact)) {
      total["groups"].push_back({{"name", name}, {"unread", count}});
    }
  }
}

client::Result<OrderedJson> trim_partition(client::Connection& connection, const TopicCommandOptions& options,
                                           const OrderedJson& partition, const OrderedJson& before, bool dry_run) {
  OrderedJson parameters = {{"partition", partition.at("partition")}, {"before", before}, {"dry_run", dry_run}};
  if (options.skips_backup) parameters["no_backup"] = true;
  return call_api(connection, "POST", api_path({"topics", options.topic, "trim"}), parameters, kCheckpointTime);
}

/// The offset up to which the preview has counted. A node of version 0.4 tells only the count.
std::uint64_t counted_end(const OrderedJson& partition, const OrderedJson& preview) {
  auto end = partition.at("start").get<std::uint64_t>();
  for (const OrderedJson& loss : preview.at("topics")) end += loss.at("records").get<std::uint64_t>();
  return preview.value("before", end);
}

/// Trims each partition before its member "before".
ExitStatus trim_as_counted(client::Connection& connection, const TopicCommandOptions& options,
                           const OrderedJson& partitions) {
  std::vector<Change> changes;
  for (const OrderedJson& partition : partitions) {
    const auto trimmed = trim_partition(connection, options, partition, partition.at("before"), false);
    if (!trimmed) {
      if (!changes.empty()) print_changes(changes, options.json, {});
      return report(trimmed.error(), RequestKind::kOther, options.topic);
    }
    if (trimmed->at("start") == partition.at("start")) continue;
    changes.push_back({.subject = fmt::format("partition {} of {}", cell_of(partition, "partition"), options.topic),
                       .values = {{"start", cell_of(partition, "start"), cell_of(*trimmed, "start")}}});
  }
  return print_changes(changes, options.json, "no record lies before that position");
}

ExitStatus trim_exactly(client::Connection& connection, const TopicCommandOptions& options) {
  const CountedTopic topic(connection, options.topic, options.preview);
  auto listed = get_all_pages(connection, api_path({"topics", options.topic, "partitions"}), "partitions");
  if (!listed) return report(listed.error(), RequestKind::kOther, options.topic);
  OrderedJson partitions = listed->at("partitions");
  if (options.partition >= partitions.size()) {
    return report(ExitStatus::kRefused,
                  fmt::format("{} has the partitions 0 to {}", options.topic, partitions.size() - 1));
  }
  if (options.partition) partitions = OrderedJson::array({partitions.at(*options.partition)});
  if (partitions.size() > 1 && is_offset(options.before)) {
    return report(ExitStatus::kUsage, "an offset belongs to one partition: choose it with --partition");
  }
  std::erase_if(partitions.get_ref<OrderedJson::array_t&>(), [&](const OrderedJson& one) {
    return !applies_to(options.before, one.at("partition").get<std::uint32_t>());
  });
  if (partitions.empty()) return report(ExitStatus::kUsage, "--before has no offset for any of the partitions");
  OrderedJson preview;
  std::uint64_t records = 0;
  for (OrderedJson& partition : partitions) {
    const auto counted = trim_partition(connection, options, partition, options.before, true);
    if (!counted) return report(counted.error(), RequestKind::kOther, options.topic);
    add_preview(preview, *counted);
    // While the user is asked, a position such as latest moves on.
    partition["before"] = counted_end(partition, *counted);
    if (partition.at("end").is_number()) {
      records += partition.at("end").get<std::uint64_t>() - partition.at("start").get<std::uint64_t>();
    }
  }
  for (OrderedJson& loss : preview.at("topics")) {
    loss["of_records"] = std::max(records, loss.at("of_records").get<std::uint64_t>());
  }
  if (options.preview.dry_run) return print_preview(json_line(preview), options.json);
  if (const std::string losses = preview_text(json_line(preview)); !losses.empty() && !options.preview.yes) {
    print_stderr("{}", losses);
    if (!is_interactive()) return report(ExitStatus::kUsage, "nothing was deleted: say --yes when it is meant");
    if (!agrees_to(connection, "Go on")) return report(ExitStatus::kRefused, "nothing was changed");
    if (topic.is_replaced()) return ExitStatus::kRefused;
  }
  return trim_as_counted(connection, options, partitions);
}

}  // namespace

ExitStatus trim_topic(client::Connection& connection, const TopicCommandOptions& options) {
  if (is_in_the_future(options.before)) {
    return report(ExitStatus::kUsage,
                  "nothing was trimmed: that time lies in the future; say latest when all records are to go");
  }
  if (!options.is_exact) return trim_segments(connection, options);
  const auto named = partition_named(connection, options.topic);
  if (!named) return trim_exactly(connection, options);
  if (options.partition.value_or(named->index) != named->index) {
    return report(ExitStatus::kUsage, "the topic's name and --partition name different partitions");
  }
  TopicCommandOptions of_partition = options;
  of_partition.topic = named->topic;
  of_partition.partition = named->index;
  return trim_exactly(connection, of_partition);
}

}  // namespace walrus::cli
