#include "stats/disk_uses.h"

#include <cstddef>
#include <cstdint>
#include <string>

namespace walrus::stats {

void DiskUses::tick(const std::vector<NodeMetrics::Disk>& disks, double seconds) {
  const auto rate = [seconds](std::uint64_t count) { return static_cast<float>(static_cast<double>(count) / seconds); };
  before_.resize(disks.size());
  rates_.clear();
  for (std::size_t disk = 0; disk < disks.size(); ++disk) {
    for (std::size_t i = 0; i < io::kDiskClasses; ++i) {
      const io::DiskUsage& now = disks[disk].figures.usage[i];
      const io::DiskUsage& before = before_[disk].figures.usage[i];
      if (disk > 0 && now.operations == 0) continue;
      DiskUse& use = rates_.emplace_back();
      use.set_disk(disks[disk].name);
      use.set_disk_class(std::string(io::kDiskClassNames[i]));
      use.set_read_bytes(rate(now.read_bytes - before.read_bytes));
      use.set_written_bytes(rate(now.written_bytes - before.written_bytes));
      use.set_operations(rate(now.operations - before.operations));
      use.set_wait_seconds(rate(now.wait_ns - before.wait_ns) / 1e9F);
    }
  }
  before_ = disks;
}

}  // namespace walrus::stats
