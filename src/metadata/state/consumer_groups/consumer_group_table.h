// The consumer groups of Kafka clients: coordinator, generation, members and committed offsets.
#pragma once

#include <string>
#include <vector>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

Status open_consumer_group(Draft& draft, Version index, const OpenConsumerGroup& command);
Status commit_offsets(Draft& draft, Version index, const CommitOffsets& command, ChangeResults& results);
/// Checks the budget for `positions`, which `group` does not have yet, and adds their topics to `group`. Only growth
/// counts: at the limit a group still commits in the partitions in which it has offsets.
Status admit_positions(const Draft& draft, const std::string& name,
                       const std::vector<ConsumerPositions::Change>& positions, ConsumerGroup& group);
/// The producer's transaction is decided: its pending offsets take effect, or are dropped.
void end_pending_positions(Draft& draft, Version index, const std::string& group, ProducerId producer, Outcome outcome);
/// The topic is about to be deleted: all groups forget their offsets in it.
void forget_consumer_positions(Draft& draft, const TopicInfo& topic);
void delete_consumer_group(Draft& draft, const std::string& name);

}  // namespace walrus::metadata
