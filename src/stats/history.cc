#include "stats/history.h"

#include <algorithm>
#include <limits>
#include <numeric>

namespace walrus::stats {

double quantile_seconds(std::span<const float> buckets, double share) {
  double rank = share * std::accumulate(buckets.begin(), buckets.end(), 0.0);
  if (!(rank > 0)) return std::numeric_limits<double>::quiet_NaN();
  double lower = 0;
  for (std::size_t i = 0; i < std::min(buckets.size(), DurationHistogram::kBoundsMicros.size()); ++i) {
    const double upper = static_cast<double>(DurationHistogram::kBoundsMicros[i]) / 1e6;
    if (rank <= buckets[i]) return lower + (upper - lower) * rank / buckets[i];
    rank -= buckets[i];
    lower = upper;
  }
  return lower;
}

std::size_t History::cell_of(bool day, std::int64_t point) {
  const auto number = static_cast<std::size_t>(point);
  return day ? kQuarterHour.points + number % kDay.points : number % kQuarterHour.points;
}

/// Counts the tick in its cell, and returns the cell's index. The cell is emptied first if it stored an older point.
std::size_t History::enter(bool day, std::int64_t tick) {
  const std::int64_t point = day ? tick / kDay.ticks_per_point : tick;
  const std::size_t cell = cell_of(day, point);
  if (cells_[cell].point != point) {
    cells_[cell] = {.point = point};
    for (auto& [name, series] : series_) std::fill_n(series.sums.data() + cell * columns_, columns_, 0.0F);
  }
  ++cells_[cell].ticks;
  return cell;
}

void History::record(std::int64_t tick, std::span<const Row> rows) {
  const std::array cells = {enter(false, tick), enter(true, tick)};
  rows = rows.first(std::min(rows.size(), max_series_));
  for (const Row& row : rows) {
    if (const auto known = series_.find(row.name); known != series_.end()) known->second.last_tick = tick;
  }
  for (const Row& row : rows) {
    if (series_.size() == max_series_ && !series_.contains(row.name)) {
      series_.erase(std::ranges::min_element(series_, {}, [](const auto& entry) { return entry.second.last_tick; }));
    }
    Series& series = series_[row.name];
    series.sums.resize(kCells * columns_);
    series.last_tick = tick;
    for (const std::size_t cell : cells) {
      for (std::size_t column = 0; column < columns_; ++column) {
        series.sums[cell * columns_ + column] += row.values[column];
      }
    }
  }
}

std::vector<float> History::read(std::string_view name, bool day, std::int64_t tick, std::size_t points) const {
  std::vector<float> values(points * columns_, std::numeric_limits<float>::quiet_NaN());
  const auto series = series_.find(name);
  const std::int64_t newest = day ? tick / kDay.ticks_per_point : tick;
  for (std::size_t row = 0; row < points && newest >= 0; ++row) {
    const std::int64_t point = newest - static_cast<std::int64_t>(points - 1 - row);
    const std::size_t cell = cell_of(day, point);
    if (point < 0 || cells_[cell].point != point) continue;
    for (std::size_t column = 0; column < columns_; ++column) {
      const float sum = series == series_.end() ? 0 : series->second.sums[cell * columns_ + column];
      values[row * columns_ + column] = sum / static_cast<float>(cells_[cell].ticks);
    }
  }
  return values;
}

}  // namespace walrus::stats
