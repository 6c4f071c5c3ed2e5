// The disk and the storage settings of a store, which its callers cannot choose. Store::open() uses a PosixDisk and the
// defaults. Tests use a simulated disk, and files small enough to fill up.
#pragma once

#include <cstdint>
#include <memory>

#include "base/limits.h"
#include "io/file.h"
#include "storage/options.h"
#include "walrus/store.h"

namespace walrus::embedded {

struct StoreEnvironment {
  std::unique_ptr<io::Disk> disk{};
  /// The engine overwrites `sync`, `loop_writes`, `fenced`, `max_segment_files` and `volume`.
  storage::EngineOptions storage{};
  std::uint64_t catalog_segment_bytes = limits::kCatalogSegmentBytes;
};

/// The environment of Store::open().
StoreEnvironment environment_of(const store::Options& options);

struct Opener {
  /// As Store::open(), with this environment.
  static store::Result<store::Store> open(const store::Options& options, StoreEnvironment environment);
};

}  // namespace walrus::embedded
