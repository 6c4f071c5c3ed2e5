#include "cli/inspect_report.h"

#include <fmt/chrono.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <set>

#include "cli/progress.h"

namespace walrus::cli {
namespace {

using storage::LogInspection;
using storage::SegmentInspection;

std::string bytes_text(std::uint64_t bytes) { return as_bytes(static_cast<double>(bytes)); }

std::string counted(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", with_commas(count), noun, count == 1 ? "" : "s");
}

/// UTC, to the millisecond.
std::string time_text(std::int64_t unix_ms) {
  const std::chrono::sys_time<std::chrono::milliseconds> time{std::chrono::milliseconds(unix_ms)};
  const auto second = std::chrono::floor<std::chrono::seconds>(time);
  return fmt::format("{:%FT%T}.{:03}Z", second, (time - second).count());
}

std::string summary_line(const NodeInspection& node) {
  std::set<PartitionId> partitions;
  std::uint64_t records = 0;
  std::uint64_t bytes = 0;
  for (const SegmentInspection& segment : node.found.segments) {
    partitions.insert(segment.key.partition);
    records += segment.end - segment.base;
    bytes += segment.bytes;
  }
  return fmt::format("{}: {} of {}, {}, {}\n", node.directory, counted(node.found.segments.size(), "segment"),
                     counted(partitions.size(), "topic"), counted(records, "record"), bytes_text(bytes));
}

std::string segment_line(const SegmentInspection& segment) {
  return fmt::format("{:>8} {:>8} {:>14} {:>14} {:>12} {:>10}  {:<7} {:>7}{}\n", segment.key.partition.value(),
                     segment.key.segment.value(), segment.base.value(), segment.end.value(), segment.end - segment.base,
                     bytes_text(segment.bytes), segment.sealed ? "sealed" : "open", segment.index_entries,
                     segment.damage.empty() && segment.suspect.empty() ? "" : "  DAMAGED");
}

std::string codec_name(storage::Codec codec) {
  switch (codec) {
    case storage::Codec::kNone:
      return "none";
    case storage::Codec::kGzip:
      return "gzip";
    case storage::Codec::kSnappy:
      return "snappy";
    case storage::Codec::kLz4:
      return "lz4";
    case storage::Codec::kZstd:
      return "zstd";
  }
  return fmt::format("unknown ({})", static_cast<unsigned>(codec));
}

/// Describes the attributes that only batches of Kafka clients have.
std::string special_text(const storage::BatchHeader& header) {
  std::string text;
  if (header.codec() != storage::Codec::kNone) text += ", " + codec_name(header.codec());
  if (header.transactional()) text += ", of a transaction";
  if (header.control()) text += ", control batch";
  return text;
}

std::string batch_lines(const std::vector<ListedBatch>& batches) {
  std::string lines;
  for (const auto& [header, position] : batches) {
    lines += fmt::format("{:>17} {:>14} {:>14} {:>12} {:>10}  at byte {}, newest {}{}\n", "batch",
                         header.base_offset.value(), header.end_offset().value(), header.records,
                         bytes_text(header.size), position, time_text(header.max_timestamp_ms), special_text(header));
  }
  return lines;
}

std::string wal_lines(const LogInspection& wal) {
  const std::string replay = wal.batches == 0
                                 ? "nothing to replay"
                                 : fmt::format("the next start replays {} in {}",
                                               wal.batches == 1 ? "1 batch" : with_commas(wal.batches) + " batches",
                                               counted(wal.groups, "group"));
  std::string lines =
      fmt::format("log of shard {}: {}, {}; {}", wal.shard, counted(wal.files, "file"), bytes_text(wal.bytes), replay);
  if (wal.torn_bytes > 0) lines += fmt::format("; {} of an unfinished write at its end", bytes_text(wal.torn_bytes));
  return lines + "\n";
}

std::string promise_lines(const storage::PromisesInspection& promises) {
  std::string lines;
  for (const auto& [key, epoch] : promises.promised) {
    lines += fmt::format("promise: topic {} segment {} takes nothing below epoch {}\n", key.partition.value(),
                         key.segment.value(), epoch.value());
  }
  if (promises.lost_through) {
    lines += fmt::format("promises of topics up to {} may be lost: their open segments take nothing\n",
                         promises.lost_through->value());
  }
  return lines;
}

std::string damage_lines(const NodeInspection& node) {
  std::string lines;
  for (const SegmentInspection& segment : node.found.segments) {
    for (const std::string& damage : segment.damage) lines += "damage: " + damage + "\n";
    if (!segment.index_damage.empty()) lines += "the node rebuilds the index " + segment.index_damage + "\n";
    if (!segment.suspect.empty()) {
      lines += fmt::format("suspect: topic {} segment {}: {}\n", segment.key.partition.value(),
                           segment.key.segment.value(), segment.suspect);
    }
  }
  for (const LogInspection& wal : node.found.logs) {
    for (const std::string& damage : wal.damage) lines += "damage: " + damage + "\n";
  }
  for (const std::string& damage : node.found.promises.damage) lines += "damage: " + damage + "\n";
  for (const std::string& damage : node.found.damage) lines += "damage: " + damage + "\n";
  for (const std::string& missing : node.missing) lines += "damage: " + missing + "\n";
  for (const std::string& name : node.found.quarantined) lines += "in quarantine: " + name + "\n";
  for (const std::string& path : node.found.unknown) lines += "not made by walrusd: " + path + "\n";
  if (!node.damaged()) lines += node.verified ? "no damage\n" : "no damage seen (every byte: --verify)\n";
  return lines;
}

/// Kafka clients send -1, which means none.
nlohmann::ordered_json epoch_json(std::uint32_t epoch) {
  return epoch == std::numeric_limits<std::uint32_t>::max() ? nlohmann::ordered_json() : nlohmann::ordered_json(epoch);
}

nlohmann::ordered_json batches_json(const std::vector<ListedBatch>& batches) {
  auto json = nlohmann::ordered_json::array();
  for (const auto& [header, position] : batches) {
    json.push_back({{"base_offset", header.base_offset.value()},
                    {"records", header.records},
                    {"bytes", header.size},
                    {"position", position},
                    {"epoch", epoch_json(header.leader_epoch)},
                    {"first_timestamp_ms", header.first_timestamp_ms},
                    {"max_timestamp_ms", header.max_timestamp_ms},
                    {"producer_id", header.producer_id},
                    {"codec", codec_name(header.codec())},
                    {"transactional", header.transactional()},
                    {"control", header.control()}});
  }
  return json;
}

nlohmann::ordered_json promises_json(const storage::PromisesInspection& promises) {
  auto promised = nlohmann::ordered_json::array();
  for (const auto& [key, epoch] : promises.promised) {
    promised.push_back(
        {{"topic_id", key.partition.value()}, {"segment_id", key.segment.value()}, {"epoch", epoch.value()}});
  }
  auto lost = nlohmann::ordered_json();
  if (promises.lost_through) lost = promises.lost_through->value();
  return {{"promised", std::move(promised)}, {"lost_through_topic", std::move(lost)}, {"damage", promises.damage}};
}

nlohmann::ordered_json segment_json(const SegmentInspection& segment) {
  return {{"topic_id", segment.key.partition.value()},
          {"segment_id", segment.key.segment.value()},
          {"base_offset", segment.base.value()},
          {"end_offset", segment.end.value()},
          {"bytes", segment.bytes},
          {"sealed", segment.sealed},
          {"index_entries", segment.index_entries},
          {"batches_checked", segment.batches_checked},
          {"suspect", segment.suspect.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(segment.suspect)},
          {"damage", segment.damage},
          {"index_damage",
           segment.index_damage.empty() ? nlohmann::ordered_json() : nlohmann::ordered_json(segment.index_damage)}};
}

}  // namespace

std::string inspect_text(const NodeInspection& node) {
  std::string text = summary_line(node);
  if (!node.found.segments.empty()) {
    text += fmt::format("{:>8} {:>8} {:>14} {:>14} {:>12} {:>10}  {:<7} {:>7}\n", "topic", "segment", "base", "end",
                        "records", "size", "state", "index");
  }
  for (std::size_t i = 0; i < node.found.segments.size(); ++i) {
    text += segment_line(node.found.segments[i]);
    if (i < node.batches.size()) text += batch_lines(node.batches[i]);
  }
  for (const LogInspection& wal : node.found.logs) text += wal_lines(wal);
  text += promise_lines(node.found.promises);
  text += damage_lines(node);
  if (node.verified) {
    const double rate = static_cast<double>(node.found.bytes_read) / std::max(node.seconds, 1e-6);
    text += fmt::format("read {} in {:.3f} s, {}/s\n", bytes_text(node.found.bytes_read), node.seconds, as_bytes(rate));
  }
  return text;
}

nlohmann::ordered_json inspect_json(const NodeInspection& node) {
  auto segments = nlohmann::ordered_json::array();
  for (std::size_t i = 0; i < node.found.segments.size(); ++i) {
    segments.push_back(segment_json(node.found.segments[i]));
    if (i < node.batches.size()) segments.back()["batches"] = batches_json(node.batches[i]);
  }
  auto logs = nlohmann::ordered_json::array();
  for (const LogInspection& wal : node.found.logs) {
    logs.push_back({{"shard", wal.shard},
                    {"files", wal.files},
                    {"bytes", wal.bytes},
                    {"groups", wal.groups},
                    {"batches", wal.batches},
                    {"torn_bytes", wal.torn_bytes},
                    {"damage", wal.damage}});
  }
  return {
      {"directory", node.directory},     {"running", node.running}, {"verified", node.verified},
      {"damaged", node.damaged()},       {"seconds", node.seconds}, {"bytes_read", node.found.bytes_read},
      {"segments", std::move(segments)}, {"logs", std::move(logs)}, {"promises", promises_json(node.found.promises)},
      {"damage", node.found.damage},     {"missing", node.missing}, {"quarantined", node.found.quarantined},
      {"unknown", node.found.unknown}};
}

}  // namespace walrus::cli
