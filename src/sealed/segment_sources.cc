#include "sealed/segment_sources.h"

#include <algorithm>

#include "metadata/state/nodes/racks.h"

namespace walrus::sealed {
namespace {

Source::Place place_of(const metadata::View& view, NodeId holder, NodeId self) {
  if (holder == self) return Source::kThisNode;
  if (!view.is_up(holder)) return Source::kDownNode;
  return metadata::count_in_rack(view.nodes(), {&holder, 1}, self) > 0 ? Source::kSameRack : Source::kOtherRack;
}

}  // namespace

Sources sources_of(const metadata::View& view, const metadata::SegmentInfo& segment, NodeId self, bool has_bucket) {
  const bool in_bucket = segment.fully_uploaded() && (has_bucket || segment.replicas.empty());
  Sources sources;
  for (const NodeId holder : segment.replicas) {
    const Source::Place place = place_of(view, holder, self);
    if (place == Source::kDownNode && in_bucket) continue;
    sources.insert(std::ranges::upper_bound(sources, place, {}, &Source::place), Source{place, holder});
  }
  if (in_bucket) sources.push_back(Source{.place = Source::kBucket});
  return sources;
}

}  // namespace walrus::sealed
