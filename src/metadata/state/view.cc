#include "metadata/state/view.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "base/assert.h"
#include "base/limits.h"
#include "base/name_hash.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::metadata {

std::string not_a_topic(const PartitionInfo& partition) {
  return fmt::format("{} is a partition of {}: name the topic", partition.name, partition.topic->name);
}

const SegmentInfo& PartitionInfo::after(const SegmentInfo& sealed) const {
  const auto next = segments.from_number(SegmentId(sealed.number().value() + 1));
  WALRUS_ASSERT(next != segments.end(), "a sealed segment is followed by another one");
  return *next;
}

bool PartitionInfo::has_dropped(SegmentId segment) const {
  if (segment < kFirstCleanedId) return segment < segments.first_uncleaned().id;
  return segment < cleaning->next_id && segments.find(segment) == nullptr;
}

bool PartitionInfo::has_left_nodes(SegmentId segment) const {
  const SegmentInfo* const listed = segments.find(segment);
  return listed != nullptr ? listed->evicted : has_dropped(segment);
}

Offset PartitionInfo::readable_start() const {
  if (!segments.front().lost()) return start();
  const auto first =
      std::find_if(segments.begin(), segments.end(), [](const SegmentInfo& info) { return !info.lost(); });
  return std::max(first->base, first_kept);  // always found: the last segment is not sealed
}

const SegmentInfo* PartitionInfo::segment_at(Offset offset) const {
  // The last segment whose base is at or before the offset. An empty segment shares its base with the next one, and the
  // search finds that next segment: only it can contain the record.
  const auto after = std::upper_bound(segments.begin(), segments.end(), offset,
                                      [](Offset wanted, const SegmentInfo& info) { return wanted < info.base; });
  return after == segments.begin() ? nullptr : &*std::prev(after);
}

View::View()
    : nodes_(std::make_shared<const std::map<NodeId, NodeInfo>>()),
      deleted_(std::make_shared<const std::map<PartitionId, DeletedPartition>>()),
      segments_led_(std::make_shared<const SegmentsLed>()),
      open_replicas_(std::make_shared<const OpenReplicas>()),
      disk_uses_(std::make_shared<const DiskUses>()) {
  stripes_.fill(std::make_shared<const Stripe>());
  ids_.fill(std::make_shared<const Ids>());
}

std::shared_ptr<const View> View::empty() {
  static const std::shared_ptr<const View> nothing(new View);
  return nothing;
}

std::uint32_t View::common_level() const {
  std::optional<std::uint32_t> lowest;
  for (const auto& [id, node] : *nodes_) {
    if (node.state != NodeState::kRemoved || node.member) lowest = std::min(lowest.value_or(node.level), node.level);
  }
  return lowest.value_or(level_);
}

PartitionPtr View::find_partition(std::string_view name) const {
  return stripes_[stripe_of(name)]->partitions.get(name);
}

PartitionPtr View::find_partition(PartitionId id) const { return ids_[stripe_of(id)]->partitions.get(id); }

PartitionPtr View::find_partition(const TopicInfo& topic, std::uint32_t index) const {
  if (index >= topic.partitions) return nullptr;
  if (index == 0) return find_partition(topic.id);
  // A partition that was created with its topic has an id that follows from the topic's.
  PartitionPtr found = find_partition(make_partition_id(topic.id.value(), index));
  return found ? found : find_partition(partition_name(topic.name, index));
}

TopicPtr View::find_topic(std::string_view name) const {
  const PartitionPtr first = find_partition(name);
  return first && first->index == 0 ? first->topic : nullptr;
}

TopicPtr View::find_topic(PartitionId id) const {
  const PartitionPtr first = find_partition(id);
  return first && first->index == 0 ? first->topic : nullptr;
}

ProducerPtr View::find_producer(std::string_view name) const { return stripes_[stripe_of(name)]->producers.get(name); }

ProducerPtr View::find_producer(ProducerId id) const { return ids_[stripe_of(id)]->producers.get(id); }

const Backup& View::backup() const {
  static const Backup none;
  return backup_ ? *backup_ : none;
}

Offset View::shared_cursor(const PartitionInfo& partition) const { return groups(partition)->get(kSharedGroup).offset; }

std::shared_ptr<const Groups> View::groups(const PartitionInfo& partition) const {
  static const auto none = std::make_shared<const Groups>();
  const Stripe& stripe = *stripes_[stripe_of(partition.name)];
  const auto* const found = stripe.groups.find(partition.id);
  return found != nullptr ? *found : none;
}

const NodeInfo* View::find_node(NodeId id) const {
  const auto found = nodes_->find(id);
  return found == nodes_->end() ? nullptr : &found->second;
}

bool View::is_up(NodeId id) const {
  const NodeInfo* node = find_node(id);
  return node != nullptr && node->state == NodeState::kUp;
}

bool View::stays(NodeId id) const {
  const NodeInfo* node = find_node(id);
  return node != nullptr && node->stays();
}

bool View::original(const SegmentInfo& segment, NodeId node) const {
  const NodeInfo* info = find_node(node);
  return info != nullptr && info->incarnation < segment.epoch.value();
}

PartitionIterator<View::Stripe> View::partitions(std::string_view after) const {
  return {std::span(stripes_).subspan(after.empty() ? 0 : stripe_of(after)), after};
}

std::vector<const PartitionInfo*> View::all_partitions() const {
  std::vector<std::pair<PartitionId, const PartitionInfo*>> by_id;
  for (const auto& ids : ids_) {
    for (const auto& [id, partition] : ids->partitions) by_id.emplace_back(id, partition.get());
  }
  std::ranges::sort(by_id);
  std::vector<const PartitionInfo*> partitions;
  partitions.reserve(by_id.size());
  for (const auto& [id, partition] : by_id) partitions.push_back(partition);
  return partitions;
}

std::size_t View::stripe_of(std::string_view name) { return name_hash(name) >> 56; }

const Mirrors& View::mirrors() const {
  static const Mirrors none;
  return mirrors_ ? *mirrors_ : none;
}

}  // namespace walrus::metadata
