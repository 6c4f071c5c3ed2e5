// Tells the other members at once what is committed. libraft would tell them with the next entry or heartbeat; until
// then a command that was proposed on another node waits. Used by the Raft leader; one thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "raft/disk_state.h"
#include "raft/libraft.h"
#include "raft/message.h"

namespace walrus::raft {

class CommitAnnouncer {
 public:
  /// The heartbeats to send now: none while entries are in flight, since the entries carry the commit index.
  std::vector<Message> heartbeats(const Libraft& core, const DiskState& stored, const Members& members);
  /// Call when this member does not lead.
  void reset() { announced_.clear(); }

 private:
  std::map<RaftId, std::uint64_t> announced_;  // the commit index that each member was told
};

}  // namespace walrus::raft
