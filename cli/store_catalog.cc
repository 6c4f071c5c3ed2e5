#include "cli/store_catalog.h"

#include <ranges>
#include <vector>

namespace walrus::cli {

Result<std::optional<embedded::Catalog>> read_store_catalog(storage::OfflineReader& reader) {
  const std::vector<storage::SegmentKey> keys = reader.segments();
  std::optional<embedded::Catalog> catalog;
  // Each segment begins with the whole catalog, so the last one that has records counts.
  for (const storage::SegmentKey key : keys | std::views::reverse) {
    if (key.partition != PartitionId() || catalog) continue;
    WALRUS_TRY(reader.read(key, [&](const SharedBytes& batch) {
      if (!catalog) catalog.emplace();
      return catalog->apply_batch(batch.view());
    }));
  }
  return catalog;
}

}  // namespace walrus::cli
