// Commands on their way through the Raft leader: those that wait to be handed to Raft together, and those that are in
// the Raft log but not applied yet. A command took effect if it is applied at its index with its term. If an entry of
// another term is applied there, it never will.
//
// Outcomes: Applied · kUnavailable, surely not executed (not the leader, or another leader replaced the entry) ·
// kOutcomeUnknown, if it timed out or a snapshot replaced its entry while it was in the Raft log. Loop thread only.
// This class runs no callbacks: results wait in take_resolved().
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "raft/consensus.h"

namespace walrus::metadata {

class Proposals {
 public:
  struct Resolved {
    ProposeDone done;
    Result<Applied> result;
  };

  /// kOverloaded, and `done` is left untouched, when too much is waiting.
  Status add(std::string command, ProposeDone& done, io::TimePoint deadline);
  bool any_waiting() const { return !waiting_.empty(); }
  /// Hands waiting commands to Raft, a limited number of bytes at a time, with one write to disk.
  void submit(raft::Consensus& member);

  /// The entry at `index` was applied. For an entry that is not a command, `status` does not matter.
  void applied(std::uint64_t index, std::uint64_t term, Status status, const ChangeResults& results = {});
  /// A snapshot up to `index` has replaced the entries.
  void snapshot_installed(std::uint64_t index);
  void expire(io::TimePoint now);
  /// Commands that are not handed to Raft yet end with `code`, the others with kOutcomeUnknown.
  void end_all(ErrorCode code);

  std::vector<Resolved> take_resolved() { return std::exchange(resolved_, {}); }
  std::size_t size() const { return waiting_.size() + in_log_.size(); }

 private:
  struct Waiting {
    std::string command;
    ProposeDone done;
    io::TimePoint deadline;
  };
  struct InLog {
    std::uint64_t term;
    ProposeDone done;
    io::TimePoint deadline;
    std::size_t bytes;
  };
  void fail_in_log(std::uint64_t first, std::uint64_t last, const Error& error);
  void fail_waiting(const Error& error);
  void resolve(ProposeDone done, Result<Applied> result, std::size_t bytes);

  std::deque<Waiting> waiting_;
  std::map<std::uint64_t, InLog> in_log_;
  std::size_t bytes_ = 0;
  std::vector<Resolved> resolved_;
};

}  // namespace walrus::metadata
