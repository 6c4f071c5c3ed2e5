// One budget for the whole replicated state (docs/internals/adr/0045). Pure; any thread.
//
// Each entry of a table has a cost, which is about the memory that it takes on a node. The costs decide which commands
// are refused, so they are the same on every machine, and change only with the metadata level.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/result.h"
#include "metadata/state/table_use.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

// The limits of single tables, which apply without Feature::kBudget.
inline constexpr std::size_t kFormerMaxTransactionalIds = 65'536;
inline constexpr std::size_t kFormerMaxPositions = 200'000;  ///< as ConsumerGroup::weight() counts them
inline constexpr std::size_t kFormerMaxConfiguredGroups = 10'000;

inline constexpr std::uint64_t kSegmentCost = 384;
inline constexpr std::uint64_t kPositionCost = 64;  ///< for each unit of ConsumerPosition::weight()

/// The cost of a partition without its segments. Partition 0 also pays for its topic.
TableUse cost_of(const PartitionInfo& partition);
TableUse cost_of(std::string_view name, const GroupInfo& cursor);
/// The cost of a consumer group without its offsets.
TableUse cost_of(std::string_view name, const ConsumerGroup& group);
TableUse cost_of_offsets(const ConsumerGroup& group);
TableUse cost_of(std::string_view name, const ConfiguredGroup& configured);
TableUse cost_of(const ProducerInfo& producer);
TableUse cost_of_transactional_id(std::string_view name);
/// The cost of recording that a group has offsets or a subscription in a topic.
std::uint64_t cost_of_group_in_topic(std::string_view name);
/// The cost includes the partition's first segment.
std::uint64_t cost_of_new_partition(const View& view, std::string_view topic);

Usage usage_of(const View& view);
/// About the memory that the state and the running partitions and segments take, without copies for snapshots.
std::uint64_t memory_of(const View& view);
/// The lowest --metadata-bytes of the nodes that are up.
std::uint64_t budget_of(const View& view);
/// The node that has that budget; 0 if all have the same.
NodeId node_with_lowest_budget(const View& view);
/// kMetadataFull when the state would exceed its budget with `more_bytes`. Nothing is refused without Feature::kBudget.
Status check_budget(const View& view, std::uint64_t more_bytes);

/// As check_budget(), for a new topic, partition, group or transactional id. These are also refused on full disks
/// (check_voter_space()).
Status check_growth(const View& view, std::uint64_t more_bytes);

/// As check_growth(), for a consumer group. Reading is often how a full disk gets emptied, so groups may take a little
/// of Raft's reserve.
Status check_group_growth(const View& view, std::uint64_t more_bytes);

/// As check_growth(), for a producer's name. Without a name a client cannot write to the topics that exist, so names
/// may exceed the budget by an eighth.
Status check_producer_growth(const View& view, std::uint64_t more_bytes);

/// A roll is never refused, so leaders roll less often instead: while segments take half of the budget, while the
/// budget is used up, and while the partition has at least limits::kManySegments segments on nodes.
bool segments_are_scarce(const View& view, const PartitionInfo& partition);

}  // namespace walrus::metadata
