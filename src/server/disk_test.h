// Measures a volume with a temporary file, for about two seconds. Blocking; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/result.h"

namespace walrus::server {

struct DiskTest {
  std::string file_system;           ///< "tmpfs", "overlay", "nfs", or "other"
  std::uint64_t median_sync_us = 0;  ///< of a write of 4 KiB
  std::uint64_t slowest_sync_us = 0;
  /// Of large writes with their syncs. Nothing if the volume has little free space.
  std::optional<std::uint64_t> bytes_per_second = {};
};

/// Writes at most 256 MiB, and only if far more than `reserve_bytes` stays free.
Result<DiskTest> test_disk(const std::string& directory, std::uint64_t reserve_bytes);

}  // namespace walrus::server
