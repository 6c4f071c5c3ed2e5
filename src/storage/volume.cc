#include "storage/volume.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "storage/layout.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kAllotmentBytes = 8 * limits::kMiB;
constexpr std::uint64_t kAllotmentInodes = 1'024;
/// Shards may be allotted disk space at the same moment, so each takes at most this fraction of what is left.
constexpr std::uint64_t kAllotmentShares = limits::kMaxShards;
/// On a volume that has only the WALs: for the entries that are on their way, and for the checkpoints of a restart.
constexpr Space kWalVolumeReserve{16 * limits::kMiB, 2 * limits::kMaxShards};

std::uint64_t without(std::uint64_t all, std::uint64_t part) { return all - std::min(all, part); }

}  // namespace

Volume::Volume(io::Disk& disk, const std::string& directory, std::uint64_t reserve, std::string wal_volume)
    : disk_(disk),
      directories_{directory, layout::topics_directory(directory)},
      wal_volume_(std::move(wal_volume)),
      reserve_(reserve) {}

std::optional<io::DiskSpace> Volume::wal_space() const {
  if (wal_volume_.empty()) return std::nullopt;
  const auto space = disk_.space(wal_volume_);
  return space ? std::optional(*space) : std::nullopt;
}

Status Volume::check_wal_volume() const {
  const auto space = wal_space();
  if (!space || Space{space->free_bytes, space->free_inodes}.covers(kWalVolumeReserve)) return {};
  return fail(ErrorCode::kDiskFull,
              fmt::format("{}: the volume of the write-ahead log (--wal-dir) is full; add space there", wal_volume_));
}

/// The log beside a large snapshot grows to an eighth of it (raft/snapshot_schedule.h).
void Volume::keep_space_for_raft(std::uint64_t snapshot_bytes) {
  raft_bytes_ = limits::kLastReserveBytes + limits::kRaftLogReserveBytes + snapshot_bytes + snapshot_bytes / 8;
}

Volume::Measured Volume::measure() const {
  Measured fullest{.space = {.free_bytes = UINT64_MAX}, .directory = &directories_.front()};
  for (const std::string& directory : directories_) {
    const auto space = disk_.space(directory);
    if (!space) continue;
    const std::uint64_t inodes = std::min(fullest.space.free_inodes, space->free_inodes);
    // Two measurements of one volume differ a little. Errors should name the first directory all the same.
    const bool other_volume = space->size_bytes != fullest.space.size_bytes;
    if (space->free_bytes < fullest.space.free_bytes) fullest = {*space, other_volume ? &directory : fullest.directory};
    fullest.space.free_inodes = inodes;
  }
  return fullest;
}

Space Volume::kept_from(SpaceUse use, std::uint64_t volume_bytes) const {
  const std::uint64_t raft = raft_bytes_;
  std::uint64_t reserve = reserve_;
  if (reserve == 0) reserve = std::min(volume_bytes / 100, limits::kMaxDefaultReserveBytes);
  if (raft > 0) reserve = std::max(reserve, raft + limits::kUpkeepReserveBytes);
  const std::uint64_t inodes = raft > 0 ? limits::kReserveInodes : limits::kStoreReserveInodes;
  const std::uint64_t raft_inodes = inodes / 2 + raft / limits::kRaftLogFileBytes;
  switch (use) {
    case SpaceUse::kRecords:
      if (keeps_space_) reserve += std::min(limits::kCompactionReserveBytes, volume_bytes / 10);
      return {reserve, raft_inodes + inodes / 2};
    case SpaceUse::kFailover:
      return {raft + (reserve - raft) / 2, raft_inodes + inodes / 4};
    case SpaceUse::kMarkers:
      return {raft, raft_inodes};
    case SpaceUse::kCompaction:
      break;
  }
  return {raft > 0 ? raft - limits::kRaftLogReserveBytes : reserve / 2, raft_inodes};
}

Space Volume::available_in(const io::DiskSpace& space, SpaceUse use) const {
  if (use == SpaceUse::kRecords && (refusing_shards_ > 0 || !check_wal_volume())) return {};
  const Space kept = kept_from(use, space.size_bytes);
  return {without(space.free_bytes, allotted_bytes_ + kept.bytes),
          without(space.free_inodes, allotted_inodes_ + kept.inodes)};
}

Result<Space> Volume::left_after(Space needed, SpaceUse use) const {
  const auto [space, directory] = measure();
  const Space available = available_in(space, use);
  if (available.covers(needed)) return Space{available.bytes - needed.bytes, available.inodes - needed.inodes};
  if (use == SpaceUse::kRecords) WALRUS_TRY(check_wal_volume());
  const Space kept = kept_from(use, space.size_bytes);
  std::string lack;
  if (use == SpaceUse::kRecords && refusing_shards_ > 0) {
    lack = "the file system refuses writes, as at a quota";
  } else if (available.bytes >= needed.bytes) {
    lack = fmt::format("{} inodes are free, and the last {} are kept in reserve", space.free_inodes,
                       kept.inodes + allotted_inodes_ + needed.inodes);
  } else {
    lack = fmt::format("the last {} MiB are kept for a restart{}", kept.bytes / limits::kMiB,
                       keeps_space_ && use == SpaceUse::kRecords ? " and for compaction" : "");
  }
  if (raft_bytes_ > 0 && reserve_ > raft_bytes_ + limits::kUpkeepReserveBytes) lack += " (see --disk-reserve-bytes)";
  return fail(ErrorCode::kDiskFull, fmt::format("{}: {}; trim or delete a topic, or add space", *directory, lack));
}

void SpaceAllotment::settle(Space owes) {
  if (!volume_) return;
  volume_->allotted_bytes_ += owes.bytes - claimed_.bytes;
  volume_->allotted_inodes_ += owes.inodes - claimed_.inodes;
  claimed_ = owes;
  left_ = {};
}

Status SpaceAllotment::renew(Space owes, Space needed, SpaceUse use) {
  if (!volume_) {
    left_ = {UINT64_MAX, UINT64_MAX};
    return {};
  }
  settle(owes);
  WALRUS_ASSIGN(const Space left, volume_->left_after(needed, use));
  // Only records get space in advance: writers would use up what another use had been allotted from the reserve.
  Space more;
  if (use == SpaceUse::kRecords) {
    more = {std::min(kAllotmentBytes, left.bytes / kAllotmentShares),
            std::min(kAllotmentInodes, left.inodes / kAllotmentShares)};
  }
  settle({owes.bytes + needed.bytes + more.bytes, owes.inodes + needed.inodes + more.inodes});
  left_ = more;
  return {};
}

}  // namespace walrus::storage
