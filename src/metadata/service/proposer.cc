#include "metadata/service/proposer.h"

#include <utility>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"

namespace walrus::metadata {
namespace {

constexpr std::chrono::milliseconds kProposalRetryInterval{20};
/// A former leader that can be reached responds within this time: it learns the outcome from its successor.
constexpr std::chrono::milliseconds kFormerLeaderGrace{500};

/// Executing the command twice has the same effect and the same result as executing it once.
bool is_repeatable(const Command& command) {
  switch (command.kind_case()) {
    case Command::kNoop:
    case Command::kCreateTopic:
    case Command::kTrimTopic:
    case Command::kDeleteTopic:
    case Command::kSetDraining:
      return true;
    default:
      return false;
  }
}

}  // namespace

Proposer::Proposer(io::Loop& loop, io::Transport& transport, raft::Consensus& member, ViewFeed& feed,
                   AcceptProposal accept)
    : loop_(loop),
      transport_(transport),
      member_(member),
      feed_(feed),
      accept_(std::move(accept)),
      contact_(feed.subscribe_to_contact([this] {
        if (feed_.contact().is_detached()) give_up_forwarded();
      })) {}

void Proposer::propose(const Command& command, ProposeDone done) { start(command, std::move(done), false); }

void Proposer::propose_before_ready(const Command& command, ProposeDone done) { start(command, std::move(done), true); }

void Proposer::start(const Command& command, ProposeDone done, bool before_ready) {
  auto attempt = std::make_shared<Attempt>(Attempt{.command = command.SerializeAsString(),
                                                   .done = std::move(done),
                                                   .deadline = loop_.now() + limits::kCallTimeout,
                                                   .before_ready = before_ready,
                                                   .repeatable = is_repeatable(command)});
  ++attempts_;
  bytes_ += attempt->command.size();
  std::optional<ErrorCode> refused;
  if (stopped_) refused = ErrorCode::kShuttingDown;
  if (attempt->command.size() > limits::kMaxCommandBytes) refused = ErrorCode::kTooLarge;
  if (attempts_ > limits::kMaxProposals || bytes_ > limits::kMaxProposalBytes) refused = ErrorCode::kOverloaded;
  if (!refused) return route(std::move(attempt));
  loop_.post(guard_.wrap([this, attempt, code = *refused] { finish(attempt, fail(code)); }));
}

void Proposer::route(AttemptPtr attempt) {
  if (stopped_) return finish(attempt, fail(ErrorCode::kShuttingDown));
  const bool ready = feed_.view()->version() > 0;
  if (loop_.now() >= attempt->deadline) {
    return finish(attempt, fail(ready ? ErrorCode::kUnavailable : ErrorCode::kRaftNotInitialized));
  }
  const bool may_send = attempt->before_ready || (ready && !feed_.contact().is_detached());
  if (!may_send) return retry_later(std::move(attempt));
  if (member_.leads()) return propose_here(std::move(attempt));
  if (const auto node = leading_node()) {
    forward(std::move(attempt), *node);
  } else {
    retry_later(std::move(attempt));
  }
}

void Proposer::propose_here(AttemptPtr attempt) {
  ProposeDone done = [this, attempt](Result<Applied> result) {
    // All proposals are completed before this object is destroyed, so `this` is valid.
    if (!result && result.error().code == ErrorCode::kUnavailable) return retry_later(attempt);
    if (!result && result.error().code == ErrorCode::kOutcomeUnknown) return on_unknown(attempt, result.error().detail);
    finish(attempt, std::move(result));
  };
  const Status accepted = accept_(attempt->command, done);
  if (accepted) return;
  if (accepted.error().code != ErrorCode::kUnsupported) return retry_later(std::move(attempt));
  loop_.post(guard_.wrap([this, attempt, error = accepted.error()] { finish(attempt, fail(error)); }));
}

void Proposer::forward(AttemptPtr attempt, NodeId leader) {
  io::Message message{.type = peer::PROPOSE, .body = SharedBytes(attempt->command)};
  const std::uint64_t call = next_call_++;
  forwarded_.emplace(call, Forwarded{attempt, leader});
  transport_.call(leader, std::move(message), attempt->deadline - loop_.now(),
                  guard_.wrap([this, attempt, call](Result<io::Message> reply) {
                    if (forwarded_.erase(call) == 0) return;  // given up
                    if (reply) return on_reply(attempt, *reply);
                    const ErrorCode code = reply.error().code;
                    if (code == ErrorCode::kUnsupported) return finish(attempt, fail(reply.error()));
                    const bool not_executed = code == ErrorCode::kUnavailable || code == ErrorCode::kOverloaded ||
                                              code == ErrorCode::kShuttingDown;
                    if (not_executed) return retry_later(attempt);
                    on_unknown(attempt, reply.error().detail);
                  }));
}

void Proposer::on_unknown(AttemptPtr attempt, std::string why) {
  attempt->perhaps_applied = true;
  if (attempt->repeatable && loop_.now() < attempt->deadline) return retry_later(std::move(attempt));
  finish(attempt, fail(ErrorCode::kOutcomeUnknown, std::move(why)));
}

void Proposer::on_reply(AttemptPtr attempt, const io::Message& message) {
  const auto reply = io::parse_header<peer::ProposeReply>(message, peer::PROPOSE_REPLY);
  if (!reply) return on_unknown(std::move(attempt), reply.error().detail);
  if (reply->version() == 0) return retry_later(std::move(attempt));  // not the leader
  Applied applied{reply->version(), {}, std::string(message.body.view())};
  if (reply->error() != 0) {
    applied.status = fail(error_from_number(static_cast<std::uint16_t>(reply->error())), reply->detail());
  }
  const std::uint64_t call = next_call_++;
  forwarded_.emplace(call, Forwarded{attempt, std::nullopt});
  feed_.wait_for(applied.version, limits::kCallTimeout, guard_.wrap([this, attempt, applied, call](Status visible) {
    if (forwarded_.erase(call) == 0) return;  // given up
    if (visible) return finish(attempt, applied);
    finish(attempt, fail(ErrorCode::kOutcomeUnknown, "carried out, but not visible here in time"));
  }));
}

void Proposer::retry_later(AttemptPtr attempt) {
  if (stopped_) return finish(attempt, fail(ErrorCode::kShuttingDown));
  waiting_.push_back(std::move(attempt));
  if (!retry_.armed()) retry_ = loop_.after(kProposalRetryInterval, [this] { retry_waiting(); });
}

void Proposer::retry_waiting() {
  for (AttemptPtr& attempt : std::exchange(waiting_, {})) {
    if (feed_.contact().is_detached() && !attempt->before_ready) {
      finish(attempt, fail(detached_error()));
    } else {
      route(std::move(attempt));
    }
  }
}

void Proposer::leader_changed() {
  if (!waiting_.empty()) retry_ = loop_.after(io::Duration(0), [this] { retry_waiting(); });
  if (!forwarded_.empty()) grace_ = loop_.after(kFormerLeaderGrace, [this] { give_up_former_leaders(); });
}

std::optional<NodeId> Proposer::leading_node() const {
  const auto leader = member_.leader();
  return leader ? member_.node_of(*leader) : std::nullopt;
}

void Proposer::give_up_former_leaders() {
  const auto leader = leading_node();
  if (!leader) return;
  std::vector<AttemptPtr> unanswered;
  std::erase_if(forwarded_, [&](const auto& entry) {
    const bool is_former = entry.second.awaited && entry.second.awaited != leader;
    if (is_former) unanswered.push_back(entry.second.attempt);
    return is_former;
  });
  for (const AttemptPtr& attempt : unanswered) on_unknown(attempt, "the Raft leader has changed");
}

void Proposer::finish(const AttemptPtr& attempt, Result<Applied> result) {
  --attempts_;
  bytes_ -= attempt->command.size();
  if (!result && attempt->perhaps_applied) result.error().code = ErrorCode::kOutcomeUnknown;
  attempt->done(std::move(result));
}

void Proposer::barrier(io::Done done) {
  next_barrier_.push_back(std::move(done));
  if (!barrier_in_flight_) start_barrier();
}

void Proposer::start_barrier() {
  barrier_in_flight_ = true;
  auto served = std::make_shared<std::vector<io::Done>>(std::exchange(next_barrier_, {}));
  Command noop;
  noop.mutable_noop();
  propose(noop, [this, served](Result<Applied> result) {
    barrier_in_flight_ = false;
    if (!next_barrier_.empty()) start_barrier();
    const Status outcome = result ? Status() : fail(result.error());
    for (io::Done& done : *served) done(outcome);
  });
}

void Proposer::stop() {
  stopped_ = true;
  retry_.cancel();
  retry_waiting();
  give_up_forwarded();
}

void Proposer::give_up_forwarded() {
  for (const auto& [call, forwarded] : std::exchange(forwarded_, {})) {
    finish(forwarded.attempt, fail(ErrorCode::kOutcomeUnknown));
  }
}

}  // namespace walrus::metadata
