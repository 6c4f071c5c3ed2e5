#include "storage/volume.h"

#include <fmt/core.h>

#include <algorithm>

#include "base/limits.h"

namespace walrus::storage {
namespace {

constexpr std::uint64_t kClaimBytes = 8 * limits::kMiB;
/// Shards may claim at the same moment: each takes only a part of what is left.
constexpr std::uint64_t kClaimShares = limits::kMaxShards;

}  // namespace

std::pair<std::uint64_t, std::uint64_t> Volume::free_for(SpaceUse use) const {
  const io::DiskSpace space = disk_.space(directory_).value_or(io::DiskSpace{.free_bytes = UINT64_MAX});
  const std::uint64_t kept =
      keeps_space_ && use == SpaceUse::kRecords ? std::min(limits::kCompactionReserveBytes, space.size_bytes / 10) : 0;
  return {space.free_bytes - std::min(space.free_bytes, claimed_.load() + kept), kept};
}

std::uint64_t Volume::available(SpaceUse use) const {
  const std::uint64_t free = free_for(use).first;
  return free - std::min(free, use == SpaceUse::kCompaction ? reserve_ / 2 : reserve_);
}

void SpaceClaim::settle(std::uint64_t owes) {
  if (!volume_) return;
  volume_->claimed_ += owes - std::exchange(claimed_, owes);
  left_ = 0;
}

Status SpaceClaim::renew(std::uint64_t owes, std::uint64_t bytes, SpaceUse use) {
  if (!volume_) {
    left_ = UINT64_MAX;
    return {};
  }
  settle(owes);
  const std::uint64_t available = volume_->available(use);
  if (available < bytes) {
    const std::uint64_t kept = volume_->free_for(use).second;
    return fail(ErrorCode::kDiskFull,
                fmt::format("{}: the last {} MiB are kept for a restart{}; trim or delete a topic, or add space",
                            volume_->directory_, (volume_->reserve_ + kept) / limits::kMiB,
                            kept > 0 ? " and for compaction" : ""));
  }
  // Writers would take what compaction has claimed ahead.
  const std::uint64_t more =
      use == SpaceUse::kCompaction ? 0 : std::min(kClaimBytes, (available - bytes) / kClaimShares);
  settle(owes + bytes + more);
  left_ = more;
  return {};
}

}  // namespace walrus::storage
