#include "controller/repair/repair_space.h"

#include "metadata/state/nodes/disk_space.h"

namespace walrus::controller {
namespace {

constexpr std::uint64_t kPercentLeftByRestores = 5;
constexpr std::uint64_t kInodesLeftByMoves = 4'000;

}  // namespace

const DiskSpaceLeft& RepairSpace::left() {
  if (!left_) left_ = measure_ ? measure_() : DiskSpaceLeft();
  return *left_;
}

bool RepairSpace::reserve(storage::SegmentKey key, std::uint64_t bytes, Purpose purpose) {
  const auto& [available, volume_bytes] = left();
  const bool moves = purpose == Purpose::kMove;
  const storage::Space needed{
      bytes + volume_bytes / 100 * (moves ? metadata::kPercentLeftByMoves : kPercentLeftByRestores),
      moves ? kInodesLeftByMoves : 0};
  if (bytes > 0 && !available.covers(needed)) {
    if (waiting_.insert(key).second) ++counters_.without_space;
    return false;
  }
  stop_waiting(key);
  // Added first, so that two shards cannot both take the last space.
  const std::uint64_t of_other_copies = counters_.reserved_bytes.fetch_add(bytes);
  reserved_[key] += bytes;
  if (bytes == 0 || available.bytes - needed.bytes >= of_other_copies) return true;
  release(key);
  return false;
}

void RepairSpace::release(storage::SegmentKey key) {
  stop_waiting(key);
  if (const auto reserved = reserved_.extract(key)) counters_.reserved_bytes -= reserved.mapped();
}

}  // namespace walrus::controller
