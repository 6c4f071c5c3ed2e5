// Reads the catalog of a store that is not open, and checks it against the segments beside it.
//
// A topic or a segment is durable in the catalog before it gets its first record, under every fsync policy, and ids
// only rise. So no crash leaves a segment that the catalog neither names nor records as removed: such a segment proves
// that the catalog has lost its end (docs/internals/adr/0053-only-a-recorded-removal-deletes.md).
//
// Nothing is written. Blocking; any thread.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "base/result.h"
#include "embedded/catalog.h"
#include "io/file.h"
#include "storage/offline_reader.h"
#include "storage/segment.h"

namespace walrus::embedded {

/// Nothing if the directory has no catalog; a node's directory, for example, has none.
Result<std::optional<Catalog>> read_stored_catalog(storage::OfflineReader& reader);

/// kCorrupt unless the catalog names each segment of a topic, or records its removal.
Status check_segments_are_known(const Catalog& catalog, std::span<const storage::SegmentKey> segments,
                                const std::string& directory);

/// Runs check_segments_are_known() on the files and write-ahead logs of a store, before recovery changes them.
Status check_stored_catalog(io::Disk& disk, const std::string& directory);

/// For a kCorrupt of the catalog: adds what the user can do. Other errors stay as they are.
Error with_catalog_remedy(Error error, const std::string& directory);

}  // namespace walrus::embedded
