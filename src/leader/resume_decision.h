// Decides whether this node can lead the open segment that the metadata gives it, from the state of its own replica.
// Pure; any thread.
#pragma once

namespace walrus::leader {

/// What is known when the leader is opened: right after the segment was opened, or after a restart of this node.
struct ResumeFacts {
  bool replicated = false;     ///< other nodes have replicas, too
  bool opened = true;          ///< this node's replica could be opened
  bool failed = false;         ///< the replica is damaged, or its disk has failed
  bool damaged = false;        ///< damage was found in stored records: there may have been more
  bool read_past_end = false;  ///< a group has read records past the replica's end
  bool always_synced = false;  ///< every record was synced before it was acknowledged
  bool may_have_lost = false;  ///< the node has stopped uncleanly, with acknowledged records that were not synced
  bool promised = false;       ///< the replica has promised the segment's epoch or a higher one, or may have
  bool from_before = false;    ///< the segment was opened before this process began
  bool differs = false;  ///< the segment was transferred to this node, but the replica does not end at transferred_end
};

enum class Resume {
  kLead,
  kReadOnly,       ///< serve the records that are left; append nothing until an operator gives up the missing ones
  kSealHere,       ///< this node is to find the segment's end
  kSealElsewhere,  ///< another replica is to find the segment's end
  kFail,           ///< fail with the error of the replica
};

constexpr Resume decide_resume(const ResumeFacts& facts) {
  if (facts.failed && facts.replicated) return Resume::kSealElsewhere;
  if (!facts.opened) return Resume::kFail;
  // Appends would give the offsets of acknowledged records to other records, and nobody would notice.
  const bool acknowledged_records_missing = facts.damaged || (facts.read_past_end && facts.always_synced);
  if (!facts.replicated && acknowledged_records_missing) return Resume::kReadOnly;
  // This node has led the segment before. Its followers, if any, may have records that this node has lost. A lone
  // replica promises only before it proposes to seal, and that proposal may still take effect.
  if (facts.promised) return Resume::kSealHere;
  // This node may have led the segment without knowing it: its directory may come from an older backup or snapshot.
  if (facts.replicated && (facts.from_before || facts.differs)) return Resume::kSealHere;
  // Records that were never synced are missing, or may be. Without a seal, groups and Kafka's consumers past the end
  // would not see the next records at those offsets.
  const bool unsynced_records_missing = facts.read_past_end || (facts.may_have_lost && facts.from_before);
  if (!facts.replicated && unsynced_records_missing) return Resume::kSealHere;
  return Resume::kLead;
}

}  // namespace walrus::leader
