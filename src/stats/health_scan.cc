#include "stats/health_scan.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "metadata/scan.h"
#include "stats/tolerance.h"

namespace walrus::stats {
namespace {

/// Caps the time that a result is cached, since on a busy loop a scan takes far more wall time than CPU time.
constexpr auto kMaxHealthAge = std::chrono::seconds(4);

}  // namespace

void HealthScan::get(metadata::ViewPtr view, std::set<NodeId> unreachable, Done done) {
  if (!waiting_.empty()) return waiting_.push_back(std::move(done));
  const bool changed = view->version() != version_ || unreachable != unreachable_;
  if (!changed || loop_.now() < next_scan_ || scan_.in_flight()) return done(health_);
  version_ = view->version();
  unreachable_ = std::move(unreachable);
  waiting_.push_back(std::move(done));
  scan_.start(scan(std::move(view)));
}

io::Flow<> HealthScan::scan(metadata::ViewPtr view) {
  const io::TimePoint begun = loop_.now();
  health_ = {.self = health_.self};
  ToleranceCount tolerance(*view);
  co_await metadata::scan_partitions(loop_, view, [&](const metadata::PartitionInfo& partition) {
    health_.add(*view, partition, unreachable_);
    tolerance.add(partition);
  });
  tolerance_ = tolerance.result();
  next_scan_ = begun + std::min<io::Duration>(20 * (loop_.now() - begun), kMaxHealthAge);
  for (Done& done : std::exchange(waiting_, {})) done(health_);
}

}  // namespace walrus::stats
