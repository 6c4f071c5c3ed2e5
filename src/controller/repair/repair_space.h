// Keeps repair from taking the disk space that writers need (docs/internals/adr/0074). A copy begins only if a share of
// the volume is left for writers afterwards, counting the copies that all shards have in flight. Loop thread of the
// shard.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "controller/repair/repair_counters.h"
#include "storage/volume.h"

namespace walrus::controller {

struct DiskSpaceLeft {
  storage::Space available = {UINT64_MAX, UINT64_MAX};  ///< until writers are refused
  std::uint64_t volume_bytes = 0;
};

class RepairSpace {
 public:
  enum class Purpose : std::uint8_t {
    kRestore,  ///< the segment has too few holders, as after this node was away
    kMove,     ///< the copy takes the place of a holder: one that is down or draining, or shares its rack
  };

  /// Without `measure` the space is unlimited. `counters` outlives the object.
  RepairSpace(std::function<DiskSpaceLeft()> measure, RepairCounters& counters)
      : measure_(std::move(measure)), counters_(counters) {}

  /// The next reserve() measures the disk again.
  void refresh() { left_.reset(); }

  /// True if the copy may begin; its bytes then count until release(). If it would not fit even alone, the segment
  /// counts as waiting for space.
  bool reserve(storage::SegmentKey key, std::uint64_t bytes, Purpose purpose);
  /// The copy has ended, or is no longer wanted.
  void release(storage::SegmentKey key);
  void stop_waiting(storage::SegmentKey key) { counters_.without_space -= waiting_.erase(key); }
  void stop_waiting_if(const std::function<bool(storage::SegmentKey)>& is_gone) {
    counters_.without_space -= std::erase_if(waiting_, is_gone);
  }

 private:
  const DiskSpaceLeft& left();

  const std::function<DiskSpaceLeft()> measure_;
  RepairCounters& counters_;
  std::optional<DiskSpaceLeft> left_;
  std::map<storage::SegmentKey, std::uint64_t> reserved_;
  std::set<storage::SegmentKey> waiting_;
};

}  // namespace walrus::controller
