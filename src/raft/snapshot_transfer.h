// Sends a snapshot to a member that lags too far, in parts of limits::kRaftMessageBytes. Each part is a call that
// completes before the next one is sent, so that a large state neither fills a connection's queue nor delays heartbeats
// for long.
//
// How it fails: a part that gets no response, or is rejected, ends the transfer; the leader starts another one when it
// sees that the member still lags. A transfer ends with the leadership that began it. The receiver keeps one unfinished
// snapshot at most. Loop thread only.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/transport.h"
#include "raft/message.h"

namespace walrus::raft {

class SnapshotSender {
 public:
  explicit SnapshotSender(io::Transport& transport) : transport_(transport) {}

  bool sending(NodeId to) const { return transfers_->contains(to); }
  /// `whole` is an InstallSnapshot with all of its data.
  void send(NodeId to, Message whole);
  /// Ends the transfers of every term but `term`; 0 ends all transfers.
  void keep_only(std::uint64_t term);

 private:
  using Transfers = std::map<NodeId, Message>;
  static void send_part(io::Transport& transport, const std::shared_ptr<Transfers>& transfers, NodeId to);

  io::Transport& transport_;
  std::shared_ptr<Transfers> transfers_ = std::make_shared<Transfers>();  // replies may outlive the sender
};

class SnapshotReceiver {
 public:
  /// Adds a part; returns the whole snapshot if it was the last one. kGap: the part is out of order.
  Result<std::optional<Message>> add_part(Message part);

 private:
  struct Unfinished {
    RaftId from;
    std::uint64_t term;
    std::uint64_t index;
    std::uint64_t index_term;
    std::string data;
  };
  std::optional<Unfinished> unfinished_;
};

}  // namespace walrus::raft
