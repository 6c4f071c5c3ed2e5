// Sends a snapshot to a member that lags too far, in parts. Each part is a call, and few are in flight, so that a large
// state neither fills a connection's queue nor delays heartbeats for long.
//
// How it fails: a part that gets no response, or is rejected, ends the transfer; the leader starts another one when it
// sees that the member still lags. A transfer ends with the leadership that began it. The receiver keeps one unfinished
// snapshot at most. Loop thread only.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/limits.h"
#include "io/transport.h"
#include "raft/message.h"

namespace walrus::raft {

class SnapshotSender {
 public:
  static constexpr std::size_t kPartBytes = limits::kRaftMessageBytes / 4;
  static constexpr std::size_t kPartsInFlight = 4;

  explicit SnapshotSender(io::Transport& transport) : transport_(transport) {}

  bool sending(NodeId to) const { return transfers_.contains(to); }
  /// `whole` is an InstallSnapshot with all of its data.
  void send(NodeId to, Message whole);
  /// Ends the transfers of every term but `term`; 0 ends all transfers.
  void keep_only(std::uint64_t term);

 private:
  struct Transfer {
    Message whole;  // its data_offset is that of the next part
    std::size_t parts_in_flight = 0;
  };
  void send_parts(NodeId to, const std::shared_ptr<Transfer>& transfer);

  io::Transport& transport_;
  std::map<NodeId, std::shared_ptr<Transfer>> transfers_;  // the only owner, so a late reply finds its transfer gone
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
