// Reads the leader's snapshot from disk for the members that need it, one read at a time for each. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "base/ids.h"
#include "io/flow.h"
#include "raft/disk_state.h"
#include "raft/host.h"
#include "raft/message.h"
#include "raft/snapshot.h"

namespace walrus::raft {

/// What an InstallSnapshot carries.
Snapshot snapshot_in(const Message& message);

class SnapshotSource {
 public:
  /// `leads_in`: whether this member is still the leader of that term.
  SnapshotSource(DiskState& stored, Host& host, std::function<bool(std::uint64_t term)> leads_in)
      : stored_(stored), host_(host), leads_in_(std::move(leads_in)) {}

  /// Fills the InstallSnapshot and sends it, unless one is in flight to that node.
  void send(NodeId to, Message message);

 private:
  io::Flow<> read_and_send(NodeId to, Message message);

  DiskState& stored_;
  Host& host_;
  const std::function<bool(std::uint64_t)> leads_in_;
  std::map<NodeId, io::RunningFlow> reads_;
};

}  // namespace walrus::raft
