#include "cli/rewind.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <iterator>
#include <map>
#include <thread>

#include "base/standard_streams.h"
#include "cli/one_off.h"
#include "client/answer.h"
#include "protocol/name_word.h"
#include "walrus/client/partitions.h"

namespace walrus::cli {
namespace {

constexpr int kAttempts = 15;
constexpr auto kPauseBetweenAttempts = std::chrono::milliseconds(200);

/// The offset that the group reads next.
client::Result<std::uint64_t> position_of(client::Connection& connection, const std::string& topic,
                                          const std::string& group) {
  const auto reply = ask(connection, "CURSORS " + topic);
  if (!reply) return std::unexpected(reply.error());
  const auto groups = nlohmann::json::parse(*reply, nullptr, false);
  for (const auto& known : groups.is_array() ? groups : nlohmann::json::array()) {
    if (known.is_object() && known.value("group", std::string()) == group) {
      return known.value("offset", std::uint64_t{0});
    }
  }
  return std::unexpected(client::Error{.kind = client::ErrorKind::kServer, .text = "the group is gone"});
}

/// Transactions and compaction leave offsets without a record, which no other reader can have taken.
client::Result<bool> has_record_between(client::Connection& connection, const std::string& partition,
                                        std::uint64_t first, std::uint64_t end) {
  while (first < end) {
    const auto page = client::records_of(connection.call(fmt::format("FETCH {} {} max=1 bytes=1", partition, first)));
    if (!page) return std::unexpected(page.error());
    if (!page->empty()) return (*page)[0].offset < end;
    if (page->next_offset() <= first) return true;
    first = page->next_offset();
  }
  return false;
}

/// One attempt. Fails with the error of the request that failed.
client::Result<Unprinted> try_once(client::Connection& connection, const std::string& topic, const std::string& group,
                                   const std::vector<OffsetRange>& ranges) {
  const auto position = position_of(connection, topic, group);
  if (!position) return std::unexpected(position.error());
  Unprinted unprinted{.next = UINT64_MAX};
  auto range = ranges.rbegin();
  for (; range != ranges.rend(); ++range) {
    const auto is_theirs = has_record_between(connection, topic, range->end, std::min(unprinted.next, *position));
    if (!is_theirs) return std::unexpected(is_theirs.error());
    if (*is_theirs) break;
    unprinted.rewound += range->end - range->first;
    unprinted.next = std::min(unprinted.next, range->first);
  }
  if (range == ranges.rbegin()) return Unprinted{.lost = ranges, .reason = "others have read on since"};
  // Records from the position on will be delivered anyway.
  if (unprinted.next < *position) {
    const auto sought =
        ask(connection, fmt::format("SEEK {} {} {}", topic, protocol::name_word(group), unprinted.next));
    if (!sought) return std::unexpected(sought.error());
  }
  std::copy_if(ranges.begin(), range.base(), std::back_inserter(unprinted.lost),
               [&unprinted](const OffsetRange& earlier) { return earlier.end <= unprinted.next; });
  if (!unprinted.lost.empty()) unprinted.reason = "others have read records after them";
  return unprinted;
}

bool is_retriable_error(const client::Error& error) {
  return error.kind != client::ErrorKind::kServer || client::is_transient(error.text);
}

Unprinted rewind_partition(client::Connection& connection, const std::string& partition, const std::string& group,
                           const std::vector<OffsetRange>& ranges) {
  for (int attempt = 1;; ++attempt) {
    auto unprinted = try_once(connection, partition, group, ranges);
    if (unprinted) return std::move(*unprinted);
    if (attempt == kAttempts || !is_retriable_error(unprinted.error())) {
      return {.rewound = 0, .next = 0, .lost = ranges, .reason = unprinted.error().text};
    }
    std::this_thread::sleep_for(kPauseBetweenAttempts);
  }
}

}  // namespace

std::string unprinted_text(const Unprinted& unprinted, const std::string& topic) {
  std::string text;
  if (unprinted.rewound > 0) {
    text +=
        fmt::format("{} record{} not taken by the reader of stdout come{} again{}\n", with_commas(unprinted.rewound),
                    unprinted.rewound == 1 ? "" : "s", unprinted.rewound == 1 ? "s" : "",
                    unprinted.one_partition ? fmt::format(", from offset {} on", unprinted.next) : "");
  }
  constexpr std::size_t kMaxNamed = 10;
  for (std::size_t i = 0; i < std::min(unprinted.lost.size(), kMaxNamed); ++i) {
    const auto [first, end, partition] = unprinted.lost[i];
    const std::string which =
        end - first == 1 ? fmt::format("record {} was", first) : fmt::format("records {} to {} were", first, end - 1);
    text += fmt::format(
        "{} taken from the topic but could not be written, and will not come again: {}. To see what is missing: "
        "walrus-cli tail {} --from {} --max {}{}\n",
        which, unprinted.reason, client::partition_name(topic, partition), first, end - first,
        partition == 0 && !topic.contains('#') ? " --partition 0" : "");
  }
  if (unprinted.lost.size() > kMaxNamed) {
    text += fmt::format("the same of {} records in all\n", with_commas(records_in(unprinted.lost)));
  }
  return text;
}

std::uint64_t records_in(const std::vector<OffsetRange>& ranges) {
  std::uint64_t records = 0;
  for (const OffsetRange& range : ranges) records += range.end - range.first;
  return records;
}

Unprinted rewind(client::Connection& connection, const std::string& topic, const std::string& group,
                 const std::vector<OffsetRange>& ranges) {
  std::map<std::uint32_t, std::vector<OffsetRange>> partitions;
  for (const OffsetRange& range : ranges) partitions[range.partition].push_back(range);
  Unprinted all{.one_partition = partitions.size() <= 1};
  for (const auto& [partition, own] : partitions) {
    const Unprinted one = rewind_partition(connection, client::partition_name(topic, partition), group, own);
    all.rewound += one.rewound;
    all.next = one.next;
    all.lost.insert(all.lost.end(), one.lost.begin(), one.lost.end());
    if (!one.reason.empty()) all.reason = one.reason;
  }
  return all;
}

std::vector<OffsetRange> find_last_got(client::Connection& connection, const std::string& topic,
                                       std::string_view value) {
  std::vector<OffsetRange> found;
  const std::uint32_t partitions = count_partitions(connection, topic).value_or(1);
  for (std::uint32_t index = 0; index < partitions; ++index) {
    const std::string partition = client::partition_name(topic, index);
    const std::uint64_t next = position_of(connection, partition, kSharedGroup).value_or(0);
    if (next == 0) continue;
    const auto page = client::records_of(connection.call(fmt::format("FETCH {} {} max=1", partition, next - 1)));
    if (page && !page->empty() && (*page)[0].offset < next && (*page)[0].value == value) {
      found.push_back({.first = next - 1, .end = next, .partition = index});
    }
  }
  return found;
}

void print_consumed(const Progress& progress, const RecordOutput& output, const Unprinted& unprinted,
                    const std::string& topic, const nlohmann::ordered_json& last_fields) {
  if (progress.style() != Progress::Style::kJson) {
    const bool plain = progress.style() == Progress::Style::kPlain;
    if (plain) print_stderr("{}\n", rate_text(output.taken(), output.taken_bytes(), progress.seconds()));
    if (plain || !unprinted.lost.empty()) print_stderr("{}", unprinted_text(unprinted, topic));
    return;
  }
  nlohmann::ordered_json summary = rate_json(output.taken(), output.taken_bytes(), progress.seconds());
  summary["given_back"] = unprinted.rewound;
  summary["taken_not_written"] = records_in(unprinted.lost);
  summary["lost"] = nlohmann::ordered_json::array();
  for (const auto& [first, end, partition] : unprinted.lost) {
    nlohmann::ordered_json range = {{"first", first}, {"records", end - first}};
    if (partition != 0) range["partition"] = partition;
    summary["lost"].push_back(std::move(range));
  }
  summary.update(last_fields);
  print_stderr("{}\n", summary.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace));
}

}  // namespace walrus::cli
