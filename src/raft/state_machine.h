// The state machine that the Raft log drives, and how far it is: committed entries reach it in the order of the log,
// each once in the life of the process. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "base/result.h"
#include "raft/entry.h"
#include "raft/snapshot.h"

namespace walrus::raft {

/// Each call appends the next part of a serialized state, which may be empty; the last one returns true. Entries may be
/// applied between the calls.
using SnapshotSteps = std::move_only_function<bool(std::string& out)>;

struct PendingSnapshot {
  Snapshot snapshot;  ///< without its data
  SnapshotSteps next_step;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;
  /// An error stops the member: the command cannot be applied here.
  virtual Status apply(std::uint64_t index, std::uint64_t term, std::string_view command) = 0;
  /// An entry that carries no command.
  virtual void skip(std::uint64_t index) = 0;
  virtual void apply_members(std::uint64_t index, const Members& members) = 0;
  /// The state after the last applied entry.
  virtual SnapshotSteps begin_snapshot() = 0;
  /// Replaces the state by that of a snapshot at `index`.
  virtual Status restore(std::uint64_t index, std::string_view data, const Members& members) = 0;
};

class AppliedState {
 public:
  explicit AppliedState(StateMachine& machine) : machine_(machine) {}

  /// The last entry that the machine has; 0 at first.
  std::uint64_t index() const { return index_; }
  /// REQUIRES: the entry is committed and follows index().
  Status apply(std::uint64_t index, const Entry& entry);
  /// Does nothing when the machine has all entries of the snapshot.
  Status restore(const Snapshot& snapshot);

  /// False until a membership entry is applied: a snapshot must name the members.
  bool can_snapshot() const { return members_index_ > 0; }
  /// `term`: of the entry at index().
  PendingSnapshot begin_snapshot(std::uint64_t term) const;
  std::uint64_t members_index() const { return members_index_; }

 private:
  StateMachine& machine_;
  std::uint64_t index_ = 0;
  Members members_;  // the last committed membership, made by the entry at members_index_
  std::uint64_t members_index_ = 0;
};

}  // namespace walrus::raft
