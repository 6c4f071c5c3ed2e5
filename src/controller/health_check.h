// Decides whether this node is degraded (docs/internals/adr/0022). It checks the free space on its disk, the errors
// that shards have met, what partition leaders report about the disk's speed, and how late its own timers fire.
// The link is judged by links/link_pace.h.
//
// A node stays degraded for limits::kDegradedPause after the last symptom. A node without partitions may not show
// whether it is still slow or failing, so that pause doubles each time the symptom comes back. Node loop only.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "base/retry_delay.h"
#include "controller/processor_signs.h"
#include "io/loop.h"
#include "metadata/state/nodes/degradation.h"
#include "storage/volume.h"

namespace walrus::controller {

/// What the health check knows of the disk. Each field may be empty.
struct DiskSigns {
  std::function<storage::Space()> space;    ///< for records
  std::shared_ptr<std::atomic<bool>> lags;  ///< set by leaders whose followers are much faster
  std::atomic<bool>* fails = nullptr;       ///< set by each DiskWatch
};

/// What a node gets of its machine, on average over the last second.
struct MachinePace {
  io::Duration lateness{0};  ///< of its timers
  /// That it can get in a second: what it has used if its timers are late, or else what it is granted. Zero: not known.
  io::Duration processor_time{0};
};

class HealthCheck {
 public:
  explicit HealthCheck(io::Loop& loop) : loop_(loop) {}

  void watch(DiskSigns disk) { disk_ = std::move(disk); }
  void watch_processor(ProcessorSigns signs) { processors_ = std::move(signs); }
  void note_slow_link() { note_symptom(metadata::Degradation::kLinkSlow); }
  void announce_stop() { stopping_ = true; }
  /// Call once in each limits::kHeartbeatInterval. `version` is the version of the metadata.
  /// `usual` is the pace() of other nodes: load that makes all of them late is no fault of this one.
  metadata::Degradation evaluate(std::uint64_t version, MachinePace usual = {});
  MachinePace pace() const { return pace_; }

 private:
  bool is_full();
  bool is_slower_than(MachinePace usual) const;
  void probe();
  void measure_processor();
  void note_symptom(metadata::Degradation degradation);

  io::Loop& loop_;
  DiskSigns disk_;
  bool stopping_ = false;
  std::optional<io::TimePoint> full_at_;  // when the disk was last found full, while it still counts as such
  metadata::Degradation symptom_{};
  io::TimePoint degraded_until_{};
  RetryDelay pause_{limits::kDegradedPause, limits::kMaxDegradedPause};
  io::Timer probe_;
  bool is_late_ = false;      // the last probe
  double late_share_ = 0;     // of the recent probes
  unsigned late_probes_ = 0;  // since late_since_
  io::TimePoint late_since_{};
  MachinePace pace_;
  ProcessorSigns processors_;
  std::optional<std::pair<io::TimePoint, io::Duration>> last_used_;
  std::uint64_t version_ = 0;
};

}  // namespace walrus::controller
