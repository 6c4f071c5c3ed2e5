// Reads the catalog of an embedded store that is not open. Blocking.
#pragma once

#include <optional>

#include "embedded/catalog.h"
#include "storage/offline_reader.h"

namespace walrus::cli {

/// Nothing if the directory has none, as that of a node.
Result<std::optional<embedded::Catalog>> read_store_catalog(storage::OfflineReader& reader);

}  // namespace walrus::cli
