#include "metadata/contact.h"

namespace walrus::metadata {

bool Contact::side_has_quorum(const PartitionInfo& partition) const {
  const SegmentInfo& last = partition.last();
  const auto within = std::ranges::count_if(last.replicas, [this](NodeId replica) { return is_on_side(replica); });
  return last.state == SegmentState::kOpen && is_on_side(last.leader) && 2 * within > std::ssize(last.replicas);
}

}  // namespace walrus::metadata
