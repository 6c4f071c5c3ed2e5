// Draws line charts as SVG: panels below each other, each with axes, series and a legend. A chart needs no other file.
// It is readable on light and dark pages, and without telling colours apart, since series also differ in dashes. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace walrus::bench {

struct Axis {
  enum class Scale : std::uint8_t { kLinear, kLog };
  enum class Unit : std::uint8_t { kNumber, kNanoseconds, kBytes };
  std::string label;
  Scale scale = Scale::kLinear;
  Unit unit = Unit::kNumber;
  /// Positions and texts of the grid lines; chosen automatically when empty.
  std::vector<std::pair<double, std::string>> ticks = {};
};

struct Series {
  std::string name;
  std::vector<std::pair<double, double>> points;  ///< in order of x; a log axis leaves out points that are not above 0
};

struct Panel {
  std::string title;
  Axis x;
  Axis y;  ///< a linear y axis begins at 0
  std::vector<Series> series;
};

std::string svg(std::string_view title, const std::vector<Panel>& panels);

/// "1.2M", "12.3 ms", "64 KiB".
std::string tick_text(double value, Axis::Unit unit);

}  // namespace walrus::bench
