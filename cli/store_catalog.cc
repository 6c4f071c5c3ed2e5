#include "cli/store_catalog.h"

#include <ranges>
#include <vector>

#include "storage/record_batch.h"

namespace walrus::cli {

Result<std::optional<embedded::Catalog>> read_store_catalog(storage::OfflineReader& reader) {
  const std::vector<storage::SegmentKey> keys = reader.segments();
  std::optional<embedded::Catalog> catalog;
  // Each segment begins with the whole catalog, so the last one that has records counts.
  for (const storage::SegmentKey key : keys | std::views::reverse) {
    if (key.partition != PartitionId() || catalog) continue;
    const Status read = reader.read(key, [&](const SharedBytes& batch) -> Status {
      if (!catalog) catalog.emplace();
      for (storage::BatchReader records(batch.view());;) {
        WALRUS_ASSIGN(const auto record, records.next());
        if (!record) return {};
        WALRUS_ASSIGN(const embedded::catalog::Record decoded, embedded::catalog::decode(record->value));
        WALRUS_TRY(catalog->apply(decoded));
      }
    });
    WALRUS_TRY(read);
  }
  return catalog;
}

}  // namespace walrus::cli
