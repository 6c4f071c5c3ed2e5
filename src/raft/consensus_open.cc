// Consensus: opening the directory, becoming the member of a group, start and stop.
#include "base/assert.h"
#include "raft/consensus.h"

namespace walrus::raft {

Result<std::unique_ptr<Consensus>> Consensus::open(io::Loop& loop, io::Disk& disk, StateMachine& machine, Host& host,
                                                   ConsensusOptions options) {
  WALRUS_TRY(disk.make_durable_directories(options.directory));
  std::unique_ptr<Consensus> member(new Consensus(loop, disk, machine, host, std::move(options)));
  if (auto loaded = member->load(); !loaded && member->found() != Found::kDamaged) return fail(loaded.error());
  if (member->found() == Found::kMember) member->restart_wait_.begin(loop.now(), member->options_.restart_wait);
  return member;
}

Status Consensus::load() {
  WALRUS_ASSIGN(const auto snapshot, stored_.load());
  return snapshot ? applied_.restore(*snapshot) : Status();
}

Consensus::Found Consensus::found() const {
  if (!stored_.damage().empty()) return Found::kDamaged;
  if (!stored_.vote()) return Found::kUnused;
  if (stored_.has_entries()) return Found::kMember;
  return *stored_.vote() == Vote{.term = 1, .voted_for = id()} ? Found::kUnfinishedBootstrap : Found::kJoining;
}

Status Consensus::bootstrap(const Members& members) {
  WALRUS_ASSERT(found() != Found::kMember);
  WALRUS_TRY(stored_.save_vote({.term = 1, .voted_for = id()}));
  return stored_.append(1, std::vector{Entry{1, EntryType::kChange, encode_members(members)}});
}

void Consensus::begin_group(const Members& members) {
  const bool untouched = found() == Found::kJoining && *stored_.vote() == Vote{};
  if (!core_ || !(untouched || found() == Found::kUnfinishedBootstrap)) return;
  forget_core();
  if (auto status = bootstrap(members); !status) return suspend_or_fail(status.error());
  start();
}

Status Consensus::prepare_to_join() {
  WALRUS_ASSERT(found() == Found::kUnused);
  return stored_.save_vote({});
}

void Consensus::start() {
  if (found() == Found::kDamaged) return;
  WALRUS_ASSERT(!core_ && !stopped_ && stored_.vote());
  if (auto status = stored_.enter_new_term_if_alone(); !status) return suspend_or_fail(status.error());
  core_.emplace(id(), options_.timing, loop_.random());
  const Snapshot& snapshot = stored_.snapshot();
  reported_index_ = snapshot.index;
  reported_members_ = 0;
  persisted_index_ = stored_.log().last_index();
  auto update = core_->start(loop_.now(), *stored_.vote(), snapshot.index > 0 ? &snapshot : nullptr,
                             stored_.log().first_index(), stored_.log().entries());
  members_ = core_->members();
  readiness_.start(last_index());
  process(std::move(update));
}

Status Consensus::rejoin(RaftId new_id) {
  WALRUS_TRY(stored_.begin_anew(new_id));
  start();
  return {};
}

Status Consensus::rewrite_files() {
  if (!core_) return {};
  snapshots_.schedule().request();
  return stored_.rewrite();
}

void Consensus::stop() {
  stopped_ = true;
  forget_core();
  stored_.close();
}

}  // namespace walrus::raft
