// Puts consumer groups into a draft, with their indexes and their share of the budget, and keeps them in snapshots. The
// rules of their commands are in consumer_group_table.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

/// A null `after` deletes the group.
void put_consumer_group(Draft& draft, const std::string& name, ConsumerGroupPtr after);

/// Updates ConsumerGroup::topics after the group has gained an offset or a subscription in the partition.
void add_topic_of(const View& view, PartitionId partition, ConsumerGroup& group);
/// Recomputes ConsumerGroup::topics after the group has lost an offset or a subscription. It reads all the offsets.
void find_topics(const View& view, ConsumerGroup& group);

Result<GroupType> group_type_from(std::uint32_t number);
/// `budget`: the bytes that the group's stored members may occupy.
void add_piece(const MembersPiece& piece, std::size_t budget, ConsumerGroup& group);

void write_consumer_groups(const View::Stripe& stripe, Snapshot& to);
/// REQUIRES: the topics are restored.
Status restore_consumer_groups(Draft& draft, const Snapshot& from);
/// The first broken invariant of the group; empty when all hold.
std::string broken_consumer_group(const Draft& draft, const std::string& name, const ConsumerGroup& group);
/// As broken_consumer_group(), for the sums and the index of all groups.
std::string broken_consumer_group_sums(const Draft& draft);

}  // namespace walrus::metadata
