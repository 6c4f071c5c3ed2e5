#include "cli/export.h"

#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <algorithm>
#include <filesystem>
#include <iostream>
#include <iterator>
#include <map>
#include <optional>
#include <ranges>
#include <tuple>
#include <utility>
#include <vector>

#include "cli/console.h"
#include "cli/inspect_metadata.h"
#include "cli/missing_offsets.h"
#include "cli/node_directory.h"
#include "cli/one_off.h"
#include "embedded/stored_catalog.h"
#include "io/posix_disk.h"
#include "metadata/service/stored_view.h"
#include "metadata/state/transactions/transactions.h"
#include "record_json/record.h"
#include "storage/layout.h"
#include "storage/offline_reader.h"
#include "storage/plain_batch.h"
#include "storage/record_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::cli {
namespace {

/// `partition` is null when the metadata does not know the id. `id` is empty when a single file is exported.
std::string exported_line(const storage::RecordView& record, std::optional<PartitionId> id,
                          const metadata::PartitionInfo* partition, bool in_doubt) {
  nlohmann::ordered_json line;
  if (partition != nullptr) {
    line["topic"] = partition->topic->name;
    line["partition"] = partition->index;
  } else if (id) {
    line["topic_id"] = id->value();
  }
  line["offset"] = record.offset.value();
  line["timestamp_ms"] = record.timestamp_ms;
  if (record.key) record_json::set_bytes(line, "key", record.key);
  for (const auto& [name, value, is_null] : storage::headers_of(record)) {
    record_json::add_header(line, name, is_null ? std::nullopt : std::optional(value));
  }
  record_json::set_bytes(line, "value", record.null_value ? std::nullopt : std::optional(record.value));
  if (in_doubt) line["transaction"] = "unknown";
  return line.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n";
}

/// How the transactions of a partition ended, by the markers on this node. It reads the partition when first asked.
class StoredOutcomes {
 public:
  StoredOutcomes(storage::OfflineReader reader, const std::vector<storage::SegmentKey>& keys)
      : reader_(std::move(reader)), keys_(keys) {}

  metadata::Outcome of(const storage::BatchHeader& batch, PartitionId id, const metadata::PartitionInfo* partition) {
    if (std::exchange(partition_, id) != id) read_markers(partition);
    const auto found = ended_.lower_bound({batch.producer_id, batch.base_offset});
    const bool known =
        found != ended_.end() && found->first.first == batch.producer_id && found->second.first <= batch.base_offset;
    return known ? found->second.outcome : metadata::Outcome::kNone;
  }

 private:
  struct Ended {
    // No batch is missing between this offset and the marker. A missing batch could be an earlier marker.
    Offset first;
    metadata::Outcome outcome;
  };

  void read_markers(const metadata::PartitionInfo* partition) {
    ended_.clear();
    Offset first;
    Offset next;
    for (const storage::SegmentKey key : keys_) {
      if (key.partition != partition_) continue;
      const metadata::SegmentInfo* segment = partition != nullptr ? partition->find(key.segment) : nullptr;
      // The export itself reports what cannot be read.
      std::ignore = reader_.read(key, [&](const SharedBytes& batch) -> Status {
        WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
        if (segment != nullptr && segment->sealed() && header.base_offset >= segment->end) return {};
        if (std::exchange(next, header.end_offset()) != header.base_offset) first = header.base_offset;
        if (!header.control() || !header.transactional()) return {};
        WALRUS_ASSIGN(const storage::Marker marker, storage::parse_marker(batch.view()));
        ended_[{header.producer_id, header.base_offset}] = {
            first, marker.commit ? metadata::Outcome::kCommit : metadata::Outcome::kAbort};
        return {};
      });
    }
  }

  storage::OfflineReader reader_;
  const std::vector<storage::SegmentKey>& keys_;
  std::optional<PartitionId> partition_;
  std::map<std::pair<std::int64_t, Offset>, Ended> ended_;  // by producer and offset of the marker
};

/// The batch's valid records: not aborted, not trimmed, and not past the end at which their segment was sealed.
Result<std::string> exported_lines(const SharedBytes& stored, storage::SegmentKey key,
                                   const metadata::PartitionInfo* partition, StoredOutcomes& outcomes, Offset from) {
  const metadata::SegmentInfo* segment = partition != nullptr ? partition->find(key.segment) : nullptr;
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(stored.view()));
  const bool is_cleaned = key.segment >= metadata::kFirstCleanedId;  // a cleaned segment has no aborted records
  const metadata::Outcome outcome = header.transactional() && !is_cleaned
                                        ? outcomes.of(header, key.partition, partition)
                                        : metadata::Outcome::kCommit;
  if (outcome == metadata::Outcome::kAbort) return std::string();
  storage::DecompressionBudget budget;
  WALRUS_ASSIGN(const SharedBytes batch, storage::plain(stored, budget));
  storage::BatchReader records(batch.view());
  for (std::string lines;;) {
    WALRUS_ASSIGN(const auto record, records.next());
    if (!record || (segment != nullptr && segment->sealed() && record->offset >= segment->end)) return lines;
    if (record->offset >= (partition != nullptr ? partition->start() : from)) {
      lines += exported_line(*record, key.partition, partition, outcome == metadata::Outcome::kNone);
    }
  }
}

/// Sorts the segments by offset, and drops those that compaction has replaced or has not yet swapped in.
std::vector<storage::SegmentKey> current_segments(std::vector<storage::SegmentKey> keys, const metadata::View& view) {
  std::erase_if(keys, [&](storage::SegmentKey key) {
    const metadata::PartitionPtr partition = view.find_partition(key.partition);
    return partition && (partition->has_dropped(key.segment) || key.segment >= partition->cleaning->next_id);
  });
  std::ranges::sort(keys, {}, [&](storage::SegmentKey key) {
    const metadata::PartitionPtr partition = view.find_partition(key.partition);
    const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
    return storage::SegmentKey{key.partition, segment != nullptr ? segment->number() : key.segment};
  });
  return keys;
}

/// Without the metadata, only their offsets tell the order of a compacted partition's segments. Of two that begin
/// together, the later one has replaced the other.
void sort_unknown_compacted(std::vector<storage::SegmentKey>& keys, const metadata::View& view,
                            storage::OfflineReader reader) {
  for (auto first = keys.begin(); first != keys.end();) {
    const PartitionId id = first->partition;
    const auto end = std::ranges::find_if(first, keys.end(), [id](auto key) { return key.partition != id; });
    if (!view.find_partition(id) && std::prev(end)->segment >= metadata::kFirstCleanedId) {
      std::map<storage::SegmentKey, Offset> bases;
      for (const storage::SegmentKey key : std::ranges::subrange(first, end)) {
        std::ignore = reader.read(key, [&](const SharedBytes& batch) -> Status {
          WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
          bases[key] = header.base_offset;
          return fail(ErrorCode::kConflict);  // ends the read
        });
      }
      std::ranges::sort(first, end, {}, [&](auto key) { return std::pair(bases[key], ~key.segment.value()); });
    }
    first = end;
  }
}

/// Adds the losses that a comparison of the segments with the metadata cannot show.
void add_hidden_losses(io::Disk& disk, const std::string& directory, const metadata::View& view, const auto& is_wanted,
                       std::vector<std::string>& gaps) {
  for (const auto& [id, loss] : find_losses_of_wal(disk, directory, view)) {
    if (is_wanted(view.find_partition(id).get())) gaps.push_back(loss);
  }
  const std::string witness = storage::layout::raft_witness(directory);
  for (const Error& error : metadata::check_stored_files(disk, directory + "/raft", witness)) {
    gaps.push_back("the metadata may lack topics and segments: " + error.detail);
  }
}

Result<ExitStatus> export_node(io::Disk& disk, const std::string& directory, const ExportOptions& options,
                               std::optional<PartitionId> only_id = {}) {
  const std::string& only = options.topic;
  if (is_running(disk, directory)) {
    return fail(ErrorCode::kLocked, directory + " is in use by a walrusd: stop it first");
  }
  const auto stored = metadata::read_stored_view(disk, directory + "/raft");
  if (!stored) print_error("topics have ids in place of names: " + stored.error().message());
  const metadata::ViewPtr view = stored.value_or(metadata::View::empty());
  if (!only.empty() && !view->find_partition(only)) {
    return fail(ErrorCode::kNotFound, directory + " has no topic " + only);
  }
  WALRUS_ASSIGN(storage::OfflineReader reader, storage::OfflineReader::open(disk, directory));
  const auto catalog = embedded::read_stored_catalog(reader);
  if (!catalog) print_error("the store's catalog cannot be read: " + catalog.error().message());
  bool whole = stored && catalog;
  std::vector<storage::SegmentKey> keys = current_segments(reader.segments(), *view);
  if (only_id) std::erase_if(keys, [&](storage::SegmentKey key) { return key.partition != only_id; });
  sort_unknown_compacted(keys, *view, reader);
  std::map<PartitionId, Offset> cleaned_ends;  // what a compacted segment has covered is not printed again
  StoredOutcomes outcomes(reader, keys);
  MissingOffsets missing(view, owner_of(disk, directory).value_or(NodeId()), catalog.value_or(std::nullopt));
  const auto is_wanted = [&](const metadata::PartitionInfo* partition) {
    if (only_id) return partition == nullptr || partition->id == only_id;
    return only.empty() || (partition != nullptr && (partition->name == only || partition->topic->name == only));
  };
  std::vector<std::string> suspects;
  for (const storage::SegmentKey key : keys) {
    const metadata::PartitionPtr partition = view->find_partition(key.partition);
    const bool is_catalog = key.partition == PartitionId();  // of an embedded store
    if (!is_wanted(partition.get()) || is_catalog || view->deleted_partitions().contains(key.partition)) continue;
    const metadata::SegmentInfo* const segment = partition ? partition->find(key.segment) : nullptr;
    const bool has_known_end = segment != nullptr && segment->sealed();  // then `missing` finds what it lacks
    if (const auto why = disk.read_file(storage::layout::segment_suspect(directory, key)); why && !has_known_end) {
      suspects.push_back(storage::layout::segment_log(directory, key) + " may lack records: " + *why);
    }
    ExitStatus printed = ExitStatus::kOk;
    const Status read = reader.read(key, [&](const SharedBytes& batch) -> Status {
      WALRUS_ASSIGN(const std::string lines,
                    exported_lines(batch, key, partition.get(), outcomes, cleaned_ends[key.partition]));
      WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
      missing.add(key, header);
      if (!partition && key.segment >= metadata::kFirstCleanedId) {
        cleaned_ends[key.partition] = std::max(cleaned_ends[key.partition], header.end_offset());
      }
      printed = print_text(lines);
      return printed == ExitStatus::kOk ? Status() : fail(ErrorCode::kIo);
    });
    if (printed != ExitStatus::kOk) return printed;
    if (!read) {
      print_error(fmt::format("topic with id {} segment {}: {}", key.partition, key.segment, read.error().message()));
    }
    whole = whole && read;
  }
  for (const std::string& damage : reader.damage()) print_error("damaged, and passed over: " + damage);
  std::vector<std::string> gaps = missing.find(is_wanted);
  gaps.insert(gaps.end(), suspects.begin(), suspects.end());
  if (stored) add_hidden_losses(disk, directory, *view, is_wanted, gaps);
  for (const std::string& gap : gaps) print_error(gap);
  if (const std::string caveat = missing.caveat(); !caveat.empty()) std::cerr << caveat << "\n";
  if (!gaps.empty() && !options.allow_missing) {
    return report(ExitStatus::kRefused, "the export is not complete; --allow-missing accepts that");
  }
  return whole && reader.damage().empty() ? ExitStatus::kOk : ExitStatus::kRefused;
}

/// Exports a single .log file, which does not say how its transactions ended.
ExitStatus export_file(io::Disk& disk, const ExportOptions& options) {
  if (!options.topic.empty()) return report(ExitStatus::kUsage, "--topic needs a directory");
  ExitStatus printed = ExitStatus::kOk;
  const auto damage =
      storage::OfflineReader::read_loose_file(disk, options.directory, [&](const SharedBytes& stored) -> Status {
        WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(stored.view()));
        storage::DecompressionBudget budget;
        WALRUS_ASSIGN(const SharedBytes batch, storage::plain(stored, budget));
        storage::BatchReader records(batch.view());
        for (std::string lines;;) {
          WALRUS_ASSIGN(const auto record, records.next());
          if (record) {
            lines += exported_line(*record, std::nullopt, nullptr, header.transactional());
            continue;
          }
          printed = print_text(lines);
          return printed == ExitStatus::kOk ? Status() : fail(ErrorCode::kIo);
        }
      });
  if (printed != ExitStatus::kOk) return printed;
  if (!damage) return report(ExitStatus::kUnreachable, damage.error().message());
  for (const std::string& each : *damage) print_error("damaged, and passed over: " + each);
  return damage->empty() ? ExitStatus::kOk : ExitStatus::kRefused;
}

/// The node's directory and the partition's id, if `path` is a folder in topics/.
std::optional<std::pair<std::string, PartitionId>> as_partition_folder(const std::string& path) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::canonical(path, error);
  const auto id = storage::layout::parse_topic(folder.filename().string());
  if (error || !id || folder.parent_path().filename() != "topics") return std::nullopt;
  return std::pair(folder.parent_path().parent_path().string(), PartitionId(*id));
}

}  // namespace

ExitStatus run_export(const ExportOptions& options) {
  io::PosixDisk disk({.use_io_uring = false});
  if (options.directory.ends_with(".log") && !disk.list(options.directory)) return export_file(disk, options);
  if (const auto folder = as_partition_folder(options.directory)) {
    if (!options.topic.empty()) return report(ExitStatus::kUsage, "--topic needs a node's directory");
    const Result<ExitStatus> status = export_node(disk, folder->first, options, folder->second);
    return status ? *status : report(ExitStatus::kUnreachable, status.error().detail);
  }
  const auto nodes = node_directories(disk, options.directory);
  if (nodes && nodes->size() > 1) {
    return report(ExitStatus::kUsage, fmt::format("{} holds {} nodes: name one, such as {}", options.directory,
                                                  nodes->size(), nodes->front()));
  }
  const Result<ExitStatus> status = nodes ? export_node(disk, nodes->front(), options) : fail(nodes.error());
  return status ? *status : report(ExitStatus::kUnreachable, status.error().detail);
}

}  // namespace walrus::cli
