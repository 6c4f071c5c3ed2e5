// The consumer groups of Kafka clients: coordinator, generation, members and committed offsets.
#pragma once

#include <string>

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status open_consumer_group(Draft& draft, Version index, const OpenConsumerGroup& command);
Status commit_offsets(Draft& draft, Version index, const CommitOffsets& command, ChangeResults& results);
/// The producer's transaction is decided: its pending offsets take effect, or are dropped.
void end_pending_positions(Draft& draft, Version index, const std::string& group, ProducerId producer, Outcome outcome);
/// The partition is deleted: all groups forget their offset in it.
void forget_consumer_positions(Draft& draft, PartitionId partition);

void write_consumer_groups(const Draft& draft, Snapshot& to);
Status restore_consumer_groups(Draft& draft, const Snapshot& from);
/// The first broken invariant; empty when all hold.
std::string broken_consumer_groups(const Draft& draft);

}  // namespace walrus::metadata
