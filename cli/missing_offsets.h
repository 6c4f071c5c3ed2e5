// Compares the batches that an export has read with the partitions in the metadata. Batches cover all offsets of a
// partition, also those of markers and of records that were aborted or compacted away, so every gap is a loss.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "embedded/catalog.h"
#include "metadata/state/view.h"
#include "storage/record_batch.h"
#include "storage/segment.h"

namespace walrus::cli {

class MissingOffsets {
 public:
  /// `view` and `node` are those of the directory; empty and 0 if it has none. An embedded store has a `catalog`.
  MissingOffsets(metadata::ViewPtr view, NodeId node, std::optional<embedded::Catalog> catalog)
      : view_(std::move(view)), node_(node), catalog_(std::move(catalog)) {}

  /// Call it for the batches of each segment in order.
  void add(storage::SegmentKey key, const storage::BatchHeader& batch);

  /// One sentence for each missing range, which says where its records are.
  std::vector<std::string> find(const std::function<bool(const metadata::PartitionInfo*)>& is_wanted) const;
  /// A caveat about losses that a single directory cannot reveal; empty if there is none.
  std::string caveat() const;

 private:
  struct Range {
    Offset from;
    Offset end;
  };
  struct Read {
    std::vector<Range> ranges;
    std::uint64_t hash = 0;
  };
  struct Gap {
    Range range;
    std::string why;
  };

  std::vector<Gap> gaps_of(const metadata::PartitionInfo& partition) const;
  std::vector<Range> gaps_of(PartitionId id, const embedded::Catalog::Topic& topic) const;
  std::vector<std::string> find_in_store(const embedded::Catalog& catalog) const;
  std::string place_of(const metadata::SegmentInfo& segment) const;

  const metadata::ViewPtr view_;
  const NodeId node_;
  const std::optional<embedded::Catalog> catalog_;
  std::map<storage::SegmentKey, Read> read_;
};

}  // namespace walrus::cli
