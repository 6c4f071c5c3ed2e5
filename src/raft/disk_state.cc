#include "raft/disk_state.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "raft/second_snapshot.h"

namespace walrus::raft {

DiskState::DiskState(io::Loop& loop, io::Disk& disk, std::string directory, std::size_t log_file_bytes, RaftId first_id,
                     RecoveryOptions recovery)
    : loop_(loop),
      disk_(disk),
      directory_(std::move(directory)),
      log_file_bytes_(log_file_bytes),
      first_id_(first_id),
      recovery_(std::move(recovery)),
      id_(first_id),
      witness_(disk, recovery_.witness) {}

void DiskState::close() {
  if (witness_timer_.armed() && witness_.is_open()) (void)save_witness();
  witness_timer_.cancel();
  witness_.close();
  second_snapshot_.cancel();
  log_.reset();
}

Status DiskState::append(std::uint64_t first, std::span<const Entry> entries) {
  WALRUS_TRY(log_->append(first, entries));
  follow_log(std::ranges::count(entries, EntryType::kChange, &Entry::type) > 0);
  return {};
}

std::vector<std::string_view> DiskState::commands() const {
  std::vector<std::string_view> commands;
  if (!log_) return commands;
  for (const Entry& entry : log_->entries()) {
    if (entry.type == EntryType::kCommand) commands.push_back(*command_of_payload(entry.payload));
  }
  return commands;
}

Status DiskState::enter_new_term_if_alone() {
  WALRUS_ASSIGN(const Members all, members());
  const Member* self = find_member(all, id_);
  if (self == nullptr || self->role != MemberRole::kVoter || count_voters(all) != 1) return {};
  return save_vote({.term = vote_->term + 1, .voted_for = id_});
}

/// A log without the snapshot's last entry was about to be replaced by a snapshot that came from the leader.
Status DiskState::adopt_snapshot(const Snapshot& snapshot, std::size_t data_bytes) {
  const bool follows = log_->first_index() == snapshot.index + 1;
  if (!follows && log_->term_of(snapshot.index) != snapshot.term) WALRUS_TRY(log_->restart(snapshot.index + 1));
  snapshot_ = {.index = snapshot.index,
               .term = snapshot.term,
               .members_index = snapshot.members_index,
               .members = snapshot.members};
  snapshot_bytes_ = data_bytes;
  follow_log(false);
  second_snapshot_.cancel();
  if (!recovery_.witness.empty() && count_voters(snapshot.members) < 3) {
    second_snapshot_.start(write_second_snapshot(loop_, disk_, directory_, snapshot.index));
  }
  return {};
}

void DiskState::make_space_for_snapshot() {
  second_snapshot_.cancel();
  if (!recovery_.witness.empty()) (void)remove_second_snapshot(disk_, directory_);  // an outdated copy is never used
}

Status DiskState::save_vote(const Vote& vote) {
  WALRUS_TRY(raft::save_vote(disk_, directory_, vote));
  vote_ = vote;
  return save_witness();
}

Status DiskState::save_snapshot(const Snapshot& snapshot) {
  WALRUS_TRY(raft::save_snapshot(disk_, directory_, snapshot));
  return adopt_snapshot(snapshot, snapshot.data.size());
}

Status DiskState::finish_snapshot(const Snapshot& snapshot, std::size_t data_bytes) {
  WALRUS_TRY(raft::finish_snapshot(disk_, directory_, snapshot.index));
  return adopt_snapshot(snapshot, data_bytes);
}

std::uint64_t DiskState::trailing_entries(std::uint64_t max_entries) const {
  std::uint64_t entries = 0;
  std::size_t bytes = 0;
  while (entries < max_entries) {
    const Entry* entry = log_->find(snapshot_.index - entries);
    if (entry == nullptr || bytes + entry->payload.size() > limits::kSnapshotTrailingBytes) break;
    bytes += entry->payload.size();
    ++entries;
  }
  return std::max<std::uint64_t>(entries, 1);
}

Status DiskState::remove_covered_entries(std::uint64_t trailing) {
  if (snapshot_.index <= trailing) return {};
  return log_->remove_prefix(snapshot_.index - trailing + 1);
}

Result<Members> DiskState::members() const {
  Members members = snapshot_.members;
  for (const Entry& entry : log_->entries()) {
    if (entry.type == EntryType::kChange) {
      WALRUS_ASSIGN(members, decode_members(entry.payload));
    }
  }
  return members;
}

}  // namespace walrus::raft
