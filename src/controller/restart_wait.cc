#include "controller/restart_wait.h"

#include <algorithm>
#include <functional>

#include "base/limits.h"

namespace walrus::controller {

RestartWait::RestartWait(io::Loop& loop, metadata::MetadataClient& metadata, io::Duration limit, bool weaker_fsync)
    : loop_(loop), metadata_(metadata), until_(loop.now() + limit), weaker_fsync_(weaker_fsync) {}

void RestartWait::observe(const metadata::View& view) {
  if (first_version_ != 0) return;
  first_version_ = view.version();
  first_view_at_ = loop_.now();
}

replication::ReplicaTable::RestartRules RestartWait::rules() const {
  return {.follows_restart = std::bind_front(&RestartWait::follows_restart, this),
          .waits = [this] { return loop_.now() < until_; },
          .may_have_cut_records = std::bind_front(&RestartWait::may_have_cut_records, this)};
}

/// A leader that has led for limits::kRestartWait since this node's restart has either brought the other replicas to
/// its end, or rolled away from them.
bool RestartWait::follows_restart(storage::SegmentKey key) const {
  const metadata::ViewPtr view = metadata_.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr) return false;
  if (first_version_ == 0) return true;
  if (segment->epoch.value() > first_version_ || loop_.now() >= first_view_at_ + limits::kRestartWait) return false;
  const auto reply = replies_.find(segment->leader);
  if (reply == replies_.end()) return true;
  const auto& [version, under_replicated] = reply->second;
  // In a view that is older than the reply, the segment may have another leader.
  return version < segment->epoch.value() || view->version() < version || under_replicated.contains(key.partition);
}

/// Under a weaker fsync policy every failover is a truncation, and its losses are the policy's price.
bool RestartWait::may_have_cut_records(storage::SegmentKey key) const {
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr || !segment->sealed() || segment->cleaned() || weaker_fsync_) return false;
  if (const auto& fsync = partition->topic->options.fsync; fsync && !fsync->always()) return false;
  return std::ranges::count(partition->truncations, partition->after(*segment).id, &metadata::Truncation::next) > 0;
}

}  // namespace walrus::controller
