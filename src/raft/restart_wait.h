// Keeps a member that was restarted from electing a leader that lacks committed entries (docs/internals/adr/0059).
//
// The member may have lost the end of its log without knowing. Then its vote, and that of one member that lags, would
// be a majority without those entries. So it waits until it knows the last entry of every voter, and votes only for a
// log that is as good as all of them. Voters without a leader send their last entry in each request for a pre-vote.
//
// The wait only drops messages, which Raft tolerates at any time. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "io/loop.h"
#include "raft/message.h"

namespace walrus::raft {

class RestartWait {
 public:
  struct LastEntry {
    std::uint64_t term = 0;
    std::uint64_t index = 0;
    friend auto operator<=>(const LastEntry&, const LastEntry&) = default;
  };

  void begin(io::TimePoint now, io::Duration limit);
  /// Ends the wait: the member has all that a leader has committed.
  void end() { until_ = {}; }
  /// Stops waiting for a node that was down before the restart, or has lost its log.
  void skip(NodeId node);

  /// Whether this message to the member must be dropped. `own`: the member's last entry.
  bool drops(const Message& message, const Members& members, LastEntry own, io::TimePoint now);
  /// The other voters whose last entry is not known; none once the wait is over.
  std::vector<NodeId> awaited(const Members& members, RaftId self, io::TimePoint now) const;

 private:
  io::TimePoint until_{};
  io::TimePoint log_after_{};
  std::set<NodeId> skipped_;
  std::map<NodeId, LastEntry> last_entries_;  // of voters
};

}  // namespace walrus::raft
