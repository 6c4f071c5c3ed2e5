// Finds the aborted transactions among batches of a partition (docs/internals/adr/0031).
//
// The index is a tree. Its root is in the metadata (PartitionTransactions::aborts). When the root has grown, the leader
// stores some of its entries in the next abort marker, and one entry that points to the marker replaces them. So the
// metadata stay small, and the rest of the index is replicated, checksummed and deleted with the log.
//
// Failure: the error of reading such a marker, or kUnavailable. It never guesses. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <tuple>

#include "metadata/metadata_client.h"
#include "metadata/state/transactions/transactions.h"
#include "storage/segment.h"

namespace walrus::sealed {

/// The number of entries of one depth that the root collects before they move to a marker.
inline constexpr std::size_t kAbortIndexFanout = 32;

/// The entries of the root that the next abort marker is to store; mostly none.
metadata::AbortEntries entries_to_store(const metadata::AbortEntries& root);
/// Encodes the entries as the appendix of a marker.
std::string encode_abort_entries(const metadata::AbortEntries& entries);
/// Safe with any bytes. kCorrupt if they are malformed.
Result<metadata::AbortEntries> decode_abort_entries(std::string_view appendix);

class AbortIndex {
 public:
  /// Reads the batch at an offset below the high watermark.
  using ReadBatch = std::function<void(const metadata::PartitionInfo&, Offset, storage::BatchesDone)>;
  using Done = std::move_only_function<void(Result<AbortedRanges>)>;

  AbortIndex(metadata::MetadataClient& metadata, ReadBatch read) : metadata_(metadata), read_(std::move(read)) {}

  /// The ranges that overlap `batches`, each once. `done` may run before the call returns. REQUIRES: the batches are
  /// consecutive, and below a last stable offset that came with `version` (Watermarks::aborts_version).
  void find(PartitionId partition, const storage::Batches& batches, metadata::Version version, Done done);

 private:
  struct Search;
  using SearchPtr = std::shared_ptr<Search>;

  void begin(const SearchPtr& search);
  void descend(const SearchPtr& search);
  Status remember(const metadata::PartitionInfo& partition, const metadata::AbortEntry& pointer,
                  const Result<storage::Batches>& read);

  metadata::MetadataClient& metadata_;
  const ReadBatch read_;
  // By marker. After a truncation another segment may have another marker at the same offset.
  std::map<std::tuple<PartitionId, SegmentId, Offset>, metadata::AbortEntries> cache_;
  std::size_t cached_entries_ = 0;
};

}  // namespace walrus::sealed
