// Which members have sent messages to this one: from which node, when, and whether they accepted its entries. One
// thread.
#pragma once

#include <map>
#include <optional>

#include "base/ids.h"
#include "base/limits.h"
#include "io/loop.h"

namespace walrus::raft {

class Contacts {
 public:
  /// `in_log`: this member's log names the sender. The node of any other sender is remembered, for the response.
  void heard_from(RaftId id, NodeId node, bool in_log, io::TimePoint now) {
    if (!in_log) {
      if (nodes_.size() >= limits::kMaxNodes) nodes_.clear();
      nodes_[id] = node;
    }
    if (heard_.size() >= limits::kMaxNodes) heard_.clear();
    heard_[id] = now;
  }
  /// A leader of this member's term, or of a later one, has sent a message.
  void heard_from_leader(io::TimePoint now) { leader_heard_ = now; }

  /// Records the member's response to AppendEntries. `refused`: it lacks an entry that it had accepted. Returns for how
  /// long it has sent only such rejections.
  io::Duration record_response(RaftId id, bool refused, io::TimePoint now) {
    if (!refused) {
      refusing_since_.erase(id);
      return {};
    }
    if (refusing_since_.size() >= limits::kMaxNodes) refusing_since_.clear();
    return now - refusing_since_.try_emplace(id, now).first->second;
  }

  /// The node of a sender that the log did not name.
  std::optional<NodeId> node_of(RaftId id) const { return look_up(nodes_, id); }
  /// When the last message from this member arrived.
  std::optional<io::TimePoint> heard(RaftId id) const { return look_up(heard_, id); }
  bool leader_heard_since(io::TimePoint time) const { return leader_heard_ && *leader_heard_ > time; }

 private:
  template <class Value>
  static std::optional<Value> look_up(const std::map<RaftId, Value>& map, RaftId id) {
    const auto found = map.find(id);
    return found == map.end() ? std::nullopt : std::optional(found->second);
  }

  std::map<RaftId, NodeId> nodes_;
  std::map<RaftId, io::TimePoint> heard_;
  std::map<RaftId, io::TimePoint> refusing_since_;
  std::optional<io::TimePoint> leader_heard_;
};

}  // namespace walrus::raft
