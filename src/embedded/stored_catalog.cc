#include "embedded/stored_catalog.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <vector>

#include "base/bytes.h"
#include "embedded/catalog_log.h"
#include "storage/layout.h"

namespace walrus::embedded {

Result<std::optional<Catalog>> read_stored_catalog(storage::OfflineReader& reader) {
  const std::vector<storage::SegmentKey> keys = reader.segments();
  std::optional<Catalog> catalog;
  // Each segment begins with the whole catalog, so the last one that has records counts.
  for (const storage::SegmentKey key : keys | std::views::reverse) {
    if (key.partition != kCatalogTopic || catalog) continue;
    WALRUS_TRY(reader.read(key, [&](const SharedBytes& batch) {
      if (!catalog) catalog.emplace();
      return catalog->apply_batch(batch.view());
    }));
  }
  return catalog;
}

Status check_segments_are_known(const Catalog& catalog, std::span<const storage::SegmentKey> segments,
                                const std::string& directory) {
  const auto is_unknown = [&](storage::SegmentKey key) {
    return key.partition != kCatalogTopic && !catalog.names(key.partition, key.segment) &&
           !catalog.has_removed(key.partition, key.segment);
  };
  const auto first = std::ranges::find_if(segments, is_unknown);
  if (first == segments.end()) return {};
  const char* const cause = catalog.began() ? "has lost its end, or is older than the segments" : "is missing or empty";
  return fail(ErrorCode::kCorrupt, fmt::format("the catalog in {} {}: it does not know {} (unknown segments: {})",
                                               storage::layout::topic_directory(directory, kCatalogTopic), cause,
                                               storage::layout::segment_log(directory, *first),
                                               std::ranges::count_if(segments, is_unknown)));
}

Status check_stored_catalog(io::Disk& disk, const std::string& directory) {
  WALRUS_ASSIGN(auto reader, storage::OfflineReader::open_partition(disk, directory, kCatalogTopic));
  WALRUS_ASSIGN(const std::optional<Catalog> catalog, read_stored_catalog(reader));
  Status known = check_segments_are_known(catalog.value_or(Catalog()), reader.other_segments(), directory);
  if (!known && !reader.damage().empty()) known.error().detail += "; " + reader.damage().front();
  return known;
}

Error with_catalog_remedy(Error error, const std::string& directory) {
  if (error.code != ErrorCode::kCorrupt) return error;
  error.detail += fmt::format(
      ". No record was deleted. Restore the whole directory from a complete copy; or save its records with "
      "`walrus-cli export {}`, and move it away to begin a new store",
      directory);
  return error;
}

}  // namespace walrus::embedded
