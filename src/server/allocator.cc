#include "server/allocator.h"

#include <sys/types.h>

#include <algorithm>
#include <cstddef>

#include "base/limits.h"
#include "base/log.h"

extern "C" [[gnu::weak]] int mallctl(const char* name, void* old, std::size_t* old_size, void* now, std::size_t size);

namespace walrus::server {
namespace {

/// jemalloc's default. Pages that are used again within this time need no page fault.
constexpr std::uint64_t kLongestDecayMs = 10'000;
constexpr std::uint64_t kMemoryPerDecayMs = 512 * limits::kKiB;

template <class Value>
bool set_control(const char* name, Value value) {
  return mallctl(name, nullptr, nullptr, &value, sizeof value) == 0;
}

}  // namespace

void return_unused_memory(std::uint64_t memory_bytes) {
  if (mallctl == nullptr) return;
  const auto decay_ms = static_cast<ssize_t>(std::min(memory_bytes / kMemoryPerDecayMs, kLongestDecayMs));
  set_control("arenas.dirty_decay_ms", decay_ms);
  set_control("arena.0.dirty_decay_ms", decay_ms);
  set_control("max_background_threads", std::size_t{1});
  if (!set_control("background_thread", true)) {
    log::warn("the allocator cannot start its thread, so an idle node keeps the memory of its last peak");
  }
}

std::uint64_t heap_bytes() {
  if (mallctl == nullptr) return 0;
  set_control("epoch", std::uint64_t{1});  // refreshes the statistics
  std::size_t bytes = 0;
  std::size_t size = sizeof bytes;
  return mallctl("stats.allocated", &bytes, &size, nullptr, 0) == 0 ? bytes : 0;
}

}  // namespace walrus::server
