#include "storage/inspect.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/limits.h"
#include "base/state_files.h"
#include "storage/layout.h"
#include "storage/lengths/node_lengths.h"
#include "storage/promises/promise_table.h"
#include "storage/recovery/recovery.h"
#include "storage/segment/content_hash.h"
#include "storage/segment/file_ends.h"
#include "storage/segment/segment_index.h"
#include "storage/segment/segment_scan.h"
#include "storage/shard_store.h"
#include "storage/state_file_checks.h"
#include "storage/wal/wal_reader.h"
#include "storage/wal_start.h"

namespace walrus::storage {
namespace {

class Inspector {
 public:
  Inspector(io::Disk& disk, const std::string& directory, const InspectOptions& options)
      : disk_(disk), directory_(directory), options_(options) {}

  Result<Inspection> run() {
    WALRUS_ASSIGN(const auto names, disk_.list(directory_));
    WALRUS_TRY(read_promises(layout::node_promises(directory_)));
    for (const std::string& name : names) {
      if (const auto shard = layout::parse_shard(name)) {
        WALRUS_TRY(read_promises(layout::shard_promises(directory_, *shard)));
      }
    }
    WALRUS_ASSIGN(const auto shards, list_wals(disk_, directory_));
    WALRUS_TRY(lengths_.load(shards, result_.damage));
    for (const std::uint64_t shard : shards) WALRUS_TRY(inspect_wal(shard));
    for (const auto& [key, epoch] : promises_.entries()) {
      if (epoch != Epoch()) result_.promises.promised[key] = epoch;
    }
    result_.promises.lost_through = promises_.lost_through();
    WALRUS_TRY(check_text_files());
    WALRUS_TRY(find_unknown());
    WALRUS_ASSIGN(const auto keys, list_segments(disk_, directory_));
    for (const SegmentKey key : keys) WALRUS_TRY(inspect_segment(key));
    find_short_segments();
    if (auto quarantined = disk_.list(layout::quarantine_directory(directory_))) result_.quarantined = *quarantined;
    return std::move(result_);
  }

  Result<SegmentInspection> run(SegmentKey key) {
    WALRUS_TRY(inspect_segment(key));
    return std::move(result_.segments.back());
  }

 private:
  Status read_promises(const std::string& path) {
    WALRUS_ASSIGN(const bool there, disk_.exists(path));
    if (!there) return {};
    WALRUS_ASSIGN(const std::string bytes, disk_.read_file(path));
    if (const auto table = PromiseTable::decode(bytes)) {
      promises_.merge(*table);
    } else {
      result_.promises.damage.push_back(path + ": " + table.error().detail);
    }
    return {};
  }

  /// Damage of the other state files is reported with the promises, the lengths and the WALs.
  Status check_text_files() {
    WALRUS_ASSIGN(const auto files, list_state_files(disk_, directory_));
    for (const StoredStateFile& stored : files) {
      const StateFileRow::Codec codec = row_of(stored.file).codec;
      if (codec != StateFileRow::Codec::kText && codec != StateFileRow::Codec::kJson) continue;
      const auto checked = read_state_file(disk_, stored);
      if (!checked && !is_fault_of_file(checked.error())) return fail(checked.error());
      if (!checked) result_.damage.push_back(checked.error().detail);
      // Older versions wrote no second copies, so only a lone second copy proves a loss.
      const StateFileRow& row = row_of(stored.file);
      if (!row.is_witness || !row.copy) continue;
      const std::string original = state_path(directory_, *row.copy);
      if (!disk_.exists(original).value_or(true)) result_.damage.push_back(original + " is gone");
    }
    return {};
  }

  /// Batches that are still in a WAL need not be in their segment file yet, but all earlier batches must be.
  void find_short_segments() {
    for (const auto& [key, synced] : lengths_.table()) {
      const std::uint64_t needed = logged_.contains(key) ? std::min(synced, logged_.at(key)) : synced;
      const auto found = std::ranges::lower_bound(result_.segments, key, {}, &SegmentInspection::key);
      const bool has_file = found != result_.segments.end() && found->key == key;
      if (needed == 0 || (has_file && (found->sealed || found->bytes >= needed))) continue;
      result_.short_segments.emplace(
          key, fmt::format("{}: {} of {} synced bytes are left", layout::segment_log(directory_, key),
                           has_file ? found->bytes : 0, synced));
    }
  }

  /// The newest promises and batches are in the WALs only.
  Status take_entry(const wal::EntryView& entry) {
    const SegmentKey key = entry.header.key;
    if (entry.header.kind != wal::EntryKind::kPromise) logged_.try_emplace(key, entry.header.position);
    switch (entry.header.kind) {
      case wal::EntryKind::kBatch:
        if (const auto batch = parse_batch_header(entry.batch)) result_.logged_ends[key] = batch->end_offset();
        if (torn_from_.contains(key)) torn_from_[key] = entry.header.position + entry.batch.size();
        break;
      case wal::EntryKind::kReference:
        torn_from_[key] = entry.header.position;
        break;
      case wal::EntryKind::kPromise:
        promises_.promise(key, Epoch(entry.header.position));
        break;
      case wal::EntryKind::kRemove:
        result_.logged_ends.erase(key);
        promises_.remove(key);
        if (entry.header.position != 0) promises_.promise(key, Epoch(entry.header.position));
        [[fallthrough]];
      case wal::EntryKind::kTruncate:
        torn_from_.erase(key);
        logged_[key] = 0;
    }
    return {};
  }

  /// With --wal-dir the log is a link. The log behind it may be intact though not mounted, or look intact though it is
  /// the wrong one.
  Status check_link_to_wal(std::uint64_t shard) {
    const std::string wal = layout::wal_directory(directory_, shard);
    if (wal_pairing(disk_, wal, directory_, shard) == WalPairing::kOtherStart) {
      return fail(ErrorCode::kIdentityRefused,
                  fmt::format("{} leads to a write-ahead log that was not last used with this data directory: it is "
                              "another node's, or of another time. Mount the right volume of --wal-dir, or change the "
                              "links {}/shard_*/wal to lead to it. To do without its records, delete them",
                              wal, directory_));
    }
    // A name that is listed and does not exist is a link that leads nowhere.
    const std::string parent = layout::shard_directory(directory_, shard);
    for (const std::string& name : disk_.list(parent).value_or(std::vector<std::string>())) {
      if (fmt::format("{}/{}", parent, name) != wal || disk_.exists(wal).value_or(true)) continue;
      return fail(ErrorCode::kNotFound, wal + " is a link to a missing directory: mount the volume of --wal-dir");
    }
    return {};
  }

  Status inspect_wal(std::uint64_t shard) {
    LogInspection log{.shard = shard};
    const std::string directory = layout::wal_directory(directory_, shard);
    WALRUS_TRY(check_link_to_wal(shard));
    for (const std::string& name : disk_.list(directory).value_or(std::vector<std::string>())) {
      if (!layout::parse_slot(name)) continue;
      ++log.files;
      WALRUS_ASSIGN(auto file, disk_.open(directory + "/" + name, {.mode = io::OpenOptions::Mode::kRead}, nullptr));
      WALRUS_ASSIGN(const std::uint64_t size, file->size());
      log.bytes += size;
    }
    WALRUS_ASSIGN(const wal::Survey survey, wal::survey_shard(disk_, directory_, shard));
    const wal::Plan plan = wal::plan(survey);
    log.groups = plan.replay.size();
    for (const wal::GroupLocation& location : plan.replay) log.batches += location.header.entries;
    log.torn_bytes = plan.torn_bytes;
    log.unsynced = survey.checkpoint.unsynced;
    log.damage = survey.damage;
    for (const wal::Damage& damage : plan.damage) log.damage.push_back(damage.text(directory));
    result_.logs.push_back(std::move(log));
    return wal::replay(disk_, survey, plan, [this](const wal::EntryView& entry) { return take_entry(entry); });
  }

  Status find_unknown() {
    const std::string root = layout::topics_directory(directory_);
    const auto partitions = disk_.list(root);
    if (!partitions) return partitions.error().code == ErrorCode::kNotFound ? Status() : fail(partitions.error());
    for (const std::string& partition : *partitions) {
      if (partition.starts_with("probe_")) continue;
      const auto names = disk_.list(root + "/" + partition);
      if (!layout::parse_topic(partition) || !names) {
        result_.unknown.push_back(root + "/" + partition);
        continue;
      }
      for (const std::string& name : *names) {
        const std::string stem = name.substr(0, name.rfind('.'));
        const bool ours = (name == stem + ".log" || name == stem + ".idx" || name == stem + ".suspect") &&
                          layout::parse_segment(stem + ".log");
        if (ours || find_state_file(fmt::format("topics/{}/{}", partition, name)) != nullptr) continue;
        result_.unknown.push_back(root + "/" + partition + "/" + name);
      }
    }
    return {};
  }

  Status inspect_segment(SegmentKey key) {
    SegmentInspection segment{.key = key};
    const std::string path = layout::segment_log(directory_, key);
    WALRUS_ASSIGN(auto log, disk_.open(path, {.mode = io::OpenOptions::Mode::kRead}, nullptr));
    WALRUS_ASSIGN(segment.bytes, log->size());
    WALRUS_ASSIGN(segment.base, read_base(disk_, *log, path));
    segment.end = segment.base;
    if (auto suspect = disk_.read_file(layout::segment_suspect(directory_, key))) segment.suspect = *suspect;

    SegmentIndex index(key, segment.base, limits::kIndexIntervalBytes);
    OffsetPosition from{segment.base, 0};
    if (auto bytes = disk_.read_file(layout::segment_index(directory_, key))) {
      if (const std::string damage = options_.verify ? index.find_damage(*bytes) : ""; !damage.empty()) {
        segment.index_damage = layout::segment_index(directory_, key) + ": " + damage;
      }
      const auto footer = index.decode(*bytes);
      segment.sealed = footer && footer->bytes == segment.bytes;
      segment.index_entries = index.entries().size();
      if (segment.sealed && !options_.verify) {
        segment.end = footer->end;
        result_.segments.push_back(std::move(segment));
        return {};
      }
      const IndexEntry last = index.last_before(segment.bytes);
      if (!options_.verify) from = {last.offset, last.position};
    }
    WALRUS_TRY(walk(*log, path, from, segment));
    result_.segments.push_back(std::move(segment));
    return {};
  }

  /// Checks the batches up to the end of the file, also those after damage.
  Status walk(io::File& log, const std::string& path, OffsetPosition from, SegmentInspection& segment) {
    const auto visit = [&](const BatchHeader& batch, std::uint64_t) {
      ++segment.batches_checked;
      if (options_.verify) segment.hash = extend_hash(segment.hash, batch);
      result_.bytes_read += batch.size;
      if (options_.progress) options_.progress(result_.bytes_read);
    };
    const auto referenced = torn_from_.find(segment.key);
    const std::uint64_t torn_from = referenced == torn_from_.end() ? UINT64_MAX : referenced->second;
    while (true) {
      WALRUS_ASSIGN(const ScanEnd scan, scan_batches(log, from, segment.bytes, visit));
      segment.end = scan.end.offset;
      if (scan.damage.empty()) break;
      if (scan.end.position >= torn_from) {
        segment.bytes = scan.end.position;
        break;
      }
      WALRUS_ASSIGN(const auto next, find_next_batch(log, scan.end, segment.bytes));
      segment.damage.push_back(fmt::format(
          "{} at {} to {}, offsets {} to {}: {}", path, scan.end.position, next ? next->position : segment.bytes,
          scan.end.offset, next ? fmt::format("{}", next->offset.value() - 1) : std::string("the end"), scan.damage));
      if (!next || next->position > torn_from) break;
      from = *next;
    }
    return {};
  }

  io::Disk& disk_;
  const std::string& directory_;
  const InspectOptions& options_;
  Inspection result_;
  PromiseTable promises_;
  NodeLengths lengths_{disk_, directory_};
  std::map<SegmentKey, std::uint64_t> logged_;     // by segment: a WAL changes its file from this position on
  std::map<SegmentKey, std::uint64_t> torn_from_;  // by segment: where a torn run of WAL bypass writes may begin
};

}  // namespace

Offset Inspection::end_of(SegmentKey key, Offset base) const {
  Offset end = base;
  const auto segment = std::ranges::lower_bound(segments, key, {}, &SegmentInspection::key);
  if (segment != segments.end() && segment->key == key) end = std::max(end, segment->end);
  if (const auto logged = logged_ends.find(key); logged != logged_ends.end()) end = std::max(end, logged->second);
  return end;
}

bool Inspection::damaged() const {
  const auto has_damage = [](const auto& part) { return !part.damage.empty(); };
  return !damage.empty() || !short_segments.empty() || has_damage(promises) || std::ranges::any_of(logs, has_damage) ||
         std::ranges::any_of(segments, has_damage) ||
         std::ranges::any_of(segments, [](const SegmentInspection& segment) { return !segment.suspect.empty(); });
}

Result<Inspection> inspect(io::Disk& disk, const std::string& directory, const InspectOptions& options) {
  return Inspector(disk, directory, options).run();
}

Result<SegmentInspection> inspect_segment_file(io::Disk& disk, const std::string& directory, SegmentKey key) {
  const InspectOptions options;
  return Inspector(disk, directory, options).run(key);
}

Result<std::string> list_batches(io::Disk& disk, const std::string& directory, SegmentKey key,
                                 const std::function<void(const BatchHeader& batch, std::uint64_t position)>& visit) {
  WALRUS_ASSIGN(auto log,
                disk.open(layout::segment_log(directory, key), {.mode = io::OpenOptions::Mode::kRead}, nullptr));
  WALRUS_ASSIGN(const std::uint64_t size, log->size());
  WALRUS_ASSIGN(const Offset base, read_base(disk, *log, layout::segment_log(directory, key)));
  WALRUS_ASSIGN(ScanEnd scan, scan_batches(*log, {base, 0}, size, visit));
  return std::move(scan.damage);
}

}  // namespace walrus::storage
