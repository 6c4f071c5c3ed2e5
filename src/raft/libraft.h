// libraft's pure core in our own types: events go in, updates to execute come out. No disk, no network, no clock, no
// thread. Only libraft.cc includes libraft's header and handles its memory.
//
// Happy path: make a Libraft, start() it with what the disk holds; then one call per event, and after each call execute
// the Update it returns in this order: 1. vote durable; 2. entries durable, 3. snapshot durable, each followed by the
// event that says so; 4. messages out; 5. entries up to the commit index applied, members_committed() for each
// membership entry among them; 6. a timer at next_timeout().
//
// How it fails: kNotLeader and kConflict (another membership change is in flight) from submit() and transfer(), which
// have then changed nothing. kCorrupt from any event: a committed entry here differs from the leader's; the member must
// stop.
//
// One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/loop.h"
#include "raft/entry.h"
#include "raft/message.h"
#include "raft/snapshot.h"
#include "raft/status.h"
#include "raft/vote.h"

namespace walrus::raft {

struct Timing {
  std::chrono::milliseconds election_timeout{300};  ///< the baseline; each timeout is random, from 1 to 2 times this
  std::chrono::milliseconds heartbeat{30};
};

/// The work that follows from an event. Messages of type AppendEntries carry as many empty entries as are to be filled
/// in from the log, those of type InstallSnapshot only the position: the rest comes from the snapshot file.
struct Update {
  std::optional<Vote> vote;
  std::uint64_t first_index = 0;  ///< of `entries`; they replace all that the log has from there on
  std::vector<Entry> entries;
  std::optional<Message> snapshot;  ///< an InstallSnapshot to be executed
  std::vector<Message> messages;
};

class Libraft {
 public:
  /// `seed` must be random: nodes with the same election timeouts would split their votes again and again.
  Libraft(RaftId id, Timing timing, std::uint64_t seed);
  ~Libraft();
  Libraft(Libraft&&) noexcept;
  Libraft& operator=(Libraft&&) noexcept;

  /// First event. `snapshot` may be null; `first_index` is that of the first of `entries`.
  Result<Update> start(io::TimePoint now, const Vote& vote, const Snapshot* snapshot, std::uint64_t first_index,
                       const std::deque<Entry>& entries);
  /// A message that decode_message() has accepted, after the guards (guards.h).
  Result<Update> receive(io::TimePoint now, Message message);
  Result<Update> timeout(io::TimePoint now);
  Result<Update> persisted_entries(io::TimePoint now, std::uint64_t last_index);
  /// The InstallSnapshot of an earlier update is on disk and restored.
  Result<Update> persisted_snapshot(io::TimePoint now, const Message& snapshot);
  /// A membership entry was applied.
  Result<Update> members_committed(io::TimePoint now, std::uint64_t index, const Members& members);
  /// This member's own snapshot is on disk; entries more than `trailing` before it are about to leave the log. `data`
  /// is ignored.
  Result<Update> snapshot_taken(io::TimePoint now, const Snapshot& snapshot, std::uint64_t trailing);
  /// New entries of the leader; their terms are set here. A membership entry comes alone.
  Result<Update> submit(io::TimePoint now, std::vector<Entry> entries);
  /// Hands leadership to this voter, or to the best one when empty.
  Result<Update> transfer(io::TimePoint now, std::optional<RaftId> to);

  RaftId id() const;
  State state() const;
  std::uint64_t term() const;
  Vote vote() const;
  std::uint64_t commit_index() const;
  std::uint64_t last_index() const;
  /// Empty while leadership is being handed over.
  std::optional<RaftId> leader() const;
  /// The newest members in the log, committed or not.
  Members members() const;
  /// On the leader: the last entry that this member is known to hold.
  std::optional<std::uint64_t> match_index(RaftId member) const;
  io::TimePoint next_timeout() const;

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

}  // namespace walrus::raft
