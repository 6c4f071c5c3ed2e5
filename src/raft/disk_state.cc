#include "raft/disk_state.h"

#include <algorithm>

#include "base/limits.h"
#include "raft/stored_state.h"

namespace walrus::raft {

Result<std::optional<Snapshot>> DiskState::load() {
  log_.reset();
  WALRUS_TRY(disk_.sync_directory(directory_));  // a crash may have come between the rename of a file and its sync
  WALRUS_ASSIGN(vote_, load_vote(disk_, directory_));
  WALRUS_ASSIGN(auto snapshot, load_snapshot(disk_, directory_));
  WALRUS_ASSIGN(log_,
                Log::open(disk_, {.directory = directory_, .salt = loop_.random(), .file_bytes = log_file_bytes_}));
  WALRUS_TRY(check_stored_state({.vote = vote_,
                                 .snapshot_index = snapshot ? snapshot->index : 0,
                                 .snapshot_term = snapshot ? snapshot->term : 0,
                                 .first_index = log_->first_index(),
                                 .entries = log_->entries()},
                                directory_));
  if (snapshot) WALRUS_TRY(adopt_snapshot(*snapshot, snapshot->data.size()));
  return snapshot;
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
  return {};
}

Status DiskState::save_vote(const Vote& vote) {
  WALRUS_TRY(raft::save_vote(disk_, directory_, vote));
  vote_ = vote;
  return {};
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
