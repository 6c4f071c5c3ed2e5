#include "metadata/state/backup/lost_records.h"

#include <algorithm>
#include <cstdint>

#include "metadata/state/backup/backup.h"

namespace walrus::metadata {
namespace {

/// Where the partition's entry is, or belongs.
int lost_position(const BackupState& state, std::uint64_t partition) {
  const auto at = std::partition_point(state.lost().begin(), state.lost().end(),
                                       [&](const LostRecords& each) { return each.partition() < partition; });
  return static_cast<int>(at - state.lost().begin());
}

const LostRecords* find_lost(const BackupState& state, std::uint64_t partition) {
  const int at = lost_position(state, partition);
  return at < state.lost_size() && state.lost(at).partition() == partition ? &state.lost(at) : nullptr;
}

}  // namespace

const LostRecords* lost_records_of(const View& view, const PartitionInfo& partition) {
  const LostRecords* const lost = find_lost(view.backup().state, partition.id.value());
  return lost != nullptr && partition.start() < Offset(lost->to()) ? lost : nullptr;
}

std::vector<LostRecords> all_lost_records(const View& view) {
  std::vector<LostRecords> all;
  for (const LostRecords& each : view.backup().state.lost()) {
    const PartitionPtr partition = view.find_partition(PartitionId(each.partition()));
    if (partition && lost_records_of(view, *partition) != nullptr) all.push_back(each);
  }
  return all;
}

Status add_lost_records(Draft& draft, Version index, const LostRecords& command) {
  const BackupState& before = draft.backup().state;
  const bool is_new = find_lost(before, command.partition()) == nullptr;
  if (is_new && before.lost_size() >= kMaxLostPartitions) {
    return fail(ErrorCode::kConflict, "too many partitions have lost records");
  }
  const int at = lost_position(before, command.partition());
  auto& all = *draft.backup_for_writing().state.mutable_lost();
  if (is_new) {
    *all.Add() = command;
    std::rotate(all.pointer_begin() + at, all.pointer_end() - 1, all.pointer_end());
  }
  all[at].set_from(std::min(all[at].from(), command.from()));
  all[at].set_to(std::max(all[at].to(), command.to()));
  all[at].set_reported(index);
  return {};
}

Status narrow_lost_records(Draft& draft, Version index, const ChangeBackup::FoundRecords& command) {
  const LostRecords* const lost = find_lost(draft.backup().state, command.partition());
  if (lost == nullptr || lost->reported() > command.version()) {
    return fail(ErrorCode::kConflict, "the lost records have changed");
  }
  BackupState& state = draft.backup_for_writing().state;
  const int at = lost_position(state, command.partition());
  state.mutable_lost(at)->set_from(std::max(state.lost(at).from(), command.before()));
  if (state.lost(at).from() < state.lost(at).to()) return {};
  state.mutable_lost()->DeleteSubrange(at, 1);
  state.set_last_requested(index);
  return {};
}

}  // namespace walrus::metadata
