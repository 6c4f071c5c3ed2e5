#include "controller/repair/segment_walk.h"

namespace walrus::controller {

void SegmentWalk::begin_round(metadata::Version version) {
  bucket_ = 0;
  last_partition_.clear();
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
  if (bucket_ == metadata::View::kBuckets) begin_round(view.version());
  std::size_t visited = 0;
  for (; bucket_ < metadata::View::kBuckets; ++bucket_, last_partition_.clear()) {
    const auto& partitions = view.bucket(bucket_).partitions;
    for (auto partition = partitions.upper_bound(last_partition_); partition != partitions.end(); ++partition) {
      if (visited >= max_segments || (busy && busy())) return;
      if (!includes_ || includes_(*partition->second)) visit_segments(partition->second, visit);
      visited += partition->second->segments.local().size();
      last_partition_ = partition->first;
    }
  }
  resting_ = !again_;
}

}  // namespace walrus::controller
