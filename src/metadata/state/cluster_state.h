// The replicated state machine of the cluster's metadata, pure: no clock, no disk, no network, no randomness.
//
// Guarantees: the state, and so the bytes of its snapshot, are a function of the sequence of applied commands (I12).
// Every command is a compare-and-set or idempotent; a refused one changes nothing (CommitCursors: each position
// separately). A segment gets one end, once (I2); the next segment starts there (I6) and exists only from then on (I7).
//
// It is made of tables, each with its commands, its part of the snapshot and its invariants: nodes, topics, segments,
// holders, cursors, producers, consumer groups and transactions (<name>_table.h), and users with their ACLs
// (access_changes.h). All share one budget (budget.h).
//
// Happy path: apply() each committed command with its Raft index, then view() once for the whole batch. Views are
// immutable and share everything that did not change since the view before.
//
// How it fails: apply() returns an error for the proposer (kConflict, kTopicNotFound, kInvalidArgument,
// kIdentityRefused, kUnavailable when no node could lead). Only kUnsupported concerns this node: a newer program is
// needed to apply the command, and this one must stop. restore() returns kCorrupt or kUnsupported and leaves the state
// as it was.
//
// One thread at a time. Views may go to any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/access/access.h"
#include "metadata/state/draft.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/view.h"
#include "raft/entry.h"
#include "raft/state_machine.h"

namespace walrus::metadata {

class ClusterState {
 public:
  /// `known_level`: the highest metadata level that can be applied and restored (metadata/state/feature_level.h).
  explicit ClusterState(std::uint32_t known_level = kKnownLevel) : draft_(known_level) {}

  /// `index` is the command's index in the Raft log, above every earlier one.
  Status apply(Version index, const Command& command);
  /// The results of the last command, if it consists of changes that succeed or fail separately; otherwise empty.
  const ChangeResults& results() const { return results_; }
  /// Advances the version for an entry that is not a command (a membership change, a leader's first entry).
  void advance(Version index);
  /// The members of the Raft group and their votes, from a committed membership entry.
  void set_members(const raft::Members& members);

  Version version() const { return draft_.version(); }
  /// The state as of the last command. Cheap when nothing changed since the last call.
  ViewPtr view();

  /// Serialized metadata.Snapshot. The members are not in it: they belong to Raft's own part of a snapshot.
  std::string snapshot() const;
  /// Produces the bytes of snapshot() in steps, for the state as it is now.
  raft::SnapshotSteps begin_snapshot();
  /// As begin_snapshot(), for a state that no longer changes. Any thread.
  static raft::SnapshotSteps snapshot_of(const std::shared_ptr<const ClusterState>& frozen);
  Status restore(std::string_view snapshot);

  /// The first broken invariant, by name, with the partition; empty when all hold. For tests and after a restore.
  std::string broken_invariant() const;

  /// Later commands to either state do not change the other.
  std::shared_ptr<ClusterState> copy();

 private:
  /// As broken_invariant(), but checks only what differs from `sound`, in which all invariants hold.
  std::string broken_since(const View& sound) const;
  Status apply_to_backup(Version index, const ChangeBackup& command);

  Draft draft_;
  ViewPtr published_;
  ChangeResults results_;
};

}  // namespace walrus::metadata
