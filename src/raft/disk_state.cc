#include "raft/disk_state.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/limits.h"
#include "raft/second_snapshot.h"

namespace walrus::raft {
namespace {

constexpr auto kQueuedSnapshotPoll = std::chrono::milliseconds(5);

}  // namespace

DiskState::DiskState(io::Loop& loop, io::Disk& disk, std::string directory, std::size_t log_file_bytes, RaftId first_id,
                     RecoveryOptions recovery, io::Task on_written)
    : loop_(loop),
      disk_(disk),
      directory_(std::move(directory)),
      log_file_bytes_(log_file_bytes),
      first_id_(first_id),
      recovery_(std::move(recovery)),
      id_(first_id),
      witness_(disk, recovery_.witness),
      writes_(loop, disk, std::move(on_written)) {}

void DiskState::close() {
  (void)writes_.cancel();
  appends_.clear();
  snapshot_is_queued_ = false;
  witness_timer_.cancel();
  witness_.close();
  second_snapshot_.cancel();
  log_.reset();
}

Status DiskState::append(std::uint64_t first, std::span<const Entry> entries) {
  queue_append(first, entries);
  return writes_.finish();
}

bool DiskState::queue_append(std::uint64_t first, std::span<const Entry> entries) {
  const bool changes_members =
      first <= log_->last_index() || std::ranges::count(entries, EntryType::kChange, &Entry::type) > 0;
  durable_index_ = std::min(durable_index(), first - 1);
  for (QueuedAppend& queued : appends_) queued.last_index = std::min(queued.last_index, first - 1);
  log_->append_in_memory(first, entries);
  if (changes_members) find_other_voters();

  std::size_t bytes = 0;
  for (const Entry& entry : entries) bytes += entry.payload.size();
  if (!changes_members && add_to_last_append(first, entries, bytes)) return false;
  const auto append = std::make_shared<Append>(Append{first, {entries.begin(), entries.end()}, bytes});
  writes_.add(
      [this, append, changes_members, has_other_voters = has_other_voters_]() -> Status {
        WALRUS_TRY(log_->writer().append(append->first, append->entries));
        witness_.follow_log(log_->writer().position(), has_other_voters, changes_members);
        return {};
      },
      [this] {
        durable_index_ = appends_.front().last_index;
        appends_.pop_front();
        flush_witness_soon();
      });
  appends_.push_back({append, writes_.added(), log_->last_index()});
  return changes_members;
}

bool DiskState::add_to_last_append(std::uint64_t first, std::span<const Entry> entries, std::size_t bytes) {
  if (appends_.empty()) return false;
  QueuedAppend& last = appends_.back();
  if (last.write != writes_.added() || last.write <= writes_.begun()) return false;
  if (last.append->bytes + bytes > limits::kRaftMessageBytes) return false;
  last.append->entries.insert(last.append->entries.end(), entries.begin(), entries.end());
  last.append->bytes += bytes;
  last.last_index = first + entries.size() - 1;
  return true;
}

void DiskState::find_other_voters() {
  const Members all = members().value_or(Members());  // whoever applies a damaged entry reports it
  has_other_voters_ = all.empty() || std::ranges::any_of(all, [this](const Member& one) {
                        return one.role == MemberRole::kVoter && one.raft_id != id_;
                      });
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
  set_snapshot(snapshot, data_bytes);
  follow_log();
  copy_snapshot();
  return {};
}

void DiskState::set_snapshot(const Snapshot& snapshot, std::size_t data_bytes) {
  snapshot_ = {.index = snapshot.index,
               .term = snapshot.term,
               .members_index = snapshot.members_index,
               .members = snapshot.members};
  snapshot_bytes_ = data_bytes;
}

void DiskState::copy_snapshot() {
  second_snapshot_.cancel();
  if (recovery_.witness.empty() || count_voters(snapshot_.members) >= 3) return;
  second_snapshot_.start(write_second_snapshot(loop_, disk_, directory_, snapshot_.index));
}

io::Flow<Result<StoredSnapshot>> DiskState::read_snapshot() {
  while (snapshot_is_queued_) co_await io::delay(loop_, kQueuedSnapshotPoll);
  co_return co_await read_snapshot_in_steps(loop_, disk_, directory_, snapshot_.index);
}

void DiskState::make_space_for_snapshot() {
  second_snapshot_.cancel();
  if (!recovery_.witness.empty()) (void)remove_second_snapshot(disk_, directory_);  // an outdated copy is never used
}

Status DiskState::save_vote(const Vote& vote) {
  const std::optional<Vote> before = vote_;
  queue_vote(vote);
  const Status saved = writes_.finish();
  if (!saved) vote_ = before;
  return saved;
}

void DiskState::queue_vote(const Vote& vote) {
  vote_ = vote;
  writes_.add([this, vote, id = id_, has_other_voters = has_other_voters_]() -> Status {
    WALRUS_TRY(raft::save_vote(disk_, directory_, vote));
    return witness_.save({id, vote, log_->writer().position(), has_other_voters});
  });
}

Status DiskState::save_snapshot(const Snapshot& snapshot) {
  WALRUS_TRY(writes_.finish());
  WALRUS_TRY(raft::save_snapshot(disk_, directory_, snapshot));
  return adopt_snapshot(snapshot, snapshot.data.size());
}

void DiskState::queue_snapshot(const Snapshot& snapshot, std::size_t data_bytes) {
  set_snapshot(snapshot, data_bytes);
  snapshot_is_queued_ = true;
  writes_.add([this, index = snapshot.index] { return finish_snapshot(disk_, directory_, index); },
              [this] {
                snapshot_is_queued_ = false;
                copy_snapshot();
              });
}

std::uint64_t DiskState::trailing_entries(std::uint64_t max_entries, std::size_t max_bytes) const {
  std::uint64_t entries = 0;
  std::size_t bytes = 0;
  while (entries < max_entries) {
    const Entry* entry = log_->find(snapshot_.index - entries);
    if (entry == nullptr || bytes + entry->payload.size() > max_bytes) break;
    bytes += entry->payload.size();
    ++entries;
  }
  return std::max<std::uint64_t>(entries, 1);
}

void DiskState::queue_removal_of_covered_entries(std::uint64_t trailing) {
  if (snapshot_.index <= trailing) return;
  const std::uint64_t keep_from = snapshot_.index - trailing + 1;
  log_->remove_prefix_in_memory(keep_from);
  writes_.add([this, keep_from] { return log_->writer().remove_prefix(keep_from); });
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
