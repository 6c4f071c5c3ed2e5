#include "controller/health_check.h"

#include <algorithm>

namespace walrus::controller {
namespace {

using metadata::Degradation;

/// A throttled process runs its late heartbeat at the start of a scheduling period. With a fixed delay, the probe might
/// always fall into the part of the period in which the process still runs.
constexpr auto kMinProbeDelay = std::chrono::milliseconds(10);
constexpr std::uint64_t kProbeSpreadMicroseconds = 40'000;
/// With timers this late on average, a process uses all the processor time that it can get.
constexpr auto kSaturatedLateness = std::chrono::milliseconds(10);
constexpr auto kLateProbe = std::chrono::milliseconds(30);
/// One long pause is no sign of slowness.
constexpr unsigned kMinLateProbes = 4;
constexpr int kProbesOfAverage = 8;
/// A throttled process that waits for other nodes has time left in some of its periods.
constexpr double kLateShare = 0.25;
constexpr int kSlowerThanOthers = 4;
/// A loop that applies more commands than this between two checks is late because of its own work, as the loops of all
/// other nodes are.
constexpr std::uint64_t kBusyCommands = 50;

/// A disk with this much free space will not be full again soon, so the pause after it was full is short.
constexpr storage::Space kPlenty{.bytes = 4 * limits::kFullBelowBytes, .inodes = 4 * limits::kFullBelowInodes};
constexpr auto kPauseWithPlenty = std::chrono::seconds(1);

}  // namespace

Degradation HealthCheck::evaluate(std::uint64_t version, MachinePace usual) {
  const io::TimePoint now = loop_.now();
  if (version - std::exchange(version_, version) > kBusyCommands) late_probes_ = 0;
  const bool stays_late = is_late_ && late_probes_ >= kMinLateProbes && now - late_since_ >= limits::kSlowAfter;
  measure_processor();
  if (stays_late && is_slower_than(usual)) note_symptom(Degradation::kStarved);
  if (disk_.lags && disk_.lags->exchange(false)) note_symptom(Degradation::kDiskSlow);
  if (disk_.fails != nullptr && disk_.fails->exchange(false)) note_symptom(Degradation::kDiskFailing);
  probe();
  if (stopping_) return Degradation::kStopping;
  if (is_full()) return Degradation::kDiskFull;
  return now < degraded_until_ ? symptom_ : Degradation::kNone;
}

bool HealthCheck::is_full() {
  if (!disk_.space) return false;
  const storage::Space space = disk_.space();
  if (!space.covers({limits::kFullBelowBytes, limits::kFullBelowInodes})) full_at_ = loop_.now();
  const io::Duration pause = space.covers(kPlenty) ? kPauseWithPlenty : limits::kDegradedPause;
  if (full_at_ && loop_.now() - *full_at_ >= pause) full_at_.reset();
  return full_at_.has_value();
}

/// Lateness alone would blame the node with the most work, and under quotas all busy nodes are equally late.
bool HealthCheck::is_slower_than(MachinePace usual) const {
  const bool knows_both = pace_.processor_time > io::Duration(0) && usual.processor_time > io::Duration(0);
  if (knows_both) return kSlowerThanOthers * pace_.processor_time < usual.processor_time;
  return pace_.lateness >= kSlowerThanOthers * usual.lateness;
}

void HealthCheck::measure_processor() {
  if (!processors_.used || (last_used_ && loop_.now() - last_used_->first < limits::kSlowAfter)) return;
  const std::pair now(loop_.now(), processors_.used());
  if (const auto before = std::exchange(last_used_, now)) {
    const double seconds = std::chrono::duration<double>(now.first - before->first).count();
    const auto used = std::chrono::duration_cast<io::Duration>((now.second - before->second) / seconds);
    pace_.processor_time = pace_.lateness >= kSaturatedLateness ? used : processors_.granted();
  }
}

void HealthCheck::probe() {
  if (probe_.armed()) return;
  const io::Duration delay = kMinProbeDelay + std::chrono::microseconds(loop_.random() % kProbeSpreadMicroseconds);
  probe_ = loop_.after(delay, [this, begun = loop_.now(), delay] {
    const io::Duration lateness = loop_.now() - begun - delay;
    pace_.lateness += (lateness - pace_.lateness) / kProbesOfAverage;
    is_late_ = lateness >= kLateProbe;
    late_share_ += ((is_late_ ? 1 : 0) - late_share_) / kProbesOfAverage;
    if (is_late_ && late_probes_++ == 0) late_since_ = begun;
    if (!is_late_ && late_share_ < kLateShare) late_probes_ = 0;
  });
}

void HealthCheck::note_symptom(Degradation degradation) {
  const io::TimePoint now = loop_.now();
  if (now < degraded_until_) {
    if (degradation == Degradation::kDiskFailing) symptom_ = degradation;  // a failing disk is often slow, too
    degraded_until_ = std::max(degraded_until_, now + limits::kDegradedPause);
    return;
  }
  if (now - degraded_until_ > limits::kMaxDegradedPause) pause_.reset();
  symptom_ = degradation;
  degraded_until_ = now + pause_.next();
}

}  // namespace walrus::controller
