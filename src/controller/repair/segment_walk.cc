#include "controller/repair/segment_walk.h"

namespace walrus::controller {

void SegmentWalk::begin_round(metadata::Version version) {
  version_ = version;
  again_ = false;
}

void SegmentWalk::visit_segments(const metadata::PartitionPtr& partition, const Visit& visit) {
  for (const metadata::SegmentInfo& segment : partition->segments.local()) {
    if (segment.sealed() && visit(partition, segment)) again_ = true;
  }
  const metadata::SegmentInfo* staged = partition->cleaning->staged();
  if (staged != nullptr && visit(partition, *staged)) again_ = true;
}

void SegmentWalk::step(const metadata::View& view, std::size_t max_segments, const Visit& visit,
                       const std::function<bool()>& busy) {
  if (resting_ && view.version() == version_) return;
  resting_ = false;
  if (last_partition_.empty()) begin_round(view.version());
  std::size_t visited = 0;
  for (const auto& [name, partition] : view.partitions(last_partition_)) {
    if (visited >= max_segments || (busy && busy())) return;
    if (!includes_ || includes_(*partition)) visit_segments(partition, visit);
    visited += partition->segments.local().size();
    last_partition_ = name;
  }
  last_partition_.clear();
  resting_ = !again_;
}

}  // namespace walrus::controller
