// Figures over time, for charts: the last 15 minutes with a point for each tick, and the last 24 hours with the mean of
// each 5 minutes. Ticks are numbered by the wall clock, so the histories of several nodes can be added up.
//
// A series that is left out of a tick counts as 0 there. Where there was no tick, all series have a gap. Memory is
// allocated for a series when it is first recorded. Pure; one thread.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/histogram.h"

namespace walrus::stats {

inline constexpr std::chrono::milliseconds kTickInterval{5'000};

/// The columns of a topic, per second.
enum TrafficColumn : std::uint8_t { kRecordsIn, kRecordsOut, kBytesIn, kBytesOut, kTrafficColumns };
/// A node's columns follow the traffic columns. The last are the histogram buckets of write durations.
enum NodeColumn : std::uint8_t {
  kServerErrors = kTrafficColumns,
  kClientErrors,
  kRaftLeaderChanges,
  kFirstWriteBucket,
  kNodeColumns = kFirstWriteBucket + DurationHistogram::kBuckets,
};
enum GroupColumn : std::uint8_t { kLagRecords, kLagSeconds, kGroupColumns };

/// The duration below which `share` of the counts lie, interpolated within its histogram bucket. NaN without any count.
double quantile_seconds(std::span<const float> buckets, double share);

class History {
 public:
  struct Range {
    std::size_t points;
    std::int64_t ticks_per_point;
  };
  static constexpr Range kQuarterHour{.points = 180, .ticks_per_point = 1};
  static constexpr Range kDay{.points = 288, .ticks_per_point = 60};

  struct Row {
    std::string name;
    std::vector<float> values;
  };

  History(std::size_t columns, std::size_t max_series) : columns_(columns), max_series_(max_series) {}

  /// `rows` has the most important first. When there is no room for a new row, it replaces the series that was recorded
  /// longest ago.
  void record(std::int64_t tick, std::span<const Row> rows);
  /// The last `points` rows up to the one with `tick`, oldest first. NaN in a gap.
  std::vector<float> read(std::string_view name, bool day, std::int64_t tick, std::size_t points) const;
  bool has(std::string_view name) const { return series_.contains(name); }

 private:
  static constexpr std::size_t kCells = kQuarterHour.points + kDay.points;
  struct Series {
    std::vector<float> sums;  // columns_ for each cell
    std::int64_t last_tick = 0;
  };
  struct Cell {
    std::int64_t point = -1;  // the point that the cell currently stores
    std::uint32_t ticks = 0;
  };

  static std::size_t cell_of(bool day, std::int64_t point);
  std::size_t enter(bool day, std::int64_t tick);

  const std::size_t columns_;
  const std::size_t max_series_;
  std::array<Cell, kCells> cells_;
  std::map<std::string, Series, std::less<>> series_;
};

}  // namespace walrus::stats
