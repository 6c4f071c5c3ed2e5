// The file of passed time with arbitrary content, which gets a correct checksum. What is parsed from it must survive a
// round trip, and go on counting without making anything older than the file says.
#include <fmt/core.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "base/assert.h"
#include "base/checksummed_text.h"
#include "base/crc32c.h"
#include "controller/deletion/passed_time.h"

using walrus::controller::PassedTime;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  (void)PassedTime::parse(bytes);
  (void)walrus::parse_number_file("x", walrus::with_checksum("walrus x 1\n" + bytes));
  auto time = PassedTime::parse(bytes + fmt::format("crc32c {:08x}\n", walrus::crc32c(bytes)));
  if (!time) return 0;
  const auto again = PassedTime::parse(time->text());
  WALRUS_ASSERT(again && *again == *time);
  const std::uint64_t before = time->ms_since(1);
  time->observe(UINT64_MAX, walrus::io::TimePoint(), 0);
  time->observe(UINT64_MAX, walrus::io::TimePoint(std::chrono::hours(1)), 0);
  WALRUS_ASSERT(time->marks() <= PassedTime::kMaxMarks && time->ms_since(1) - before <= 10'000);
  return 0;
}
