// Sends this node's commands to the Raft leader: appends them here if this node leads, otherwise makes a PROPOSE call.
// Retries for at most limits::kCallTimeout while the command was surely not executed; also after an unknown outcome, if
// a second execution would change nothing and have the same result.
//
// Completes when the command is applied and visible here. How it fails: kUnavailable, kOutcomeUnknown,
// kRaftNotInitialized (no leader has been heard of since the start), kOverloaded, kTooLarge, kUnsupported (the
// cluster's level is too low for the command), kShuttingDown, kDetached (after one pause, so that no caller spins).
// Loop thread only; `done` is never called before propose() returns.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/callback_guard.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "metadata/service/view_feed.h"
#include "raft/consensus.h"

namespace walrus::metadata {

class Proposer {
 public:
  /// Adds a command to this node's Raft log, like Proposals::add().
  using AcceptProposal = std::function<Status(std::string command, ProposeDone& done)>;

  Proposer(io::Loop& loop, io::Transport& transport, raft::Consensus& member, ViewFeed& feed, AcceptProposal accept);

  /// The command is sent only after the first view has arrived: until then the cluster may not have an id, nor a node.
  void propose(const Command& command, ProposeDone done);
  /// For the first commands of a cluster, which make that view possible.
  void propose_before_ready(const Command& command, ProposeDone done);
  /// Commits a no-op. All callers that come while a no-op is in flight share the next no-op.
  void barrier(io::Done done);

  /// Commands that wait for a leader are retried. Those that a former leader does not answer get an unknown outcome.
  void leader_changed();
  /// Waiting commands end with kShuttingDown, those that were sent to another node with kOutcomeUnknown.
  void stop();

 private:
  struct Attempt {
    std::string command;
    ProposeDone done;
    io::TimePoint deadline;
    bool before_ready;
    bool repeatable;
    bool perhaps_applied = false;  // by an earlier attempt
  };
  using AttemptPtr = std::shared_ptr<Attempt>;
  struct Forwarded {
    AttemptPtr attempt;
    std::optional<NodeId> awaited;  // none: it has responded, and the command is not visible here yet
  };

  void start(const Command& command, ProposeDone done, bool before_ready);
  void route(AttemptPtr attempt);
  void propose_here(AttemptPtr attempt);
  void forward(AttemptPtr attempt, NodeId leader);
  /// Nobody knows whether the command was executed.
  void on_unknown(AttemptPtr attempt, std::string why);
  void on_reply(AttemptPtr attempt, const io::Message& reply);
  void retry_later(AttemptPtr attempt);
  void retry_waiting();
  void finish(const AttemptPtr& attempt, Result<Applied> result);
  void start_barrier();
  std::optional<NodeId> leading_node() const;
  void give_up_former_leaders();
  void give_up_forwarded();

  io::Loop& loop_;
  io::Transport& transport_;
  raft::Consensus& member_;
  ViewFeed& feed_;
  const AcceptProposal accept_;
  const MetadataClient::Subscription contact_;
  std::vector<AttemptPtr> waiting_;               // for a leader
  std::map<std::uint64_t, Forwarded> forwarded_;  // to another node, by the number of the call
  io::Timer retry_;
  io::Timer grace_;
  std::uint64_t next_call_ = 0;
  std::size_t attempts_ = 0;
  std::size_t bytes_ = 0;
  std::vector<io::Done> next_barrier_;
  bool barrier_in_flight_ = false;
  bool stopped_ = false;
  io::CallbackGuard guard_;
};

}  // namespace walrus::metadata
