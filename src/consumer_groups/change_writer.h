// Writes the committed offsets and new generations of a shard's consumer groups to Raft. Changes are batched with one
// proposal in flight at a time, so the speed of the disk decides how many clients share a proposal.
//
// Errors passed to `done`: kNotCoordinator, another node coordinates the group now · kInvalidCommitOffsetSize, the
// cluster cannot store more offsets · kNonEmptyGroup, the change required an empty group · kCoordinatorNotAvailable,
// not executed or outcome unknown: the client retries, and a change that arrives late does not undo a newer one. Loop
// thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

#include "base/limits.h"
#include "consumer_groups/group_messages.h"
#include "metadata/batching_proposer.h"

namespace walrus::consumer_groups {

struct GroupChanges {
  using Change = metadata::CommitOffsets::Change;
  using Outcome = GroupError;
  static constexpr std::size_t kCommandsInFlight = 1;
  static constexpr std::size_t kChangesInCommand = std::numeric_limits<std::size_t>::max();
  static constexpr std::size_t kMaxQueuedBytes = 40 * limits::kMiB;
  static constexpr bool kResultsOfSuccess = false;

  static void add(metadata::Command& command, const Change& change) {
    *command.mutable_commit_offsets()->add_changes() = change;
  }
  static GroupError outcome(const metadata::View& view, const Change& change, const Result<metadata::Applied>& applied,
                            const metadata::ChangeResults::Result* result);
};

/// The error for the requests that have waited for a group which could not be opened.
GroupError error_of_opening(const Result<metadata::Applied>& applied);

class ChangeWriter {
 public:
  using Done = metadata::BatchingProposer<GroupChanges>::Done;
  using Change = GroupChanges::Change;

  ChangeWriter(io::Loop& loop, metadata::MetadataClient& metadata) : proposer_(loop, metadata) {}

  /// Changes take effect in the order of the calls. One may have the revision after its group's: it then has no
  /// effect if another change of the group comes first.
  void write(Change change, Done done);
  /// Writes a change that has a generation, along with the encoded members of that generation.
  void write_with_members(Change change, std::string_view members, Done done);

 private:
  void enqueue(Change change, Done done);

  metadata::BatchingProposer<GroupChanges> proposer_;
  std::uint64_t revision_ = 0;  // of the last change
};

}  // namespace walrus::consumer_groups
