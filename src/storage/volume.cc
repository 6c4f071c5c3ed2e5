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

std::uint64_t Volume::unclaimed() const {
  const std::uint64_t free = disk_.free_bytes(directory_).value_or(UINT64_MAX);
  return free - std::min(free, claimed_.load());
}

std::uint64_t Volume::available() const {
  const std::uint64_t free = unclaimed();
  return free - std::min(free, reserve_);
}

void SpaceClaim::settle(std::uint64_t owes) {
  if (!volume_) return;
  volume_->claimed_ += owes - std::exchange(claimed_, owes);
  left_ = 0;
}

Status SpaceClaim::renew(std::uint64_t owes, std::uint64_t bytes) {
  if (!volume_) {
    left_ = UINT64_MAX;
    return {};
  }
  settle(owes);
  const std::uint64_t available = volume_->available();
  if (available < bytes) {
    return fail(ErrorCode::kDiskFull,
                fmt::format("{}: the last {} MiB are kept for a restart; trim or delete a topic, or add space",
                            volume_->directory_, volume_->reserve_ / limits::kMiB));
  }
  const std::uint64_t more = std::min(kClaimBytes, (available - bytes) / kClaimShares);
  settle(owes + bytes + more);
  left_ = more;
  return {};
}

}  // namespace walrus::storage
