// The sources of a sealed segment's records, in the order in which a node tries them. Pure; any thread.
#pragma once

#include <boost/container/small_vector.hpp>

#include <cstdint>

#include "base/limits.h"
#include "metadata/state/view.h"

namespace walrus::sealed {

struct Source {
  /// The best first. A call to a lost host ends only after a timeout.
  enum Place : std::uint8_t { kThisNode, kSameRack, kOtherRack, kDownNode, kBucket };

  Place place = kBucket;
  NodeId node = {};  ///< not set for the bucket
};
using Sources = boost::container::small_vector<Source, limits::kMaxReplicas + 1>;

/// Holders that are down are left out if the bucket can serve. Without `has_bucket` the bucket is listed only where no
/// holder is left. Empty if the segment is lost.
Sources sources_of(const metadata::View& view, const metadata::SegmentInfo& segment, NodeId self, bool has_bucket);

}  // namespace walrus::sealed
