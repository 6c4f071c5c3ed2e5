// What of a Raft member waits for its queued writes (disk_state.h): its messages, and its next election. Pure; one
// thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "io/loop.h"
#include "raft/message.h"

namespace walrus::raft {

class DiskWaits {
 public:
  struct Held {
    NodeId to;
    Message message;
    std::uint64_t write;
  };

  /// From now on, no message may leave before the write of this number has succeeded.
  void hold_messages_until(std::uint64_t write) { awaited_write_ = write; }
  /// As hold_messages_until(), for a vote or a new term. The others probably need as long for theirs, so the next
  /// election is put off by a multiple of that time. It is a random one, or two candidates would collide again.
  void await_vote(std::uint64_t write, io::TimePoint now, std::uint64_t random) {
    writes_to_wait_ = kFewestWrites + static_cast<int>(random % kMoreWrites);
    hold_messages_until(write);
    vote_write_ = write;
    if (!voting_since_) voting_since_ = now;
  }
  bool holds() const { return awaited_write_ > 0; }
  /// Beyond a limit the message is lost, as on a network.
  void hold(NodeId to, Message message) {
    if (held_.size() < kMaxHeld) held_.push_back({to, std::move(message), awaited_write_});
  }
  /// Returns the messages that may leave now. `timeout`: when libraft would start the next election.
  std::vector<Held> release(std::uint64_t succeeded_write, io::TimePoint now, io::TimePoint timeout) {
    if (succeeded_write >= awaited_write_) awaited_write_ = 0;
    if (voting_since_ && succeeded_write >= vote_write_) {
      const io::Duration took = now - *voting_since_;
      earliest_election_ = timeout + took + writes_to_wait_ * std::min<io::Duration>(took, kLongestWrite);
      voting_since_.reset();
    }
    std::vector<Held> released;
    for (; !held_.empty() && held_.front().write <= succeeded_write; held_.pop_front()) {
      released.push_back(std::move(held_.front()));
    }
    return released;
  }

  /// Nothing while a vote is being written.
  std::optional<io::TimePoint> earliest_election() const {
    return voting_since_ ? std::nullopt : std::optional(earliest_election_);
  }
  /// A leader has been elected, so there are no more votes to wait for.
  void end_election() { earliest_election_ = {}; }

 private:
  static constexpr std::size_t kMaxHeld = 256;
  static constexpr int kFewestWrites = 2;
  static constexpr int kMoreWrites = 6;
  static constexpr auto kLongestWrite = std::chrono::seconds(2);

  std::uint64_t awaited_write_ = 0;
  std::uint64_t vote_write_ = 0;
  int writes_to_wait_ = 0;
  std::deque<Held> held_;
  std::optional<io::TimePoint> voting_since_;
  io::TimePoint earliest_election_{};
};

}  // namespace walrus::raft
