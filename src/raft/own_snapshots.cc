#include "raft/own_snapshots.h"

#include "base/log.h"
#include "raft/snapshot.h"

namespace walrus::raft {

Result<bool> OwnSnapshots::save_if_due(const AppliedState& applied) {
  if (!applied.can_snapshot() || stored_.has_queued_snapshot()) return false;
  const Snapshot* const pending = writer_.pending();
  if (pending != nullptr && pending->members_index != applied.members_index()) writer_.cancel();
  if (writer_.pending() == nullptr &&
      schedule_.is_due(applied.index(), stored_.snapshot().index, stored_.snapshot_bytes())) {
    writer_.start(applied.begin_snapshot(stored_.term_of(applied.index())));
  }
  if (!writer_.ended()) return false;
  if (const Status status = writer_.commit(); !status) {
    if (!is_retriable(status.error())) return fail(status.error());
    log::warn("raft: no snapshot can be written now: {}", status.error().message());
    schedule_.postpone(applied.index());
    return false;
  }
  schedule_.snapshot_saved();
  return true;
}

}  // namespace walrus::raft
