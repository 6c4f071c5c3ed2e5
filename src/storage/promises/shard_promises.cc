#include "storage/promises/shard_promises.h"

#include <utility>

#include "storage/layout.h"

namespace walrus::storage {
namespace {

/// Returns the file's CRC; nothing if there is no file.
Result<std::optional<std::uint32_t>> read_table(io::Disk& disk, const std::string& path, PromiseTable& table) {
  WALRUS_ASSIGN(const bool there, disk.exists(path));
  if (!there) return std::nullopt;
  WALRUS_ASSIGN(const std::string bytes, disk.read_file(path));
  WALRUS_ASSIGN(table, PromiseTable::decode(bytes));
  return PromiseTable::crc_of(bytes);
}

}  // namespace

ShardPromises::ShardPromises(io::Disk& disk, std::string node_directory, std::uint64_t shard)
    : disk_(disk),
      node_path_(layout::node_promises(node_directory)),
      shard_path_(layout::shard_promises(node_directory, shard)),
      is_first_shard_(shard == 0) {}

/// A damaged file is an error here, since recovery has replaced all damaged files.
Status ShardPromises::open() {
  WALRUS_ASSIGN(files_.node_crc, read_table(disk_, node_path_, node_));
  WALRUS_ASSIGN(const auto shard_crc, read_table(disk_, shard_path_, changed_));
  files_.has_shard_file = shard_crc.has_value();
  files_.shard_written_at = changed_.written_at();
  files_.has_lost_records = node_.has_lost_records();
  return {};
}

Status ShardPromises::rewrite() {
  if (is_first_shard_ && files_.node_crc) WALRUS_TRY(disk_.replace_file(node_path_, node_.encode()));
  return files_.has_shard_file ? disk_.replace_file(shard_path_, changed_.encode()) : Status();
}

PromiseTable::Promise ShardPromises::look_up(SegmentKey key) const {
  if (const auto found = changed_.entries().find(key); found != changed_.entries().end()) {
    return {.epoch = found->second};
  }
  return node_.look_up(key);
}

bool ShardPromises::remove(SegmentKey key) {
  const auto [epoch, lost] = look_up(key);
  if (epoch == Epoch() && !lost) return false;
  changed_.forget(key);
  const auto earlier = node_.look_up(key);
  if (earlier.epoch != Epoch() || earlier.lost) changed_.remove(key);
  return true;
}

Status ShardPromises::before_release(std::uint64_t below) {
  if (!first_unsaved_ || *first_unsaved_ >= below) return {};
  changed_.set_written_at(below);
  WALRUS_TRY(disk_.replace_file(shard_path_, changed_.encode()));
  files_.has_shard_file = true;
  files_.shard_written_at = below;
  first_unsaved_.reset();
  return {};
}

}  // namespace walrus::storage
