#include "controller/health_check.h"

#include <algorithm>

namespace walrus::controller {
namespace {

using metadata::Degradation;

/// This is longer than the CPU time that a throttled process gets in one scheduling period.
constexpr auto kProbeDelay = std::chrono::milliseconds(10);
constexpr auto kLateProbe = std::chrono::milliseconds(40);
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

/// Under processor quotas all busy nodes are late by almost a period, however much time each of them gets.
bool HealthCheck::is_slower_than(MachinePace usual) const {
  return pace_.lateness >= kSlowerThanOthers * usual.lateness ||
         (used_ && kSlowerThanOthers * pace_.processor_time < usual.processor_time);
}

void HealthCheck::measure_processor() {
  if (!used_ || (last_used_ && loop_.now() - last_used_->first < limits::kSlowAfter)) return;
  const std::pair now(loop_.now(), used_());
  if (const auto before = std::exchange(last_used_, now)) {
    const double seconds = std::chrono::duration<double>(now.first - before->first).count();
    pace_.processor_time = std::chrono::duration_cast<io::Duration>((now.second - before->second) / seconds);
  }
}

void HealthCheck::probe() {
  probe_ = loop_.after(kProbeDelay, [this, begun = loop_.now()] {
    pace_.lateness += (loop_.now() - begun - kProbeDelay - pace_.lateness) / kProbesOfAverage;
    is_late_ = loop_.now() - begun >= kLateProbe;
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
