// What the kernel tells about this process. Any thread.
#pragma once

#include <chrono>
#include <cstdint>

namespace walrus::stats {

struct ProcessFigures {
  double cpu_seconds = 0;
  std::uint64_t virtual_bytes = 0;
  std::uint64_t resident_bytes = 0;
  std::uint64_t private_bytes = 0;  ///< resident, without pages of files, which the kernel can drop
  std::uint64_t max_files = 0;
};

/// Of all threads so far.
std::chrono::nanoseconds processor_time();
/// Figures that cannot be read are 0.
ProcessFigures process_figures();
/// Takes time in proportion to the number of open files.
std::uint64_t count_open_files();

}  // namespace walrus::stats
