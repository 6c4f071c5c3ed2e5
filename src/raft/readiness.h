// Decides when a member's state is current for the first time: a leader has announced its commit index, and all entries
// up to it are applied here, including all that were applied before a restart. Pure; one thread.
#pragma once

#include <algorithm>
#include <cstdint>

#include "raft/disk_state.h"
#include "raft/libraft.h"
#include "raft/status.h"

namespace walrus::raft {

class Readiness {
 public:
  bool ready() const { return ready_; }
  void start(std::uint64_t last_index) { last_index_at_start_ = last_index; }
  /// The leader of `term` has announced this commit index.
  void on_commit(std::uint64_t term, std::uint64_t index) {
    commit_index_ = commit_term_ == term ? std::max(commit_index_, index) : index;
    commit_term_ = term;
  }
  /// True once, when the member becomes ready.
  bool update(const Libraft& core, const DiskState& stored, std::uint64_t applied) {
    // A delayed message has an old commit index. Any entry of the log may have been applied before the restart.
    if (ready_ || applied < std::min(last_index_at_start_, stored.log().last_index())) return false;
    const bool leads = core.state() == State::kLeader;
    if (!leads && commit_term_ != core.term()) return false;
    const std::uint64_t commit = leads ? core.commit_index() : commit_index_;
    // A leader knows what is committed from the first entry of its own term on.
    ready_ = commit > 0 && applied >= commit && stored.term_of(commit) == core.term();
    return ready_;
  }

 private:
  std::uint64_t commit_term_ = 0;
  std::uint64_t commit_index_ = 0;
  std::uint64_t last_index_at_start_ = 0;
  bool ready_ = false;
};

}  // namespace walrus::raft
