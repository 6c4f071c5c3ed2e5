#include "storage/copy_backlog.h"

#include <chrono>

namespace walrus::storage {

io::Flow<> await_backlog_below(io::Loop& loop, Segment& segment, std::uint64_t max_bytes) {
  constexpr auto kMaxWait = std::chrono::seconds(10);
  io::Timer timeout;
  co_await io::completion<void>([&](auto done) {
    timeout = loop.after(kMaxWait, done);
    segment.when_caught_up(max_bytes, done);
  });
}

}  // namespace walrus::storage
