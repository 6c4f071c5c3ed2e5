// Engine options with small files, so that a short run crosses every boundary: rotation, write-out, index entries.
#pragma once

#include "base/limits.h"
#include "storage/options.h"

namespace walrus::storage::test {

inline EngineOptions small_files() {
  EngineOptions options;
  options.wal_file_bytes = 64 * limits::kKiB;
  options.wal_small_write = 2 * limits::kKiB;
  options.wal_kept_bytes = 2 * limits::kDirectAlignment;
  options.wal_max_write_bytes = 16 * limits::kKiB;
  options.segment_worth_sync_bytes = 1 * limits::kKiB;
  options.segment_write_bytes = 8 * limits::kKiB;
  options.segment_direct_bytes = limits::kDirectAlignment;
  options.index_interval_bytes = 1 * limits::kKiB;
  options.read_ahead_bytes = 64 * limits::kKiB;
  return options;
}

/// Small files, and batches of a few small records bypass the WAL. Its files grow by zeros and by allocation.
inline EngineOptions small_runs() {
  EngineOptions options = small_files();
  options.wal_bypass_bytes = 400;
  options.saturated_bypass_bytes = 2 * limits::kDirectAlignment;
  return options;
}

}  // namespace walrus::storage::test
