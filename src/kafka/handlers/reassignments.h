// Handles AlterPartitionReassignments and ListPartitionReassignments (docs/internals/adr/0052).
//
// A reassignment sets the number of replicas of a topic, and Walrus chooses their nodes. So a request must give all
// partitions of the topic the same number. It is refused if it asks for something else: a move, or a cancellation.
#pragma once

#include "kafka/api.h"
#include "kafka_protocol/reassignments.h"

namespace walrus::kafka {

io::Flow<> handle_alter_reassignments(const Context&, const Caller&, const AlterPartitionReassignmentsRequest&,
                                      Responder);
io::Flow<> handle_list_reassignments(const Context&, const Caller&, const ListPartitionReassignmentsRequest&,
                                     Responder);

}  // namespace walrus::kafka
