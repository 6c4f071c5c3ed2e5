#include "storage/promises/node_promises.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "base/partition_id.h"
#include "io/stored_file.h"
#include "storage/layout.h"

namespace walrus::storage {

NodePromises::NodePromises(io::Disk& disk, const std::string& directory, RecoveryReport& report)
    : disk_(disk), directory_(directory), report_(report) {}

Status NodePromises::load(const std::map<std::uint64_t, wal::PromiseFiles>& witnessed) {
  WALRUS_ASSIGN(const auto keys, list_segments(disk_, directory_));
  for (const SegmentKey key : keys) note(key);
  std::optional<std::uint32_t> crc;
  std::map<std::uint64_t, wal::PromiseFiles> shards = witnessed;
  for (const auto& [shard, files] : witnessed) {
    if (files.node_crc) crc = files.node_crc;
    if (files.has_lost_records) table_.lose_records();  // in case the node's file is lost, too
  }
  const auto has_other_crc = [crc](const PromiseTable&, std::uint32_t found) { return crc && *crc != found; };
  WALRUS_TRY(take(layout::node_promises(directory_), crc.has_value(), has_other_crc));
  saved_ = table_;
  WALRUS_ASSIGN(const auto names, disk_.list(directory_));
  for (const std::string& name : names) {
    if (const auto shard = layout::parse_shard(name)) shards.try_emplace(*shard);
  }
  for (const auto& [shard, files] : shards) {
    const auto is_older = [&files](const PromiseTable& table, std::uint32_t) {
      return files.is_newer_than(table.written_at());
    };
    WALRUS_TRY(take(layout::shard_promises(directory_, shard), files.has_shard_file, is_older));
  }
  for (const auto& [key, epoch] : table_.entries()) note(key, epoch);
  return {};
}

Status NodePromises::take(const std::string& path, bool must_exist,
                          const std::function<bool(const PromiseTable&, std::uint32_t crc)>& is_outdated) {
  const auto read = io::read_stored_file(disk_, path);
  if (!read) {
    const bool is_missing = read.error().code == ErrorCode::kNotFound;
    if (is_missing && !must_exist) return {};
    if (!is_missing && read.error().code != ErrorCode::kCorrupt) return fail(read.error());
    report_.damage.push_back(fmt::format("{}: {}; the promises of replicas here are lost", path,
                                         is_missing ? "it is missing" : read.error().detail));
    lose();
    return {};
  }
  const std::string& bytes = *read;
  auto table = PromiseTable::decode(bytes);
  if (table && is_outdated(*table, PromiseTable::crc_of(bytes))) {
    table = fail(ErrorCode::kCorrupt, "it is not the file that the last start has left");
  }
  if (table) {
    table_.merge(*table);
    return {};
  }
  if (table.error().code != ErrorCode::kCorrupt) return fail(table.error());
  // The copy comes first: save() and drop_shard() replace or delete the file itself.
  const std::string directory = layout::quarantine_directory(directory_);
  std::string name = path.substr(directory_.size() + 1);
  std::ranges::replace(name, '/', '-');
  WALRUS_TRY(disk_.make_directories(directory));
  WALRUS_TRY(disk_.replace_file(directory + "/" + name, bytes));
  report_.damage.push_back(fmt::format("{}: {}; a copy is in {}, and the promises of replicas here are lost", path,
                                       table.error().detail, directory));
  lose();
  return {};
}

void NodePromises::promise(SegmentKey key, Epoch epoch) {
  note(key, epoch);
  table_.promise(key, epoch);
}

void NodePromises::note(SegmentKey key, Epoch epoch) {
  // Epochs and the creation times of partitions are both metadata versions, so a partition may be as new as the highest
  // epoch.
  youngest_ = std::max({youngest_, PartitionId(created_at(key.partition)), PartitionId(epoch.value())});
}

void NodePromises::remove(SegmentKey key) {
  note(key);
  if (any()) table_.remove(key);
}

Status NodePromises::save() {
  if (losing_ || losing_records_) {
    // The bound that was stored for an earlier loss does not apply to this loss.
    const Status removed = disk_.remove(layout::promises_lost_at(directory_));
    if (!removed && removed.error().code != ErrorCode::kNotFound) return removed;
    if (removed) WALRUS_TRY(disk_.sync_directory(directory_));
  }
  if (losing_) table_.lose(youngest_);
  if (losing_records_) table_.lose_records();
  report_.promises_lost = table_.has_lost();
  report_.records_lost = table_.has_lost_records();
  table_.compact();
  if (table_ == saved_) return {};
  WALRUS_TRY(disk_.replace_file(layout::node_promises(directory_), table_.encode()));
  saved_ = table_;
  return {};
}

Status NodePromises::drop_shard(std::uint64_t shard) {
  const std::string path = layout::shard_promises(directory_, shard);
  WALRUS_ASSIGN(const bool there, disk_.exists(path));
  if (!there) return {};
  WALRUS_TRY(disk_.remove(path));
  return disk_.sync_directory(layout::shard_directory(directory_, shard));
}

}  // namespace walrus::storage
