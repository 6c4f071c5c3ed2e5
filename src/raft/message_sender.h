// Sends Raft's messages other than snapshots, and bounds the bytes of entries that are on their way to each node.
//
// libraft counts entries, not bytes, and sends them again with each heartbeat until a member has answered. On a thin
// link they would fill the queue. So large messages go as calls, and are dropped while too many are unanswered, which
// Raft tolerates as any loss. Loop thread only.
#pragma once

#include <cstddef>
#include <map>

#include "io/callback_guard.h"
#include "io/transport.h"
#include "raft/message.h"

namespace walrus::raft {

class MessageSender {
 public:
  explicit MessageSender(io::Transport& transport) : transport_(transport) {}

  void send(NodeId to, const Message& message);

 private:
  io::Transport& transport_;
  std::map<NodeId, std::size_t> unanswered_bytes_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::raft
