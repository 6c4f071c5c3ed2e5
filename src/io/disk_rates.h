// The rates of a disk: the limits that an operator has stated, and the throughput that it was seen to deliver.
//
// Pure; one thread at a time.
#pragma once

#include <cstdint>
#include <optional>

#include "io/disk_class.h"
#include "io/loop.h"

namespace walrus::io {

/// Keeps the requests that can wait a little below the stated limits, after what the writers have taken.
class StatedRates {
 public:
  /// 0: no limit is stated.
  StatedRates(std::uint64_t bytes_per_second, std::uint64_t operations_per_second)
      : bytes_per_second_(bytes_per_second), operations_per_second_(operations_per_second) {}

  /// `total` is the cost of all requests that have started so far, of every class.
  void advance(DiskCost total, TimePoint now);
  /// A request that can wait has started.
  void on_turn(DiskCost cost, TimePoint now);
  /// When the next one may start. Such requests get an eighth of the rates even if the writers want all.
  TimePoint next_turn() const;

 private:
  const std::uint64_t bytes_per_second_;
  const std::uint64_t operations_per_second_;
  DiskCost charged_;
  TimePoint advanced_at_{};
  TimePoint bytes_paid_at_{};
  TimePoint operations_paid_at_{};
  TimePoint starves_at_{};
};

/// The rate of a count of bytes over the last one or two seconds.
class RecentRate {
 public:
  void observe(std::uint64_t total_bytes, TimePoint now);
  /// At the last observation.
  double bytes_per_second() const { return bytes_per_second_; }

 private:
  struct Mark {
    TimePoint at{};
    std::uint64_t bytes = 0;
  };
  Mark older_;
  Mark newer_;
  double bytes_per_second_ = 0;
};

/// Samples a disk's throughput, and whether its bandwidth is what limits the writers.
class Throughput {
 public:
  /// `total` is the cost of all that the disk has done so far. `writers_queue`: the writers have more in flight than
  /// it serves at once. `was_saturated`: in the last seconds.
  void observe(DiskCost total, bool writers_queue, bool was_saturated, TimePoint now);
  /// The store writes no runs (docs/internals/adr/0038) to a fast disk. So a fall of the throughput from here on is the
  /// disk's own, and no collapse; and trials begin anew when the disk seems slow again.
  void on_fast_disk();
  void on_idle(TimePoint from, TimePoint to);

  /// Of the last sample.
  std::uint64_t bytes_per_second() const { return bytes_per_second_; }
  /// In the last sample the writers mostly queued, and with large requests. False for a while if the throughput has
  /// collapsed since then: what the store does about saturation has cost more than it saves. Also false for a single
  /// sample now and then, in which a fast disk can show that it does more without that remedy.
  bool is_saturated() const { return is_saturated_; }
  bool is_paused(TimePoint now) const { return now < unsaturated_until_; }
  /// The highest rate since the disk became saturated.
  std::uint64_t saturated_peak() const { return saturated_peak_; }
  /// What the disk has delivered while writers waited for runs. Nothing if that was long ago, under another load.
  std::optional<std::uint64_t> rate_with_runs(TimePoint now) const;
  /// The highest rate of the last few minutes.
  std::uint64_t peak_bytes_per_second() const;

 private:
  void judge_saturation(bool has_queue, TimePoint now);
  void pause_for_trial(TimePoint now);

  TimePoint sample_began_{};
  DiskCost before_sample_;
  Duration idle_{0};                    // in this sample
  std::int64_t queueing_majority_ = 0;  // the sample's observations with `writers_queue`, minus the others
  std::uint64_t bytes_per_second_ = 0;
  std::uint64_t saturated_peak_ = 0;
  bool is_saturated_ = false;
  bool was_low_ = false;  // the last sample was far below rate_at_saturation_
  std::uint64_t rate_at_saturation_ = 0;
  std::uint64_t rate_with_runs_ = 0;  // a moving average
  TimePoint runs_expire_at_{};        // of rate_with_runs_
  TimePoint unsaturated_until_{};
  TimePoint queued_at_{};  // the end of the last sample in which the writers mostly queued
  TimePoint next_trial_{};
  Duration trial_interval_{0};
  TimePoint period_began_{};
  std::uint64_t peak_of_period_ = 0;
  std::uint64_t peak_of_previous_period_ = 0;
};

}  // namespace walrus::io
