#include "stats/process.h"

#include <sys/resource.h>

#include <ctime>
#include <filesystem>
#include <fstream>
#include <system_error>
#include <unistd.h>

namespace walrus::stats {

std::chrono::nanoseconds processor_time() {
  timespec time{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

ProcessFigures process_figures() {
  ProcessFigures figures{.cpu_seconds = std::chrono::duration<double>(processor_time()).count()};
  if (rlimit files{}; ::getrlimit(RLIMIT_NOFILE, &files) == 0) figures.max_files = files.rlim_cur;
  std::uint64_t file_pages = 0;
  std::ifstream("/proc/self/statm") >> figures.virtual_bytes >> figures.resident_bytes >> file_pages;
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  figures.virtual_bytes *= page_bytes;
  figures.private_bytes = (figures.resident_bytes - file_pages) * page_bytes;
  figures.resident_bytes *= page_bytes;
  return figures;
}

std::uint64_t count_open_files() {
  std::uint64_t count = 0;
  std::error_code error;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; file != end; file.increment(error)) {
    ++count;
  }
  return count;
}

}  // namespace walrus::stats
