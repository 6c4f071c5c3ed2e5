#include "leader/leader_table.h"

#include <algorithm>
#include <utility>

#include "metadata/state/placement.h"

namespace walrus::leader {

/// A leader that ends runs the callbacks that wait in it, and these may call find() again.
LeaderTable::~LeaderTable() {
  give_up();
  leaders_.clear();
}

Result<PartitionLeader*> LeaderTable::find(const metadata::PartitionInfo& partition) {
  if (ended_) return fail(ErrorCode::kNotLeader);
  const metadata::SegmentInfo& last = partition.last();
  if (last.leader != context_.options.self || last.state != metadata::SegmentState::kOpen) {
    return fail(ErrorCode::kNotLeader);
  }
  if (const auto it = leaders_.find(partition.id); it != leaders_.end() && it->second->epoch() == last.epoch) {
    return it->second.get();
  }
  // A request that waited for this view runs before its subscribers. The old leader must hand over its producers first.
  if (leaders_.contains(partition.id) && !following_) {
    follow(*context_.metadata.view());
    if (const auto it = leaders_.find(partition.id); it != leaders_.end() && it->second->epoch() == last.epoch)
      return it->second.get();
  }
  WALRUS_ASSIGN(auto leader, PartitionLeader::open(context_, partition, last.epoch.value() <= begun_at_));
  return (leaders_[partition.id] = std::move(leader)).get();
}

Result<PartitionLeader*> LeaderTable::find(PartitionId partition, Epoch epoch) {
  const metadata::PartitionPtr info = context_.metadata.view()->find_partition(partition);
  if (!info || info->last().epoch != epoch) return fail(ErrorCode::kNotLeader);
  return find(*info);
}

bool LeaderTable::wake(const metadata::View& view, const metadata::PartitionInfo& partition) {
  if (leaders_.contains(partition.id)) return false;
  if (!metadata::better_placement_exists(view, partition) && !metadata::must_hand_over(view, partition)) {
    const metadata::SegmentInfo& last = partition.last();
    const storage::SegmentKey key{partition.id, last.id};
    storage::ShardStore& store = context_.store;
    // A leader with followers writes nothing before its promise, and promises are known without reading the disk.
    const bool replicated = last.replicas.size() > 1;
    const bool rolls_by_age = partition.topic->options.retention_ms != 0 || partition.topic->options.compacted;
    if (replicated ? store.promised(key) < last.epoch : !rolls_by_age) return false;
    const bool was_open = store.find(key) != nullptr;
    const auto segment = store.open_segment(key, last.base);
    if (segment && (*segment)->end() == last.base) return !was_open;
  }
  (void)find(partition);
  return true;
}

void LeaderTable::follow(const metadata::View& view) {
  following_ = true;
  for (auto it = leaders_.begin(); it != leaders_.end();) {
    const metadata::PartitionPtr partition = view.find_partition(it->first);
    if (partition && partition->last().epoch == it->second->epoch() &&
        partition->last().state == metadata::SegmentState::kOpen) {
      it->second->on_trim(partition->start());
      it->second->follow(*partition);
      ++it;
      continue;
    }
    if (partition) ++context_.options.counters->segments_sealed;
    it->second->retire(partition.get());
    // Destroyed later, since one of its own callbacks may have called this function.
    context_.loop.post([retired = std::move(it->second)] {});
    it = leaders_.erase(it);
  }
  following_ = false;
  context_.outcomes->check();
}

void LeaderTable::fence(storage::SegmentKey key, Epoch epoch) {
  const auto it = leaders_.find(key.partition);
  if (it != leaders_.end() && it->second->segment() == key.segment && it->second->epoch() < epoch) it->second->fence();
}

void LeaderTable::for_each(const std::function<void(PartitionLeader&)>& visit) const {
  for (const auto& [id, leader] : leaders_) visit(*leader);
}

bool LeaderTable::drained() const {
  return std::ranges::all_of(leaders_, [](const auto& entry) { return entry.second->drained(); });
}

}  // namespace walrus::leader
