#include "io/disk_rates.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace walrus::io {
namespace {

/// The rest is for the file system's own writes, which are not counted.
constexpr double kUsableShare = 0.95;
/// Unused time that may be made up for. Timers are late, and without it the rates would not be reached.
constexpr Duration kMaxCredit = std::chrono::milliseconds(2);
/// What the writers take beyond the rates is held against the other classes for no longer than this.
constexpr Duration kMaxDebt = std::chrono::milliseconds(50);
constexpr int kMinShareDivisor = 8;

/// Long enough that a volume's credit for bursts adds little to a sample.
constexpr Duration kThroughputSample = std::chrono::milliseconds(200);
constexpr Duration kPeakPeriod = std::chrono::minutes(5);
/// With smaller requests a volume runs out of operations before it runs out of bandwidth.
constexpr std::uint64_t kLargeRequestBytes = 24 << 10;
/// Records that are written once have syncs of their own, so the requests of a saturated disk become smaller. At a
/// third of a volume's operations that does not matter.
constexpr double kFewOperationsPerSecond = 1'000;
/// Writing each record once in place of twice gains nothing if the disk's throughput falls by half. The first sample
/// is a little too high, by the credit for bursts.
constexpr std::uint64_t kCollapsedPercent = 48;
constexpr Duration kPauseAfterCollapse = std::chrono::seconds(5);
/// A trial costs a volume a third of its rate for one sample, so the intervals double.
constexpr Duration kFirstTrial = std::chrono::seconds(2);
constexpr Duration kLongestTrialInterval = std::chrono::seconds(32);
constexpr Duration kTrialsRestartAfter = std::chrono::seconds(5);
/// A disk that is saturated below this rate is slow beyond doubt.
constexpr std::uint64_t kMinRateForTrial = 60'000'000;
/// More writers can make runs pay, so a disk on which they did not gets them again after this time, until a trial.
constexpr Duration kRateWithRunsLasts = std::chrono::minutes(1);

Duration time_for(std::uint64_t amount, std::uint64_t per_second) {
  if (per_second == 0) return Duration(0);
  constexpr double kMaxSeconds = 1e6;  // far below the overflow of a Duration
  const double seconds = static_cast<double>(amount) / (kUsableShare * static_cast<double>(per_second));
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(std::min(seconds, kMaxSeconds)));
}

}  // namespace

void StatedRates::advance(DiskCost total, TimePoint now) {
  const auto pay = [&](TimePoint& paid_at, Duration time) {
    paid_at = std::min(std::max(paid_at, advanced_at_ - kMaxCredit) + time, std::max(now + kMaxDebt, starves_at_));
  };
  pay(bytes_paid_at_, time_for(total.bytes - charged_.bytes, bytes_per_second_));
  pay(operations_paid_at_, time_for(total.operations - charged_.operations, operations_per_second_));
  charged_ = total;
  advanced_at_ = now;
}

void StatedRates::on_turn(DiskCost cost, TimePoint now) {
  starves_at_ = now + kMinShareDivisor * std::max(time_for(cost.bytes, bytes_per_second_),
                                                  time_for(cost.operations, operations_per_second_));
}

TimePoint StatedRates::next_turn() const {
  return std::min(std::max(bytes_paid_at_, operations_paid_at_), starves_at_);
}

void RecentRate::observe(std::uint64_t total_bytes, TimePoint now) {
  constexpr Duration kPeriod = std::chrono::seconds(1);
  if (now - newer_.at >= 2 * kPeriod) newer_.at = now - kPeriod;  // an idle time before is not averaged in
  if (now - newer_.at >= kPeriod) older_ = std::exchange(newer_, {now, total_bytes});
  bytes_per_second_ = static_cast<double>(total_bytes - older_.bytes) /
                      std::chrono::duration<double>(std::max(now - older_.at, kPeriod)).count();
}

void Throughput::observe(DiskCost total, bool writers_queue, bool was_saturated, TimePoint now) {
  queueing_majority_ += writers_queue ? 1 : -1;
  if (now - sample_began_ < kThroughputSample) return;
  if (now - period_began_ >= kPeakPeriod) {
    peak_of_previous_period_ = peak_of_period_;
    peak_of_period_ = 0;
    period_began_ = now;
  }
  const double seconds = std::chrono::duration<double>(now - sample_began_).count();
  total.bytes = std::max(total.bytes, before_sample_.bytes);  // the WAL counts without the scheduler's lock
  const std::uint64_t bytes = total.bytes - before_sample_.bytes;
  bytes_per_second_ = static_cast<std::uint64_t>(static_cast<double>(bytes) / seconds);
  peak_of_period_ = std::max(peak_of_period_, bytes_per_second_);
  saturated_peak_ = std::max(was_saturated ? saturated_peak_ : 0, bytes_per_second_);
  const std::uint64_t operations = total.operations - before_sample_.operations;
  const bool has_spare_operations =
      was_saturated && static_cast<double>(operations) < kFewOperationsPerSecond * seconds;
  const bool lacks_bandwidth = bytes >= kLargeRequestBytes * operations || has_spare_operations;
  const bool had_pause = now - sample_began_ >= 2 * kThroughputSample;
  judge_saturation(queueing_majority_ > 0 && lacks_bandwidth && !had_pause, now);
  sample_began_ = now;
  before_sample_ = total;
  queueing_majority_ = 0;
  idle_ = {};
}

void Throughput::on_idle(TimePoint from, TimePoint to) {
  idle_ += std::max(to - std::max(from, sample_began_), Duration(0));
}

void Throughput::on_fast_disk() {
  rate_at_saturation_ = 0;
  trial_interval_ = Duration(0);
}

std::optional<std::uint64_t> Throughput::rate_with_runs(TimePoint now) const {
  return now < runs_expire_at_ ? std::optional(rate_with_runs_) : std::nullopt;
}

void Throughput::judge_saturation(bool has_queue, TimePoint now) {
  const bool had_runs = is_saturated_ && rate_at_saturation_ != 0;
  if (!had_runs) rate_at_saturation_ = bytes_per_second_;
  if (had_runs && has_queue) {
    rate_with_runs_ = (3 * rate_with_runs(now).value_or(bytes_per_second_) + bytes_per_second_) / 4;
    runs_expire_at_ = now + kRateWithRunsLasts;
  }
  // While writers wait for another replica the disk is idle, which is no collapse.
  const Duration passed = now - sample_began_;
  const auto busy_percent = static_cast<std::uint64_t>(100 * std::max(passed - idle_, Duration(0)) / passed);
  const bool is_low =
      has_queue && bytes_per_second_ < rate_at_saturation_ / 100 * kCollapsedPercent / 100 * busy_percent;
  if (std::exchange(was_low_, is_low) && is_low) unsaturated_until_ = now + kPauseAfterCollapse;
  if (has_queue) pause_for_trial(now);
  is_saturated_ = has_queue && !is_paused(now);
}

/// Runs cost so much processor time that a fast disk which once seemed slow would never reach its rate again.
void Throughput::pause_for_trial(TimePoint now) {
  if (now - std::exchange(queued_at_, now) >= kTrialsRestartAfter || trial_interval_ == Duration(0)) {
    trial_interval_ = kFirstTrial;
    next_trial_ = now + trial_interval_;
  }
  if (now < next_trial_ || bytes_per_second_ < kMinRateForTrial) return;
  unsaturated_until_ = std::max(unsaturated_until_, now + kThroughputSample);
  trial_interval_ = std::min(2 * trial_interval_, kLongestTrialInterval);
  next_trial_ = now + trial_interval_;
}

std::uint64_t Throughput::peak_bytes_per_second() const { return std::max(peak_of_period_, peak_of_previous_period_); }

}  // namespace walrus::io
