// How long what clients have abandoned stays in the metadata. The Raft leader's settings count, and for single
// offsets those of the group's coordinator.
#pragma once

#include <chrono>
#include <optional>

#include "base/limits.h"

namespace walrus::metadata {

struct RetentionTimes {
  static constexpr std::chrono::milliseconds kForever = std::chrono::milliseconds::max();

  /// Without a time, groups stay until the metadata is short of space (controller/deletion/inactive_groups.h).
  std::optional<std::chrono::milliseconds> offsets = {};
  std::optional<std::chrono::milliseconds> share_groups = {};  ///< as `offsets`; also for group configs
  std::chrono::milliseconds transactional_ids = limits::kTransactionalIdLife;
};

}  // namespace walrus::metadata
