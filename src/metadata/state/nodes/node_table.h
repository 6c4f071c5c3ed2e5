// The nodes of the cluster: their disks, addresses and states, and the metadata level that all of them support.
#pragma once

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status upsert_node(Draft& draft, Version index, const UpsertNode& command);
Status set_node_state(Draft& draft, const SetNodeState& command);
Status set_draining(Draft& draft, const SetDraining& command);
Status set_disk_use(Draft& draft, const SetDiskUse& command);
Status set_listener(Draft& draft, const SetListener& command);
Status raise_level(Draft& draft, const RaiseLevel& command);
void set_members(Draft& draft, const raft::Members& members);

void write_nodes(const Draft& draft, Snapshot& to);
Status restore_nodes(Draft& draft, const Snapshot& from);

}  // namespace walrus::metadata
