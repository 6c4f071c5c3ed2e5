// The progress of a long command: a line on stderr that is rewritten while it runs, if stderr is a terminal, and a
// summary at its end, as text or JSON. Main thread.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include <chrono>
#include <cstdint>
#include <string>

namespace walrus::cli {

/// "1234567" as "1,234,567".
std::string with_commas(std::uint64_t number);
/// "1.2 MB"; powers of 1000.
std::string as_bytes(double bytes);
/// "5,000 records, 1.2 MB in 0.350 s (14,286 records/s, 3.4 MB/s)".
std::string rate_text(std::uint64_t records, std::uint64_t bytes, double seconds);
/// The numbers of rate_text() as JSON: the first fields of every summary.
nlohmann::ordered_json rate_json(std::uint64_t records, std::uint64_t bytes, double seconds);

class Progress {
 public:
  enum class Style : std::uint8_t { kPlain, kJson, kQuiet };

  explicit Progress(Style style);
  /// Rewrites the line, at most a few times a second. `total_bytes` 0: not known.
  void update(std::uint64_t records, std::uint64_t bytes, std::uint64_t total_bytes = 0);
  /// Removes the line.
  void clear();
  double seconds() const;
  Style style() const { return style_; }

 private:
  using Clock = std::chrono::steady_clock;
  Style style_;
  bool live_;
  bool shown_ = false;
  Clock::time_point start_ = Clock::now();
  Clock::time_point next_ = start_;
};

}  // namespace walrus::cli
