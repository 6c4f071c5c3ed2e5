#include "metadata/service/segment_adoption.h"

#include "metadata/state/partitions/segments.h"

namespace walrus::metadata {
namespace {

constexpr std::uint64_t kMaxAdoptedSegments = 1'000'000;

}  // namespace

void adopt_segments(Snapshot::Topic& partition, const SegmentContents& files, NodeId self, std::uint64_t version) {
  const std::uint64_t first_id = partition.segments().rbegin()->id();
  for (;;) {
    Snapshot::Segment& last = *partition.mutable_segments()->rbegin();
    const Offset base(last.base());
    const auto own = files.find(SegmentId(last.id()));
    const SegmentContent content = own != files.end() ? own->second : SegmentContent{.base = base, .end = base};
    const auto later = files.upper_bound(SegmentId(last.id()));
    if (later == files.end() || content.base != base || later->second.base < content.end) return;
    if (later->first.value() - first_id >= kMaxAdoptedSegments) return;

    // Of the segments without a file between two others, the first one stands for the offsets that are missing.
    const bool next_has_no_file = later->first.value() > last.id() + 1;
    const Offset end = own != files.end() && next_has_no_file ? content.end : later->second.base;
    last.set_state(static_cast<std::uint32_t>(SegmentState::kSealed));
    last.set_end(end.value());
    last.clear_seal_epoch();
    last.clear_recoverer();
    last.clear_lose_data();
    last.clear_replicas();
    if (content.end == end) {
      last.add_replicas(self.value());
      last.set_hash(content.hash);
      last.set_bytes(content.bytes);
    }
    const std::uint64_t id = last.id() + 1;
    Snapshot::Segment& next = *partition.add_segments();
    next.set_id(id);
    next.set_base(end.value());
    next.set_end(end.value());
    next.set_epoch(version - kMaxAdoptedSegments + (id - first_id));
    next.set_state(static_cast<std::uint32_t>(SegmentState::kOpen));
    next.set_leader(self.value());
    next.add_replicas(self.value());
  }
}

}  // namespace walrus::metadata
