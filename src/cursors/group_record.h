// What Raft knows of one group, what it does not know yet, and the calls that wait until it does.
//
//   mark_changed(), await_written()  something has changed
//   write()                          the flusher proposes the state, with the next revision
//   on_written()                     the proposal has ended: calls complete, or the state is proposed again
//
// Failure: a call gets kOutcomeUnknown when Raft has not responded for limits::kCallTimeout, kNotLeader when another
// node owns the group by now. Loop thread only.
#pragma once

#include <cstdint>
#include <vector>

#include "cursors/group_call.h"
#include "metadata.pb.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::cursors {

class GroupRecord {
 public:
  GroupRecord(io::Loop& loop, const metadata::GroupInfo& stored);

  /// The last state that Raft is known to have.
  const metadata::GroupInfo& stored() const { return stored_; }
  /// Grows with each SEEK.
  std::uint64_t generation() const { return generation_; }
  void begin_generation() { ++generation_; }

  void mark_changed() { changed_ = true; }
  /// There is a state that has not been proposed.
  bool changed() const { return changed_; }
  /// Raft may not have the current state: it has not been proposed, or its proposal is in flight.
  bool unwritten() const { return changed_ || proposed_; }
  /// Nobody waits for the change, and it only moves the group forward.
  bool only_moved() const {
    return stored_.generation == generation_ && deletion_ == Deletion::kNone && waiting_.empty();
  }
  /// Raft has this very state.
  bool has(Offset position) const {
    return !unwritten() && stored_.offset == position && stored_.generation == generation_ && stored_.revision != 0;
  }

  /// Marks the state as changed, and runs `done` with the stored position once Raft has the current state.
  void await_written(GroupDone done);
  GroupResponse response() const { return {.first = stored_.offset, .next = stored_.offset}; }

  /// FORGET: the next state that is proposed is that the group does not exist.
  void begin_deletion() { deletion_ = Deletion::kBegun; }
  bool deleting() const { return deletion_ != Deletion::kNone; }
  bool deleted() const { return deletion_ == Deletion::kDone; }

  /// The current state goes to Raft: fills in what this class knows of it. on_written() must follow.
  void write(metadata::CommitCursors::Position& to);
  /// `outcome`: an error when the proposal's result is not known. `executed`: false when it was surely refused. `now`:
  /// what Raft has of the group, null when nothing.
  void on_written(const Status& outcome, bool executed, const metadata::GroupInfo* now);

  /// Another node owns the group: nothing is proposed any more.
  void end();
  bool ended() const { return ended_; }

 private:
  enum class Deletion { kNone, kBegun, kDone };
  struct Waiting {
    io::TimePoint until;
    GroupDone done;
  };

  void respond_to_all(std::vector<Waiting> calls, const Status& outcome);

  io::Loop& loop_;
  metadata::GroupInfo stored_;
  std::uint64_t generation_;
  std::uint64_t revision_;               // of the last state that was proposed
  std::vector<Waiting> waiting_;         // for the next proposal; none unless changed_
  std::vector<Waiting> proposed_calls_;  // for the proposal in flight
  Deletion deletion_ = Deletion::kNone;
  bool changed_ = false;
  bool proposed_ = false;  // a proposal is in flight
  bool ended_ = false;
};

}  // namespace walrus::cursors
