#include "raft/consensus.h"

#include <algorithm>
#include <utility>

#include "base/assert.h"
#include "base/code_probe.h"
#include "base/log.h"
#include "raft/guards.h"

namespace walrus::raft {

Consensus::Consensus(io::Loop& loop, io::Disk& disk, StateMachine& machine, Host& host, ConsensusOptions options)
    : loop_(loop),
      host_(host),
      options_(std::move(options)),
      stored_(loop, disk, options_.directory, options_.log_file_bytes, options_.id, options_.recovery,
              [this] {
                if (core_) process(Update());
              }),
      applied_(machine),
      snapshots_(loop, disk, stored_, options_, [this] { process(Update()); }),
      snapshot_source_(stored_, host, [this](std::uint64_t term) { return leads() && core_->term() == term; }) {}

Consensus::~Consensus() { stop(); }

Result<Consensus::Submitted> Consensus::submit(std::span<const std::string> commands) {
  if (!leads()) return fail(ErrorCode::kNotLeader);
  std::vector<Entry> entries;
  entries.reserve(commands.size());
  for (const std::string& command : commands) entries.push_back({0, EntryType::kCommand, payload_of_command(command)});
  const Submitted submitted{.first_index = core_->last_index() + 1, .term = core_->term()};
  auto update = core_->submit(loop_.now(), std::move(entries));
  if (!update && update.error().code == ErrorCode::kNotLeader) return fail(update.error());
  process(std::move(update));
  return submitted;
}

Status Consensus::change_members(const Members& members) {
  if (!can_change_members()) return fail(ErrorCode::kConflict, "the members cannot be changed now");
  // libraft lets the last voter that remains take over in the removed leader's term; so a leader leaves by transfer().
  const Member* self = find_member(members, id());
  if (self == nullptr || self->role != MemberRole::kVoter) {
    return fail(ErrorCode::kInvalidArgument, "a leader does not remove itself");
  }
  std::string payload = encode_members(members);
  // A payload that libraft cannot read would stop this leader, as a damaged Raft log does.
  if (const auto decoded = decode_members(payload); !decoded) {
    return fail(ErrorCode::kInvalidArgument, decoded.error().detail);
  }
  auto update = core_->submit(loop_.now(), {Entry{0, EntryType::kChange, std::move(payload)}});
  if (!update && update.error().code != ErrorCode::kCorrupt) return fail(update.error());
  process(std::move(update));
  return {};
}

Status Consensus::transfer(std::optional<RaftId> to) {
  if (!leads()) return fail(ErrorCode::kNotLeader);
  auto update = core_->transfer(loop_.now(), to);
  if (!update && update.error().code == ErrorCode::kNotLeader) return fail(update.error());
  process(std::move(update));
  return {};
}

void Consensus::receive(NodeId from, Message message) {
  if (!core_ || message.to != id() || message.from == id()) return;
  if (const auto known = node_of(message.from); known && *known != from) {
    log::warn("raft: node {} sent a message in the name of node {}", from, *known);
    return;
  }
  contacts_.heard_from(message.from, from, find_member(members_, message.from) != nullptr, loop_.now());
  const std::uint64_t matched = match_index(message.from).value_or(0);
  const bool stale = is_stale_rejection(message, core_->term(), matched);
  if (message.type == Message::Type::kAppendEntriesResult) {
    const io::Duration refusing = contacts_.record_response(message.from, stale, loop_.now());
    if (refusing > options_.timing.election_timeout) return step_down_to_resend(message.from);
  }
  if (stale || is_late_vote(message, core_->state())) return;
  if (restart_wait_.drops(message, members_, {stored_.term_of(last_index()), last_index()}, loop_.now())) return;
  if (is_from_leader(message)) {
    if (message.term < core_->term()) return send(rejection_of_stale_leader(message, core_->term()));
    contacts_.heard_from_leader(loop_.now());
    waits_.end_election();
  }
  if (message.type == Message::Type::kTimeoutNow && persisted_index_ < last_index()) {
    handover_ = std::move(message);
    return;
  }
  if (message.type == Message::Type::kRequestVote) return process(handle_vote_request(std::move(message)));
  if (message.type == Message::Type::kAppendEntries) return receive_entries(std::move(message));
  process(core_->receive(loop_.now(), with_matched_entries(std::move(message), matched)));
}

/// The member has lost entries that it had accepted: its directory was restored from a backup, or its disk does not
/// keep what it has synced. libraft's leader never sends such entries again; the next leader asks what each member has.
void Consensus::step_down_to_resend(RaftId member) {
  contacts_.record_response(member, false, loop_.now());
  std::optional<RaftId> next;
  for (const Member& other : members_) {
    const bool may_lead = other.role == MemberRole::kVoter && other.raft_id != id() && other.raft_id != member;
    if (may_lead && (!next || match_index(other.raft_id) > match_index(*next))) next = other.raft_id;
  }
  log::warn("raft: node {} lacks entries of the metadata that it had; {} sends them again",
            node_of(member).value_or(NodeId()), next ? "another leader" : "this leader");
  if (next) {
    (void)transfer(next);
  } else {
    restart_after(std::chrono::milliseconds(0));
    host_.state_changed();
  }
}

void Consensus::receive_entries(Message message) {
  const std::uint64_t term = message.term;
  const std::uint64_t commit = message.commit;
  if (message.index < core_->commit_index()) {
    const Status agrees = check_against_committed(message, stored_, core_->commit_index());
    if (!agrees) return suspend_or_fail(agrees.error());
    message = without_committed(std::move(message), core_->commit_index(), stored_.term_of(core_->commit_index()));
  }
  message.commit = std::max(message.commit, commit_shown_by_change(message, stored_.log(), core_->commit_index(),
                                                                   stored_.term_of(message.index)));
  for (Message& part : split_at_membership(std::move(message), core_->commit_index())) {
    if (!core_) return;
    part.commit = limited_commit(part, core_->commit_index());
    process(core_->receive(loop_.now(), std::move(part)));
  }
  if (!core_ || core_->term() != term) return;
  readiness_.on_commit(term, commit);
  update_ready();
}

Result<Update> Consensus::handle_vote_request(Message request) {
  const Member* self = find_member(members_, id());
  const Voter voter{.is_voter_in_own_log = self != nullptr && self->role == MemberRole::kVoter,
                    .has_leader = contacts_.leader_heard_since(loop_.now() - options_.timing.election_timeout),
                    .vote = *stored_.vote()};
  Message handed_over = request;
  if (!libraft_may_decide(request, voter)) handed_over.disrupt_leader = true;
  auto update = core_->receive(loop_.now(), std::move(handed_over));
  if (!update) return update;
  const std::uint64_t last = core_->last_index();
  correct_vote(*update, request, voter, core_->term(), {stored_.term_of(last), last});
  return update;
}

/// Executes an update and all that follows from it, until nothing is left to do.
void Consensus::process(Result<Update> update) {
  WALRUS_ASSERT(!processing_, "one update is processed inside another one");
  processing_ = true;
  queue(std::move(update));
  while (core_) {
    if (!updates_.empty()) {
      Update next = std::move(updates_.front());
      updates_.pop_front();
      if (auto status = execute(std::move(next)); !status) suspend_or_fail(status.error());
      continue;
    }
    if (auto status = report_writes(); !status) suspend_or_fail(status.error());
    if (!updates_.empty() || !core_) continue;
    if (auto status = report_committed(); !status) suspend_or_fail(status.error());
    if (!updates_.empty() || !core_) continue;
    if (auto status = apply_committed(); !status) suspend_or_fail(status.error());
    if (!core_) continue;
    commit_own_term();
    if (!updates_.empty() || !core_) continue;
    if (auto status = save_snapshot_if_due(); !status) suspend_or_fail(status.error());
    if (updates_.empty()) break;
  }
  updates_.clear();
  processing_ = false;
  if (stopped_) return;
  if (core_) {
    announce_commit();
    update_ready();
    arm_timer();
    disk_lag_.watch(persisted_index_, core_->commit_index(), stored_.writes().latency());
  }
  host_.state_changed();
}

bool Consensus::queue(Result<Update> update) {
  if (update) {
    updates_.push_back(std::move(*update));
  } else {
    suspend_or_fail(update.error());
  }
  return core_.has_value();
}

Status Consensus::execute(Update update) {
  if (update.vote && update.vote != stored_.vote()) {
    stored_.queue_vote(*update.vote);
    waits_.await_vote(stored_.writes().added(), loop_.now(), loop_.random());
  }
  if (!update.entries.empty()) append(update.first_index, update.entries);
  if (update.snapshot) WALRUS_TRY(install(*update.snapshot));
  for (Message& message : update.messages) send(std::move(message));
  if (update.snapshot && core_ && queue(core_->persisted_snapshot(loop_.now(), *update.snapshot))) {
    members_ = core_->members();
  }
  return {};
}

void Consensus::append(std::uint64_t first, std::span<const Entry> entries) {
  const std::size_t voters = count_voters(members_);
  if (stored_.queue_append(first, entries)) members_ = core_->members();
  persisted_index_ = std::min(persisted_index_, first - 1);
  // A leader's disk works at the same time as those of its followers, with two exceptions (docs/internals/adr/0033).
  if (leads() && (voters == 1 || count_voters(members_) < voters)) waits_.hold_messages_until(stored_.writes().added());
}

Status Consensus::report_writes() {
  WALRUS_TRY(stored_.writes().status());
  for (DiskWaits::Held& held : waits_.release(stored_.writes().succeeded(), loop_.now(), core_->next_timeout())) {
    host_.send(held.to, std::move(held.message));
  }
  if (persisted_index_ < stored_.durable_index()) {
    persisted_index_ = stored_.durable_index();
    queue(core_->persisted_entries(loop_.now(), persisted_index_));
  } else if (persisted_index_ == last_index()) {
    if (auto handover = std::exchange(handover_, std::nullopt)) {
      queue(core_->receive(loop_.now(), *std::move(handover)));
    }
  }
  return {};
}

Status Consensus::install(const Message& from) {
  const Snapshot snapshot = snapshot_in(from);
  code_probe<"a Raft snapshot replaces the state of a node">();
  log::info("raft: a snapshot up to entry {} replaces the state here, which is at entry {}", snapshot.index,
            applied_.index());
  snapshots_.cancel();
  WALRUS_TRY(stored_.save_snapshot(snapshot));
  snapshots_.schedule().snapshot_saved();
  WALRUS_TRY(applied_.restore(snapshot));
  reported_index_ = snapshot.index;
  persisted_index_ = snapshot.index;
  return {};
}

/// libraft must know that a change of the members is committed before it gets the next one, durable here or not.
Status Consensus::report_committed() {
  while (reported_index_ < core_->commit_index()) {
    const Entry* entry = stored_.log().find(++reported_index_);
    WALRUS_ASSERT(entry != nullptr, "a committed entry is in the log");
    if (entry->type != EntryType::kChange) continue;
    WALRUS_ASSIGN(const Members members, decode_members(entry->payload));
    reported_members_ = reported_index_;
    queue(core_->members_committed(loop_.now(), reported_index_, members));
    break;  // the update is executed first, since it may change this member's role
  }
  return {};
}

/// Only durable entries are applied, so that a restart never leads to an older state.
Status Consensus::apply_committed() {
  while (core_ && applied_.index() < std::min(reported_index_, persisted_index_)) {
    const std::uint64_t index = applied_.index() + 1;
    const Entry* entry = stored_.log().find(index);
    WALRUS_ASSERT(entry != nullptr, "a committed entry is in the log");
    WALRUS_TRY(applied_.apply(index, *entry));
    snapshots_.schedule().entry_applied(entry->payload.size());
  }
  return {};
}

/// A leader may change the members only after an entry of its own term is committed. libraft makes such an entry only
/// when its log is longer than what it knows to be committed.
void Consensus::commit_own_term() {
  if (!leads() || stored_.term_of(core_->last_index()) == core_->term()) return;
  auto update = core_->submit(loop_.now(), {Entry{0, EntryType::kBarrier, std::string(8, '\0')}});
  if (!update && update.error().code == ErrorCode::kNotLeader) return;  // leadership is being handed over
  queue(std::move(update));
}

Status Consensus::save_snapshot_if_due() {
  if (reported_index_ < applied_.index() || reported_members_ > applied_.index()) return {};
  WALRUS_ASSIGN(const bool saved, snapshots_.save_if_due(applied_));
  if (!saved) return {};
  const std::uint64_t trailing = stored_.trailing_entries(options_.snapshot_trailing, options_.snapshot_trailing_bytes);
  if (queue(core_->snapshot_taken(loop_.now(), stored_.snapshot(), trailing))) {
    stored_.queue_removal_of_covered_entries(trailing);
  }
  return {};
}

void Consensus::announce_commit() {
  if (!leads()) return announcer_.reset();
  for (Message& heartbeat : announcer_.heartbeats(*core_, stored_, members_)) send(std::move(heartbeat));
}

void Consensus::update_ready() {
  if (core_ && readiness_.update(*core_, stored_, applied_.index())) restart_wait_.end();
}

void Consensus::send(Message message) {
  const auto to = node_of(message.to);
  if (!to) return;
  if (message.type == Message::Type::kInstallSnapshot) return snapshot_source_.send(*to, std::move(message));
  for (std::size_t i = 0; i < message.entries.size(); ++i) {
    const Entry* entry = stored_.log().find(message.index + 1 + i);
    WALRUS_ASSERT(entry != nullptr, "libraft sends what the log holds");
    message.entries[i] = *entry;
  }
  for (Message& part : split_by_size(std::move(message))) {
    if (waits_.holds()) {
      waits_.hold(*to, std::move(part));
    } else {
      host_.send(*to, std::move(part));
    }
  }
}

State Consensus::state() const { return core_ ? core_->state() : State::kFollower; }

std::optional<RaftId> Consensus::leader() const { return core_ ? core_->leader() : std::nullopt; }

bool Consensus::can_change_members() const {
  if (!leads() || stored_.term_of(core_->commit_index()) != core_->term()) return false;
  for (std::uint64_t index = core_->commit_index() + 1; index <= core_->last_index(); ++index) {
    if (stored_.log().find(index)->type == EntryType::kChange) return false;
  }
  return true;
}

std::optional<NodeId> Consensus::node_of(RaftId id) const {
  const Member* member = find_member(members_, id);
  return member != nullptr ? member->node_id : contacts_.node_of(id);
}

std::optional<std::uint64_t> Consensus::match_index(RaftId member) const {
  return core_ ? core_->match_index(member) : std::nullopt;
}

std::uint64_t Consensus::commit_index() const { return core_ ? core_->commit_index() : applied_.index(); }

Metrics Consensus::metrics() const {
  return {.node_id = options_.node_id,
          .state = state(),
          .current_term = vote().term,
          .commit_index = commit_index(),
          .last_applied = applied_index(),
          .last_log_index = last_index(),
          .last_log_term = stored_.has_log() ? stored_.term_of(last_index()) : 0,
          .log_length = stored_.has_log() ? stored_.log().entries().size() : 0,
          .log_memory_bytes = stored_.has_log() ? stored_.log().memory_bytes() : 0,
          .cluster_size = members_.size(),
          .snapshot_bytes = stored_.snapshot_bytes(),
          .suspended = stored_.damage().empty() ? suspended_ : stored_.damage(),
          .stalled = stalled_,
          .writing = !stored_.writes().idle(),
          .damaged = !stored_.damage().empty(),
          .mended_files = stored_.mended_files(),
          .awaited = leader() ? std::vector<NodeId>() : restart_wait_.awaited(members_, id(), loop_.now())};
}

}  // namespace walrus::raft
