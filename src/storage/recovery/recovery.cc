#include "storage/recovery/recovery.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/log.h"
#include "base/partition_names.h"
#include "storage/layout.h"
#include "storage/quarantine.h"
#include "storage/record_batch.h"

namespace walrus::storage {
namespace {

// Batches of a segment are gathered into larger writes. This bounds the memory for all segments.
constexpr std::size_t kMaxGathered = 64 * limits::kMiB;
/// A start replaces some small files, and may need one more file for the Raft log.
constexpr std::uint64_t kStartBytes = 2 * limits::kMiB;
/// Min size of a WAL file after shrinking: space for the entries that trim and delete partitions.
constexpr std::uint64_t kMinWalFileBytes = 256 * limits::kKiB;

/// Frees the WAL space that holds no valid group: zeros written ahead, and spare files. A damaged WAL stays as it is.
Status shrink_wal(io::Disk& disk, const std::string& directory, std::uint64_t shard) {
  WALRUS_ASSIGN(wal::Survey survey, wal::survey_shard(disk, directory, shard));
  if (!survey.damage.empty() || !wal::plan(survey).damage.empty()) return {};
  if (survey.witness && !survey.witness->files.empty()) {
    for (wal::Witness::File& file : survey.witness->files) file.bytes = 0;
    WALRUS_TRY(wal::write_witness(disk, directory, shard, *survey.witness));
  }
  std::vector<std::uint64_t> ends(survey.files.size(), kMinWalFileBytes);
  for (const wal::GroupLocation& group : survey.groups) {
    ends[group.file_index] = std::max<std::uint64_t>(ends[group.file_index], group.position + group.header.size());
  }
  for (std::size_t i = 0; i < ends.size(); ++i) {
    if (survey.files[i].size <= ends[i]) continue;
    WALRUS_ASSIGN(const auto file,
                  disk.open(survey.files[i].path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr));
    WALRUS_TRY(file->truncate(ends[i]));
    WALRUS_TRY(file->sync());
  }
  return {};
}

/// Whether a recovery seems to have merged the files of promises: the node's file is intact but not the one that the
/// witnesses name, and no shard has a file.
bool promises_look_gathered(io::Disk& disk, const std::string& directory,
                            const std::map<std::uint64_t, wal::PromiseFiles>& witnessed) {
  const std::string bytes = disk.read_file(layout::node_promises(directory)).value_or("");
  return PromiseTable::decode(bytes) && std::ranges::none_of(witnessed, [&](const auto& shard) {
           return shard.second.node_crc == PromiseTable::crc_of(bytes) ||
                  disk.exists(layout::shard_promises(directory, shard.first)).value_or(true);
         });
}

/// What the shards' witnesses say of the files of promises. A damaged witness is reported with its WAL.
///
/// An older version that refuses to start on the metadata has run its recovery first, without updating the witnesses.
/// That changes two files, which a single fault would not: the node's promises, and a shard's promises or checkpoint.
/// In that case the witnesses are ignored.
std::map<std::uint64_t, wal::PromiseFiles> witnessed_promise_files(io::Disk& disk, const std::string& directory,
                                                                   const std::vector<std::uint64_t>& shards) {
  std::map<std::uint64_t, wal::PromiseFiles> witnessed;
  bool had_any_to_gather = false;
  for (const std::uint64_t shard : shards) {
    const auto witness = wal::read_witness(disk, directory, shard).value_or(std::nullopt);
    const auto bytes = disk.read_file(layout::wal_checkpoint(layout::wal_directory(directory, shard)));
    const auto checkpoint = wal::decode_checkpoint(bytes.value_or("")).value_or(wal::Checkpoint());
    if (!witness || !witness->describes(checkpoint)) continue;
    witnessed[shard] = witness->promises;
    had_any_to_gather |= witness->promises.has_shard_file || checkpoint.first_group > witness->checkpoint.first_group;
  }
  if (had_any_to_gather && promises_look_gathered(disk, directory, witnessed)) witnessed.clear();
  return witnessed;
}

/// Before recovery changes the files of promises, the witnesses stop naming them.
Status forget_promise_files(io::Disk& disk, const std::string& directory, const std::vector<std::uint64_t>& shards) {
  for (const std::uint64_t shard : shards) {
    auto witness = wal::read_witness(disk, directory, shard);
    if (!witness && witness.error().code != ErrorCode::kCorrupt) return fail(witness.error());
    if (!witness || !*witness || (*witness)->promises == wal::PromiseFiles()) continue;
    (*witness)->promises = {};
    WALRUS_TRY(wal::write_witness(disk, directory, shard, **witness));
  }
  return {};
}

}  // namespace

Result<std::vector<std::uint64_t>> list_wals(io::Disk& disk, const std::string& directory) {
  std::set<std::uint64_t> shards;
  WALRUS_ASSIGN(const auto names, disk.list(directory));
  for (const std::string& name : names) {
    const auto shard = layout::parse_shard(name);
    if (!shard) continue;
    WALRUS_ASSIGN(const bool has_wal, disk.exists(layout::wal_directory(directory, *shard)));
    if (has_wal) shards.insert(*shard);
  }
  const auto witnesses = disk.list(layout::witness_directory(directory));
  if (!witnesses && witnesses.error().code != ErrorCode::kNotFound) return fail(witnesses.error());
  for (const std::string& name : witnesses.value_or(std::vector<std::string>())) {
    if (const auto shard = layout::parse_shard(name)) shards.insert(*shard);
  }
  return std::vector<std::uint64_t>(shards.begin(), shards.end());
}

WalRecovery::WalRecovery(io::Disk& disk, const std::string& directory, std::uint64_t shard, NodePromises& promises,
                         NodeLengths& lengths, RecoveryReport& report)
    : disk_(disk),
      directory_(directory),
      wal_directory_(layout::wal_directory(directory, shard)),
      shard_(shard),
      promises_(promises),
      lengths_(lengths),
      report_(report) {}

Status WalRecovery::run() {
  WALRUS_ASSIGN(wal::Survey survey, wal::survey_shard(disk_, directory_, shard_));
  std::ranges::copy(survey.damage, std::back_inserter(report_.damage));
  const wal::Plan plan = wal::plan(survey);
  const bool empty = survey.groups.empty() && survey.damage.empty() && plan.damage.empty();
  if (!empty) WALRUS_TRY(replay_wal(survey, plan));
  report_.weaker_fsync |= survey.checkpoint.unsynced;
  if (survey.checkpoint.unsynced) WALRUS_TRY(cut_unsynced());
  WALRUS_TRY(promises_.save());
  WALRUS_TRY(promises_.drop_shard(shard_));
  WALRUS_TRY(lengths_.save(shard_));
  if (empty && !survey.checkpoint.unsynced) return {};
  if (!survey.damage.empty()) WALRUS_TRY(disk_.make_durable_directories(wal_directory_));
  const wal::Checkpoint checkpoint{.log_id = survey.checkpoint.log_id,
                                   .first_file = plan.next_file,
                                   .first_group = plan.next_group,
                                   .unsynced = false};
  WALRUS_TRY(disk_.replace_file(layout::wal_checkpoint(wal_directory_), wal::encode_checkpoint(checkpoint)));
  if (survey.witness || !survey.damage.empty()) {
    WALRUS_TRY(wal::write_witness(disk_, directory_, shard_, {.checkpoint = checkpoint}));
  }
  // The files are quarantined last: until the WAL counts as empty, a second run needs all of it.
  return plan.damage.empty() && refused_.empty() ? Status() : quarantine(survey);
}

Status WalRecovery::replay_wal(const wal::Survey& survey, const wal::Plan& plan) {
  std::set<std::size_t> files;
  for (const wal::GroupLocation& location : plan.replay) {
    files.insert(location.file_index);
    report_.log_bytes += location.header.size();
  }
  report_.log_files += files.size();
  report_.torn_bytes_cut += plan.torn_bytes;
  for (const wal::Damage& damage : plan.damage) report_.damage.push_back(damage.text(wal_directory_));

  const bool lost_groups = !plan.damage.empty();
  WALRUS_TRY(
      wal::replay(disk_, survey, plan, [&](const wal::EntryView& entry) { return replay_entry(entry, lost_groups); }));
  for (const auto& [key, why] : refused_) report_.damage.push_back(why + "; nothing more of this segment is replayed");
  WALRUS_TRY(finish_segments(lost_groups, survey.checkpoint.unsynced));
  if (!orphaned_.empty()) WALRUS_TRY(keep_orphaned_batches(survey, plan));
  if (lost_groups) {
    WALRUS_TRY(mark_others_suspect());
    promises_.lose_records();
    const auto has_promises = [](const wal::GroupLocation& location) {
      return (location.header.flags & wal::kFlagPromises) != 0;
    };
    if (promises_.any() || std::ranges::any_of(survey.groups, has_promises)) promises_.lose();
  }
  return {};
}

Status WalRecovery::replay_entry(const wal::EntryView& entry, bool lost_groups) {
  const SegmentKey key = entry.header.key;
  promises_.note(key);
  lengths_.note(entry);
  if (entry.header.kind == wal::EntryKind::kPromise) {
    promises_.promise(key, Epoch(entry.header.position));
    return {};
  }
  return replay_to_file(entry, lost_groups);
}

Status WalRecovery::replay_to_file(const wal::EntryView& entry, bool lost_groups) {
  const SegmentKey key = entry.header.key;
  const auto [found, added] = segments_.try_emplace(key, disk_, directory_, key, entry.header.base);
  SegmentReplay& segment = found->second;
  gathered_ -= segment.gathered();
  if (entry.header.kind == wal::EntryKind::kRemove) {
    promises_.remove(key);
    if (entry.header.position != 0) promises_.promise(key, Epoch(entry.header.position));
    WALRUS_TRY(segment.remove());
    segments_.erase(found);
    refused_.erase(key);
    return note_changed(key.partition);
  }
  if (entry.header.kind == wal::EntryKind::kTruncate) {
    WALRUS_ASSIGN(const bool cut, segment.truncate(entry.header.position, lost_groups));
    if (cut) refused_.erase(key);
    return {};
  }
  if (refused_.contains(key)) return {};
  const bool is_batch = entry.header.kind == wal::EntryKind::kBatch;
  const Status added_to = is_batch ? segment.add(entry.header.position, entry.batch, lost_groups)
                                   : segment.add_reference(entry.header.position, lost_groups);
  if (!added_to) {
    if (added_to.error().code != ErrorCode::kCorrupt) return added_to;
    refused_[key] = added_to.error().detail;
  }
  gathered_ += segment.gathered();
  if (is_batch) {
    ++report_.batches_replayed;
    note_logged_batch(report_.transactions, key, entry.batch);
  }
  return limit_memory();
}

Status WalRecovery::note_changed(PartitionId partition) {
  std::string directory = layout::topic_directory(directory_, partition);
  WALRUS_ASSIGN(const bool there, disk_.exists(directory));
  if (there) changed_directories_.insert(std::move(directory));
  return {};
}

Status WalRecovery::limit_memory() {
  if (gathered_ <= kMaxGathered) return {};
  for (auto& [key, segment] : segments_) WALRUS_TRY(segment.write_gathered());
  gathered_ = 0;
  return {};
}

/// Saves the batches of segments whose files are gone, though the WAL records no removal. Either a crash or a full disk
/// has prevented that entry, or the disk has lost the files; then these may be the last copies of the records.
/// So without space for them the recovery fails, and the WAL stays as it is.
Status WalRecovery::keep_orphaned_batches(const wal::Survey& survey, const wal::Plan& plan) {
  std::map<SegmentKey, Batches> gathered;
  std::size_t bytes = 0;
  const auto write_all = [&]() -> Status {
    bytes = 0;
    for (const auto& [key, batches] : std::exchange(gathered, {})) {
      WALRUS_ASSIGN(const BatchHeader first, parse_batch_header(batches.front().view()));
      WALRUS_ASSIGN(const std::string path, quarantine_batches(disk_, directory_, key, first.base_offset, batches));
      log::warn("recovery: the file of topic {} segment {} is gone; its records in the write-ahead log are kept in {}",
                PartitionNames::of(key.partition), key.segment, path);
    }
    return {};
  };
  const Status kept = wal::replay(disk_, survey, plan, [&](const wal::EntryView& entry) {
    if (entry.header.kind != wal::EntryKind::kBatch || !orphaned_.contains(entry.header.key)) return Status();
    gathered[entry.header.key].push_back(SharedBytes::copy_of(entry.batch));
    bytes += entry.batch.size();
    return bytes > kMaxGathered ? write_all() : Status();
  });
  return kept ? write_all() : kept;
}

Status WalRecovery::finish_files(bool lost_groups, bool unsynced, std::vector<std::string>* to_sync) {
  for (auto& [key, segment] : segments_) {
    if (segment.orphaned()) {
      orphaned_.insert(key);
      continue;
    }
    WALRUS_TRY(segment.finish(lost_groups || refused_.contains(key), unsynced, report_, to_sync));
    WALRUS_TRY(note_changed(key.partition));
  }
  return {};
}

Status WalRecovery::finish_segments(bool lost_groups, bool unsynced) {
  if (segments_.size() < limits::kMinSyncedTogether) {
    WALRUS_TRY(finish_files(lost_groups, unsynced, nullptr));
    for (const std::string& directory : changed_directories_) WALRUS_TRY(disk_.sync_directory(directory));
  } else {
    Status finished;
    WALRUS_TRY(disk_.sync_together(directory_, [&] {
      io::Disk::Changed changed;
      finished = finish_files(lost_groups, unsynced, &changed.files);
      changed.directories.assign(changed_directories_.begin(), changed_directories_.end());
      return changed;
    }));
    WALRUS_TRY(finished);
  }
  if (changed_directories_.empty()) return {};
  WALRUS_TRY(disk_.sync_directory(layout::topics_directory(directory_)));
  return disk_.sync_directory(directory_);
}

/// Segments that the WAL has no entries of may have writes that were not synced.
Status WalRecovery::cut_unsynced() {
  WALRUS_ASSIGN(const auto keys, list_segments(disk_, directory_));
  for (const SegmentKey key : keys) {
    if (segments_.contains(key)) continue;
    WALRUS_TRY(SegmentReplay(disk_, directory_, key, Offset()).cut_unsynced(report_));
  }
  return {};
}

/// The lost groups may have held records of segments that the WAL has no other entries of.
Status WalRecovery::mark_others_suspect() {
  WALRUS_ASSIGN(const auto keys, list_segments(disk_, directory_));
  for (const SegmentKey key : keys) {
    if (segments_.contains(key)) continue;
    // Partition 0 is the catalog of an embedded store, which is in the first shard's WAL only.
    if (key.partition == PartitionId() && shard_ != 0) continue;
    WALRUS_TRY(SegmentReplay(disk_, directory_, key, Offset()).suspect_loss(report_));
  }
  return {};
}

/// Keeps the WAL files for manual inspection. The WAL continues with new ones.
Status WalRecovery::quarantine(const wal::Survey& survey) {
  std::string directory = layout::quarantine_directory(directory_);
  WALRUS_TRY(disk_.make_directories(directory));
  for (const wal::Survey::File& file : survey.files) {
    if (file.number == 0) continue;
    const std::string name = fmt::format("/shard_{}-file_{}.wal", shard_, file.number);
    if (!disk_.rename(file.path, directory + name)) {  // a file cannot be renamed to another volume
      WALRUS_TRY(disk_.sync_directory(directory));
      directory = layout::quarantine_directory(wal_directory_);
      WALRUS_TRY(disk_.make_directories(directory));
      WALRUS_TRY(disk_.rename(file.path, directory + name));
    }
    report_.damage.push_back(fmt::format("{}: kept as {}{}", file.path, directory, name));
  }
  WALRUS_TRY(disk_.sync_directory(directory));
  return disk_.sync_directory(wal_directory_);
}

Result<RecoveryReport> recover(io::Disk& disk, const std::string& directory) {
  RecoveryReport report;
  WALRUS_ASSIGN(const bool there, disk.exists(directory));
  if (!there) return report;
  WALRUS_ASSIGN(const auto shards, list_wals(disk, directory));
  NodePromises promises(disk, directory, report);
  WALRUS_TRY(promises.load(witnessed_promise_files(disk, directory, shards)));
  NodeLengths lengths(disk, directory);
  WALRUS_TRY(lengths.load(shards, report.damage));
  const auto shrink_wals = [&]() -> Status {
    for (const std::uint64_t shard : shards) WALRUS_TRY(shrink_wal(disk, directory, shard));
    return {};
  };
  const auto with_space = [&](const auto& step) -> Status {
    const Status done = step();
    if (done || done.error().code != ErrorCode::kDiskFull) return done;
    WALRUS_TRY(shrink_wals());
    return step();
  };
  // Saves the loss while the witnesses still prove it.
  if (promises.losing()) WALRUS_TRY(with_space([&] { return promises.save(); }));
  WALRUS_TRY(forget_promise_files(disk, directory, shards));
  for (const std::uint64_t shard : shards) {
    WALRUS_TRY(with_space([&] { return WalRecovery(disk, directory, shard, promises, lengths, report).run(); }));
  }
  if (disk.free_bytes(directory).value_or(kStartBytes) < kStartBytes) WALRUS_TRY(shrink_wals());
  WALRUS_TRY(promises.save());
  report.has_short_segment = lengths.any_file_is_short();
  for (const std::string& damage : report.damage) log::error("recovery: {}", damage);
  return report;
}

}  // namespace walrus::storage
