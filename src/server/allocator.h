// Asks and tunes jemalloc. Without it, as in builds with sanitizers, nothing happens and the figures are 0. Any thread.
#pragma once

#include <cstdint>

namespace walrus::server {

/// Has the allocator return unused pages to the system, also while the node is idle. With little memory it does so
/// sooner. Call it before other threads start.
void return_unused_memory(std::uint64_t memory_bytes);
/// The bytes of all allocations that have not been freed.
std::uint64_t heap_bytes();

}  // namespace walrus::server
