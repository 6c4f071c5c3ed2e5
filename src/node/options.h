// The settings of a node, as its parts take them. walrusd fills them from its configuration, and the simulator with
// small thresholds.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/limits.h"
#include "controller/processor_signs.h"
#include "io/disk_scheduler.h"
#include "kafka/api.h"
#include "leader/options.h"
#include "storage/options.h"

namespace walrus::node {

struct Options {
  std::string directory;
  /// Where the shards' WALs are, if that is on another volume. The links to them are in `directory` already.
  std::string wal_volume = {};
  std::uint32_t shards = 1;
  /// Names the node and its disk. The node fills in what differs between shards, and what it finds at its start.
  leader::LeaderOptions leader;
  storage::EngineOptions engine;         ///< completed by the node, as `leader` is
  kafka::Options kafka = {};             ///< completed by the node
  std::uint64_t disk_reserve_bytes = 0;  ///< as for storage::Volume::set_reserve()
  io::DiskSchedulerOptions disk = {};    ///< for the volume of `directory`
  io::Duration restart_wait = limits::kRestartWait;
  io::Duration scrub_interval = limits::kScrubInterval;
  std::size_t cleaner_map_bytes = limits::kKeyMapBytes;
  std::uint64_t cleaned_segment_bytes = limits::kCleanedSegmentBytes;
  std::uint64_t evict_above_percent = 100;  ///< the disk usage above which a node with a bucket evicts segments
  controller::ProcessorSigns processors = {};
};

}  // namespace walrus::node
