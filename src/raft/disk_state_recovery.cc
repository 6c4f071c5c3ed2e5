// DiskState: the start, the witness, and what is done about damage.
#include <fmt/core.h>

#include <chrono>

#include "base/log.h"
#include "base/planted_bug.h"
#include "raft/disk_state.h"
#include "raft/second_snapshot.h"
#include "raft/stored_state.h"

namespace walrus::raft {
namespace {

constexpr auto kWitnessDelay = std::chrono::seconds(1);

bool is_damage(const auto& result) { return !result && result.error().code == ErrorCode::kCorrupt; }

}  // namespace

Result<std::optional<Snapshot>> DiskState::load() {
  close();
  set_snapshot({}, 0);
  WALRUS_TRY(disk_.sync_directory(directory_));  // a crash may have come between the rename of a file and its sync
  Result<std::optional<Witness>> read = std::nullopt;
  if (!recovery_.witness.empty()) read = read_witness(witness_.file());
  if (!read && !is_damage(read)) return fail(read.error());
  const std::optional<Witness> witness = read.value_or(std::nullopt);

  auto snapshot = load_files(witness);
  if (snapshot) {
    if (!read) note_mended(read.error().detail);
    WALRUS_TRY(save_witness());
    return snapshot;
  }
  close();
  if (is_damage(snapshot) && recovery_.may_rejoin && (witness ? witness->has_other_voters : recovery_.expects_peers)) {
    damage_ = snapshot.error().detail;
    if (witness) id_ = witness->id;
    if (planted(PlantedBug::kMemberKeepsItsId) && begin_anew(id_)) return std::nullopt;
  }
  return snapshot;
}

Result<std::optional<Snapshot>> DiskState::load_files(const std::optional<Witness>& witness) {
  const auto stored_vote = load_vote(disk_, directory_);
  if (!stored_vote && !(witness && is_damage(stored_vote))) return fail(stored_vote.error());
  vote_ = stored_vote.value_or(std::nullopt);
  const bool takes_copy = witness && (!vote_ || witness->vote.is_later_than(*vote_));
  if (takes_copy) vote_ = witness->vote;

  WALRUS_ASSIGN(auto snapshot, load_either_snapshot());
  WALRUS_TRY(open_log(witness ? witness->log : LogPosition()));
  WALRUS_TRY(check_stored_state({.vote = vote_,
                                 .snapshot_index = snapshot ? snapshot->index : 0,
                                 .snapshot_term = snapshot ? snapshot->term : 0,
                                 .first_index = log_->first_index(),
                                 .entries = log_->entries()},
                                directory_));
  if (snapshot) WALRUS_TRY(adopt_snapshot(*snapshot, snapshot->data.size()));
  WALRUS_TRY(load_id(witness));
  if (takes_copy) {
    WALRUS_TRY(raft::save_vote(disk_, directory_, *vote_));
    note_mended(stored_vote ? directory_ + "/vote: it is missing or outdated" : stored_vote.error().detail);
  }
  return snapshot;
}

Result<std::optional<Snapshot>> DiskState::load_either_snapshot() {
  auto snapshot = load_snapshot(disk_, directory_);
  if (recovery_.witness.empty()) return snapshot;
  std::optional<Snapshot> second = read_second_snapshot(disk_, directory_, snapshot);
  if (!second) return snapshot;
  WALRUS_TRY(promote_second_snapshot(disk_, directory_, second->index));
  note_mended(snapshot ? snapshot_path(directory_, second->index) + ": it is missing" : snapshot.error().detail);
  return second;
}

Status DiskState::open_log(LogPosition synced) {
  LogOptions options{.directory = directory_, .salt = loop_.random(), .file_bytes = log_file_bytes_};
  if (!recovery_.witness.empty() && !planted(PlantedBug::kRaftTailIsAlwaysTorn)) options.synced = synced;
  WALRUS_ASSIGN(log_, Log::open(disk_, std::move(options)));
  return {};
}

/// The directory may be a copy from before the member got its id. Then its log does not know that id.
Status DiskState::load_id(const std::optional<Witness>& witness) {
  const auto stored = load_member_id(disk_, directory_);
  if (!stored && !(witness && is_damage(stored))) return fail(stored.error());
  const std::optional<RaftId> own = stored.value_or(std::nullopt);
  id_ = own.value_or(first_id_);
  if (!witness || witness->id == id_) return {};
  WALRUS_ASSIGN(const Members all, members());
  if (own || find_member(all, witness->id) == nullptr) {
    return fail(ErrorCode::kCorrupt, directory_ + ": the files are of another member than " + witness_.file().path());
  }
  id_ = witness->id;
  WALRUS_TRY(save_member_id(disk_, directory_, id_));
  note_mended(member_id_path(directory_) + ": it is missing or damaged");
  return {};
}

void DiskState::note_mended(const std::string& what) {
  ++mended_files_;
  log::error("raft: {}; it is written anew, and nothing is lost", what);
}

/// A crash at any point leaves a directory that counts as damaged, or that of the new member.
Status DiskState::begin_anew(RaftId id) {
  const LogPosition unreachable{.sequence = UINT64_MAX};
  WALRUS_TRY(
      witness_.file().write(encode_witness({.id = id_, .vote = {}, .log = unreachable, .has_other_voters = true})));
  WALRUS_TRY(disk_.make_durable_directories(recovery_.quarantine));
  WALRUS_ASSIGN(const auto names, disk_.list(directory_));
  for (const std::string& name : names) {
    if (name == "lost+found") continue;
    const std::string kept = fmt::format("{}/raft_{:016x}-{}", recovery_.quarantine, id.value(), name);
    WALRUS_TRY(disk_.rename(directory_ + "/" + name, kept));
  }
  WALRUS_TRY(disk_.sync_directory(recovery_.quarantine));
  WALRUS_TRY(save_member_id(disk_, directory_, id));
  id_ = id;
  set_snapshot({}, 0);
  has_other_voters_ = true;
  Status begun = open_log({});
  if (begun) begun = save_vote({});
  if (begun) {
    damage_.clear();
  } else {
    close();
  }
  return begun;
}

/// A failure leaves the member running, so these writes are not queued.
Status DiskState::rewrite() {
  WALRUS_TRY(writes_.finish());
  WALRUS_TRY(disk_.make_durable_directories(directory_));
  if (id_ != first_id_) WALRUS_TRY(save_member_id(disk_, directory_, id_));
  witness_.file().close();
  if (vote_) WALRUS_TRY(raft::save_vote(disk_, directory_, *vote_));
  WALRUS_TRY(save_witness());
  WALRUS_TRY(log_->rewrite());
  follow_log();
  return {};
}

/// REQUIRES: no write is queued.
Status DiskState::save_witness() {
  find_other_voters();
  if (!vote_) return {};
  return witness_.save({id_, *vote_, log_->writer().position(), has_other_voters_});
}

/// REQUIRES: no write is queued.
void DiskState::follow_log() {
  find_other_voters();
  witness_.follow_log(log_->writer().position(), has_other_voters_, false);
  flush_witness_soon();
}

void DiskState::flush_witness() {
  if (writes_.finish()) witness_.flush();
}

void DiskState::flush_witness_soon() {
  if (recovery_.witness.empty() || witness_timer_.armed()) return;
  witness_timer_ = loop_.after(kWitnessDelay, [this] {
    writes_.add([this] {
      witness_.flush();
      return Status();
    });
  });
}

}  // namespace walrus::raft
