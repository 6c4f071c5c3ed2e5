#include "stats/disk_growth.h"

#include <algorithm>
#include <chrono>
#include <iterator>

namespace walrus::stats {
namespace {

constexpr auto kPeakInterval = std::chrono::minutes(10);
constexpr auto kGrowthHistory = std::chrono::days(1);

}  // namespace

void DiskGrowth::note(io::TimePoint now, std::uint64_t used_bytes) {
  if (peaks_.empty() || now >= peaks_.back().since + kPeakInterval) peaks_.push_back({now, used_bytes});
  peaks_.back().bytes = std::max(peaks_.back().bytes, used_bytes);
  if (std::ssize(peaks_) > kGrowthHistory / kPeakInterval + 1) peaks_.pop_front();
}

std::uint64_t DiskGrowth::bytes_per_day() const {
  const auto length = (std::ssize(peaks_) - 1) / 3;
  if (length == 0) return 0;
  const auto begin = peaks_.end() - 1 - 3 * length;
  const auto peak = [&](int part) {
    return static_cast<double>(
        std::ranges::max_element(begin + part * length, begin + (part + 1) * length, {}, &Peak::bytes)->bytes);
  };
  const double rise = std::max(0.0, std::min(peak(1) - peak(0), peak(2) - peak(1)));
  const std::chrono::duration<double, std::chrono::days::period> days = peaks_.back().since - begin->since;
  return static_cast<std::uint64_t>(3 * rise / days.count());
}

}  // namespace walrus::stats
