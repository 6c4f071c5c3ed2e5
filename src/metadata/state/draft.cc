#include "metadata/state/draft.h"

#include <utility>

#include "metadata/state/budget.h"

namespace walrus::metadata {

ViewPtr Draft::publish() {
  constexpr std::size_t kMaxReusedSlots = 4'096;  // the cost of clear() grows with the set's peak size
  if (own_parts_.bucket_count() > kMaxReusedSlots) own_parts_ = std::unordered_set<const void*>();
  own_parts_.clear();
  return std::make_shared<const View>(*this);
}

View::Stripe& Draft::stripe_for_writing(std::string_view name) { return for_writing(stripes_[stripe_of(name)]); }
std::map<NodeId, NodeInfo>& Draft::nodes_for_writing() { return for_writing(nodes_); }
std::map<PartitionId, DeletedPartition>& Draft::deleted_for_writing() { return for_writing(deleted_); }
DiskUses& Draft::disk_uses_for_writing() { return for_writing(disk_uses_); }
Backup& Draft::backup_for_writing() { return for_writing(backup_); }
Mirrors& Draft::mirrors_for_writing() { return for_writing(mirrors_); }
Transactions& Draft::transactions_for_writing() { return for_writing(transactions_); }

void Draft::count_partition(const PartitionInfo* before, const PartitionInfo* after) {
  const auto own_cost = [](const PartitionInfo* one) { return one != nullptr ? cost_of(*one) : TableUse(); };
  const auto of_segments = [](const PartitionInfo* one) {
    const std::uint64_t segments = one != nullptr ? one->segments.size() : 0;
    return TableUse{segments, segments * kSegmentCost};
  };
  const auto topics = [](const PartitionInfo* one) -> std::size_t { return one != nullptr && one->index == 0 ? 1 : 0; };
  const auto compacted = [&](const PartitionInfo* one) -> std::size_t {
    return topics(one) > 0 && one->topic->options.compacted ? 1 : 0;
  };
  const auto unmigrated = [&](const PartitionInfo* one) -> std::size_t {
    return topics(one) > 0 && !one->topic->at_creation ? 1 : 0;
  };
  const auto local = [](const PartitionInfo* one) -> std::size_t {
    return one != nullptr ? one->segments.local().size() : 0;
  };
  count(Table::kPartitions, own_cost(before), own_cost(after));
  count(Table::kSegments, of_segments(before), of_segments(after));
  topic_count_ += topics(after) - topics(before);
  compacted_topics_ += compacted(after) - compacted(before);
  unmigrated_topics_ += unmigrated(after) - unmigrated(before);
  local_segments_ += local(after) - local(before);
  count_open_segment(before, after);
}

void Draft::count_open_segment(const PartitionInfo* before, const PartitionInfo* after) {
  const auto open_of = [](const PartitionInfo* one) {
    return one != nullptr && !one->segments.empty() && !one->last().sealed() ? &one->last() : nullptr;
  };
  const SegmentInfo* const ended = open_of(before);
  const SegmentInfo* const begun = open_of(after);
  if (ended != nullptr && begun != nullptr && ended->leader == begun->leader && ended->replicas == begun->replicas) {
    return;
  }
  if (ended != nullptr) {
    --for_writing(segments_led_)[ended->leader];
    for (const NodeId replica : ended->replicas) --for_writing(open_replicas_)[replica];
  }
  if (begun != nullptr) {
    ++for_writing(segments_led_)[begun->leader];
    for (const NodeId replica : begun->replicas) ++for_writing(open_replicas_)[replica];
  }
}

void Draft::put_partition(PartitionPtr partition) {
  const PartitionPtr before = std::exchange(ids_for_writing(partition->id).partitions[partition->id], partition);
  count_partition(before.get(), partition.get());
  stripe_for_writing(partition->name).partitions[partition->name] = std::move(partition);
}

void Draft::erase_partition(const PartitionInfo& partition) {
  count_partition(&partition, nullptr);
  ids_for_writing(partition.id).partitions.erase(partition.id);
  stripe_for_writing(partition.name).partitions.erase(partition.name);
}

}  // namespace walrus::metadata
