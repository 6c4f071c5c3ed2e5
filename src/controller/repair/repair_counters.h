// Counts the work of repair and scrubbing on this node, for its metrics. Shared by all shards; any thread.
#pragma once

#include <atomic>
#include <cstdint>

namespace walrus::controller {

struct RepairCounters {
  std::atomic<std::uint64_t> copies_made{0};
  std::atomic<std::uint64_t> copies_failed{0};  ///< retried later
  std::atomic<std::uint64_t> copied_bytes{0};
  std::atomic<std::uint64_t> scrubbed_segments{0};
  std::atomic<std::uint64_t> scrubbed_bytes{0};
  std::atomic<std::uint64_t> damage_found{0};  ///< damaged files
  std::atomic<std::uint64_t> healed{0};        ///< damaged replicas and indexes that were made anew here
  /// The segments that this node cannot copy just now, because all their replicas are damaged.
  std::atomic<std::uint64_t> without_source{0};
  /// The segments that it does not copy, because writers need the space.
  std::atomic<std::uint64_t> without_space{0};
  std::atomic<std::uint64_t> reserved_bytes{0};  ///< for the copies in flight
};

}  // namespace walrus::controller
