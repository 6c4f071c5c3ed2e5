// The node of a Raft member: its network, and the receiver of its events. Loop thread only.
#pragma once

#include "base/ids.h"
#include "base/result.h"
#include "raft/message.h"

namespace walrus::raft {

class Host {
 public:
  virtual ~Host() = default;
  /// Sends a one-way message, which may get lost.
  virtual void send(NodeId to, Message message) = 0;
  /// Whether a snapshot is in flight to `to`. Meanwhile no other snapshot is read from disk for that node.
  virtual bool sending_snapshot(NodeId to) = 0;
  /// A piece of work is done; state, leader, members or the applied index may have changed. Consensus::submit() and the
  /// like may be called from here.
  virtual void state_changed() = 0;
  /// The member has stopped permanently.
  virtual void failed(const Error& error) = 0;
};

}  // namespace walrus::raft
