#include "raft/state_machine.h"

namespace walrus::raft {

Status AppliedState::apply(std::uint64_t index, const Entry& entry) {
  switch (entry.type) {
    case EntryType::kCommand:
      WALRUS_TRY(machine_.apply(index, entry.term, *command_of_payload(entry.payload)));
      break;
    case EntryType::kBarrier:
      machine_.skip(index);
      break;
    case EntryType::kChange:
      members_ = *decode_members(entry.payload);
      members_index_ = index;
      machine_.apply_members(index, members_);
      break;
  }
  index_ = index;
  return {};
}

Status AppliedState::restore(const Snapshot& snapshot) {
  if (snapshot.index <= index_) return {};
  WALRUS_TRY(machine_.restore(snapshot.index, snapshot.data, snapshot.members));
  index_ = snapshot.index;
  members_ = snapshot.members;
  members_index_ = snapshot.members_index;
  return {};
}

PendingSnapshot AppliedState::begin_snapshot(std::uint64_t term) const {
  return {{.index = index_, .term = term, .members_index = members_index_, .members = members_},
          machine_.begin_snapshot()};
}

}  // namespace walrus::raft
