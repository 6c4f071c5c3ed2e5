#include "metadata/state/budget.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "metadata/state/access/access.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::metadata {
namespace {

constexpr std::uint64_t kPartitionCost = 640;
/// The memory of a partition's leader or replica. No snapshot copies it, so it costs only a part of that.
constexpr std::uint64_t kRunningPartitionBytes = 9'000;
/// The same for the replica of a sealed segment that is not evicted, without its index.
constexpr std::uint64_t kRunningSegmentBytes = 2'700;
constexpr std::uint64_t kTopicCost = 384;
constexpr std::uint64_t kDeletedPartitionCost = 320;
constexpr std::uint64_t kCursorCost = 128;
constexpr std::uint64_t kQueueCost = 512;
constexpr std::uint64_t kQueueExceptionCost = 32;
constexpr std::uint64_t kConsumerGroupCost = 448;
constexpr std::uint64_t kMapEntryCost = 112;  // the cost of a config, and of a group in a topic
constexpr std::uint64_t kProducerCost = 256;
constexpr std::uint64_t kTransactionalIdCost = 256;
constexpr std::uint64_t kTransactionEntryCost = 128;
constexpr std::uint64_t kUserCost = 768;
constexpr std::uint64_t kAclCost = 256;
constexpr std::uint64_t kGroupBytesOnFullDisks = 2 * limits::kMiB;  // a few thousand groups

std::uint64_t cost_of_configs(const auto& configs) {
  std::uint64_t bytes = 0;
  for (const auto& [name, value] : configs) bytes += kMapEntryCost + name.size() + value.size();
  return bytes;
}

std::uint64_t running_partition_cost(const View& view) {
  return view.has(Feature::kPartitionMemory) ? kRunningPartitionBytes / kMemoryPerMetadataByte : 0;
}

std::uint64_t running_segment_cost(const View& view) {
  return view.has(Feature::kSegmentMemory) ? kRunningSegmentBytes / kMemoryPerMetadataByte : 0;
}

/// The last segment of a partition is a part of kRunningPartitionBytes.
std::uint64_t running_segments(const View& view) { return view.local_segment_count() - view.partition_count(); }

}  // namespace

TableUse cost_of(const PartitionInfo& partition) {
  const std::uint64_t of_topic = partition.index == 0 ? kTopicCost + cost_of_configs(partition.topic->configs) : 0;
  constexpr std::uint64_t kProgressCost = 512;
  return {
      1, kPartitionCost + 2 * partition.name.size() + of_topic + (partition.topic->mirror.empty() ? 0 : kProgressCost)};
}

TableUse cost_of(std::string_view name, const GroupInfo& cursor) {
  if (!cursor.queue) return {1, kCursorCost + name.size()};
  const std::size_t exceptions =
      cursor.queue->done.size() + cursor.queue->failures.size() + cursor.queue->leases.size();
  return {1, kCursorCost + kQueueCost + 2 * name.size() + kQueueExceptionCost * exceptions};
}

TableUse cost_of(std::string_view name, const ConsumerGroup& group) {
  return {1, kConsumerGroupCost + name.size() + group.protocol_type.size() + group.stored_bytes() +
                 group.topics->size() * cost_of_group_in_topic(name)};
}

TableUse cost_of_offsets(const ConsumerGroup& group) {
  return {group.positions.size(), kPositionCost * (group.positions.weight() + group.pending_weight())};
}

TableUse cost_of(std::string_view name, const ConfiguredGroup& configured) {
  return {1, 2 * kMapEntryCost + name.size() + cost_of_configs(configured.configs)};
}

TableUse cost_of(const ProducerInfo& producer) { return {1, kProducerCost + 2 * producer.name.size()}; }

TableUse cost_of_transactional_id(std::string_view name) { return {1, kTransactionalIdCost + name.size()}; }

std::uint64_t cost_of_group_in_topic(std::string_view name) { return kMapEntryCost + name.size(); }

std::uint64_t cost_of_new_partition(const View& view, std::string_view topic) {
  return kPartitionCost + running_partition_cost(view) + 2 * topic.size() + kSegmentCost;
}

Usage usage_of(const View& view) {
  Usage usage = view.counted_usage();
  usage.replace(Table::kPartitions, {}, {0, kDeletedPartitionCost * view.deleted_partitions().size()});
  usage.replace(Table::kPartitions, {}, {0, running_partition_cost(view) * view.partition_count()});
  usage.replace(Table::kSegments, {}, {0, running_segment_cost(view) * running_segments(view)});
  usage.replace(Table::kTransactionalIds, {}, {0, kTransactionEntryCost * view.transactions().entries});
  if (const AccessPtr& access = view.access()) {
    usage.replace(Table::kUsersAndAcls, {},
                  {access->users.size() + access->acls.size(),
                   kUserCost * access->users.size() + kAclCost * access->acls.size()});
  }
  return usage;
}

std::uint64_t memory_of(const View& view) {
  return usage_of(view).bytes() + (kRunningPartitionBytes - running_partition_cost(view)) * view.partition_count() +
         (kRunningSegmentBytes - running_segment_cost(view)) * running_segments(view);
}

std::uint64_t budget_of(const View& view) {
  std::optional<std::uint64_t> lowest;
  for (const auto& [id, node] : view.nodes()) {
    if (node.state == NodeState::kUp) lowest = std::min(lowest.value_or(node.metadata_bytes), node.metadata_bytes);
  }
  return lowest.value_or(limits::kMetadataBytes);
}

NodeId node_with_lowest_budget(const View& view) {
  const std::uint64_t lowest = budget_of(view);
  NodeId found;
  bool others_have_more = false;
  for (const auto& [id, node] : view.nodes()) {
    if (node.state != NodeState::kUp) continue;
    if (node.metadata_bytes == lowest && found == NodeId()) found = id;
    others_have_more = others_have_more || node.metadata_bytes > lowest;
  }
  return others_have_more ? found : NodeId();
}

Status check_budget(const View& view, std::uint64_t more_bytes) {
  if (!view.has(Feature::kBudget) || more_bytes == 0) return {};
  const Usage usage = usage_of(view);
  if (usage.bytes() + more_bytes <= budget_of(view)) return {};
  return fail(ErrorCode::kMetadataFull,
              fmt::format("{} MiB, of which {} take the most", budget_of(view) / limits::kMiB, usage.largest()));
}

Status check_growth(const View& view, std::uint64_t more_bytes) {
  WALRUS_TRY(check_budget(view, more_bytes));
  return more_bytes == 0 ? Status() : check_voter_space(view);
}

Status check_group_growth(const View& view, std::uint64_t more_bytes) {
  const bool fits = usage_of(view)[Table::kConsumerGroups].bytes + more_bytes <= kGroupBytesOnFullDisks;
  return view.has(Feature::kGroupsOnFullDisks) && fits ? check_budget(view, more_bytes)
                                                       : check_growth(view, more_bytes);
}

Status check_producer_growth(const View& view, std::uint64_t more_bytes) {
  const bool fits = usage_of(view).bytes() + more_bytes <= budget_of(view) + budget_of(view) / 8;
  return view.has(Feature::kDiskStates) && fits ? check_voter_space(view) : check_growth(view, more_bytes);
}

bool segments_are_scarce(const View& view, const PartitionInfo& partition) {
  if (partition.segments.local().size() >= limits::kManySegments) return true;
  const Usage usage = usage_of(view);
  return usage[Table::kSegments].bytes > budget_of(view) / 2 || usage.bytes() >= budget_of(view);
}

}  // namespace walrus::metadata
