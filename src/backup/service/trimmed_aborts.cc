#include "backup/service/trimmed_aborts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "backup/format/upload_index.h"
#include "backup/service/topic_content.h"
#include "metadata/state/partitions/segments.h"
#include "metadata/state/transactions/transactions.h"
#include "storage/record_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

/// Follows the transactions of some producers through the batches of a partition.
struct AbortFinder {
  std::uint64_t from_segment = UINT64_MAX;                     ///< no earlier segment has records of these transactions
  std::map<std::uint64_t, std::optional<Offset>> firsts = {};  ///< by producer: its first record since its last marker
  AbortedRanges found = {};

  Status add(const SharedBytes& batch) {
    WALRUS_ASSIGN(const storage::BatchHeader header, storage::parse_batch_header(batch.view()));
    const auto producer = firsts.find(static_cast<std::uint64_t>(header.producer_id));
    if (!header.transactional() || producer == firsts.end()) return {};
    if (!header.control()) {
      producer->second = producer->second.value_or(header.base_offset);
      return {};
    }
    WALRUS_ASSIGN(const storage::Marker marker, storage::parse_marker(batch.view()));
    const std::optional<Offset> first = std::exchange(producer->second, std::nullopt);
    if (first && !marker.commit) {
      found.push_back({.producer = ProducerId(producer->first), .first = *first, .marker = header.base_offset});
    }
    return {};
  }
};

AbortFinder finder_for(const Snapshot& content, std::uint64_t partition) {
  AbortFinder finder;
  for (const Snapshot::TransactionalId& id : content.transactional_ids()) {
    for (const Snapshot::Transaction& each : id.unfinished()) {
      for (int i = 0; i < each.partitions_size(); ++i) {
        if (each.partitions(i) != partition || each.outcome() != std::to_underlying(metadata::Outcome::kAbort)) {
          continue;
        }
        finder.firsts.try_emplace(each.producer_id());
        finder.from_segment = std::min(finder.from_segment, each.from_segments(i));
      }
    }
  }
  return finder;
}

io::Flow<Status> search_segment(object_store::Bucket& bucket, const Snapshot::Segment& segment, AbortFinder& finder) {
  WALRUS_CO_ASSIGN(const UploadIndex index, co_await download_index(bucket, segment.upload()));
  Offset from(segment.base());
  for (std::size_t i = 0; i < index.size() && from < Offset(segment.end()); from = index[i++].end) {
    WALRUS_CO_ASSIGN(const SharedBytes block, co_await download(bucket, index[i].extent(segment.upload())));
    WALRUS_CO_ASSIGN(const auto batches,
                     batches_in(block, from, std::min(index[i].end, Offset(segment.end())), SIZE_MAX));
    for (const SharedBytes& batch : batches) WALRUS_CO_TRY(finder.add(batch));
  }
  co_return Status();
}

}  // namespace

io::Flow<Status> add_trimmed_aborts(object_store::Bucket& bucket, Snapshot& content, const Snapshot& later) {
  for (int i = 0; i < std::min(content.topics_size(), later.topics_size()); ++i) {
    const Snapshot::Topic& partition = content.topics(i);
    AbortFinder finder = finder_for(content, partition.id());
    for (const Snapshot::Segment& segment : partition.segments()) {
      const bool is_trimmed = segment.end() <= first_intact_offset(later.topics(i));
      const bool may_have_them =
          segment.id() >= finder.from_segment && SegmentId(segment.id()) < metadata::kFirstCleanedId;
      if (!is_trimmed || !may_have_them || segment.end() == segment.base() || !segment.has_upload()) continue;
      WALRUS_CO_TRY(co_await search_segment(bucket, segment, finder));
    }
    Snapshot::PartitionAborts aborts;
    aborts.set_partition(partition.id());
    for (const AbortedRange& range : finder.found) metadata::AbortEntry{range}.write(*aborts.add_entries());
    if (!finder.found.empty()) add_later_aborts(content, aborts);
  }
  co_return Status();
}

}  // namespace walrus::backup
