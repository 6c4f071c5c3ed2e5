#include "leader/leader_table.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "metadata/state/backup/restored_topic.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/changed_partitions.h"

namespace walrus::leader {
namespace {

/// A restore has put records in front of `former_start`, and moved cursors back. The leader's own copies go back too,
/// unless they have read on.
void rewind_open_cursors(const metadata::View& view, const metadata::PartitionInfo& partition, Offset former_start,
                         cursors::GroupTable& groups) {
  if (metadata::shared_cursor_follows_start(view, partition, former_start) &&
      groups.shared().position() <= former_start) {
    groups.shared().reset(partition.start(), [](const auto&) {});
  }
  cursors::GroupList rows;
  groups.execute({.verb = cursors::verbs::List{}}, [&rows](const Result<cursors::GroupResponse>& listed) {
    if (listed) rows = listed->groups;  // the list comes at once
  });
  for (const auto& [name, stored] : *view.groups(partition)) {
    if (stored.queue || stored.offset >= former_start) continue;
    const auto row = std::ranges::find(rows, name, &cursors::GroupList::value_type::name);
    if (row == rows.end() || row->offset != former_start) continue;
    groups.execute({.verb = cursors::verbs::Seek{stored.offset}, .group = name, .of_kafka = false}, [](const auto&) {});
  }
}

constexpr std::size_t kMaxIdleRollsInFlight = 256;
constexpr std::size_t kIdleChecksAtATime = 1'024;

}  // namespace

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
  auto it = leaders_.find(partition.id);
  // A request that waited for this view runs before the view's subscribers. The old leader must release the producer
  // table before the next leader is opened.
  if (it != leaders_.end() && it->second->epoch() != last.epoch && !following_) {
    follow();
    it = leaders_.find(partition.id);
  }
  if (it != leaders_.end() && it->second->epoch() == last.epoch) return it->second.get();
  if (last.transferred() && it != leaders_.end()) {
    return fail(ErrorCode::kNotLeader);  // an earlier leader may still watch the same segment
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
  if (!metadata::better_placement_exists(view, partition, restarting_.nodes()) &&
      !metadata::must_hand_over(view, partition)) {
    const metadata::SegmentInfo& last = partition.last();
    const storage::SegmentKey key{partition.id, last.id};
    storage::ShardStore& store = context_.store;
    // A leader with followers writes nothing before its promise, and promises are known without reading the disk.
    const bool replicated = last.replicas.size() > 1;
    const bool may_have_records = last.transferred_end > last.base || store.promised(key) >= last.epoch;
    if (replicated ? !may_have_records : !RollPolicy::rolls_by_age(*partition.topic)) return false;
    const bool was_open = store.find(key) != nullptr;
    const auto segment = store.open_segment(key, last.base);
    if (segment && std::max((*segment)->end(), last.transferred_end) == last.base) return !was_open;
  }
  if (const auto leader = find(partition); !leader && leader.error().code == ErrorCode::kNotLeader) {
    rolls_[partition.id] = context_.loop.turn_time() + limits::kQuorumTimeout;  // the segment is sealed first
  }
  return true;
}

void LeaderTable::follow() {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::ViewPtr before = std::exchange(followed_, view);
  following_ = true;
  metadata::each_changed_partition(before.get(), *view, [&](const auto* earlier, const auto& partition) {
    follow(partition.id, &partition);
    if (earlier == nullptr || earlier->start() <= partition.start()) return;
    const auto leader = leaders_.find(partition.id);
    if (leader != leaders_.end()) {
      rewind_open_cursors(*view, partition, earlier->start(), leader->second->reads().groups());
    }
  });
  if (&view->deleted_partitions() != &before->deleted_partitions()) {
    std::vector<PartitionId> deleted;
    for (const auto& [id, leader] : leaders_) {
      if (!view->find_partition(id)) deleted.push_back(id);
    }
    for (const PartitionId id : deleted) follow(id, nullptr);
  }
  following_ = false;
  context_.outcomes->check();
}

void LeaderTable::follow(PartitionId id, const metadata::PartitionInfo* partition) {
  auto it = leaders_.find(id);
  if (it == leaders_.end()) {
    if (partition != nullptr && partition->last().state == metadata::SegmentState::kOpen) rolls_.erase(id);
    return;
  }
  std::shared_ptr<PartitionLeader> leader = it->second;
  if (partition != nullptr && partition->last().epoch == leader->epoch() &&
      partition->last().state == metadata::SegmentState::kOpen) {
    leader->reads().groups().on_trim(partition->start());
    return leader->follow(*partition);
  }
  if (partition != nullptr &&
      (partition->last().id != leader->segment() || partition->last().epoch == leader->epoch())) {
    ++context_.options.counters->segments_sealed;
  }
  rolls_.erase(id);
  leader->retire(partition);
  it = leaders_.find(id);  // its callbacks may have opened the next one
  if (it != leaders_.end() && it->second == leader) leaders_.erase(it);
  // Destroyed later, since one of its own callbacks may have called this function.
  context_.loop.post([retired = std::move(leader)] {});
}

bool LeaderTable::may_begin_roll() {
  if (rolls_.size() < kMaxIdleRollsInFlight) return true;
  std::erase_if(rolls_, [now = context_.loop.turn_time()](const auto& roll) { return now >= roll.second; });
  return rolls_.size() < kMaxIdleRollsInFlight;
}

bool LeaderTable::check(io::Duration regrow_delay) {
  const io::TimePoint now = context_.loop.now();
  restarting_.observe(*context_.metadata.view(), now);
  if (unchecked_.empty()) {
    for (const auto& [id, leader] : leaders_) {
      if (leader->idle()) {
        unchecked_.push_back(id);
      } else {
        leader->check(regrow_delay, restarting_.nodes());
      }
    }
  }
  for (std::size_t i = 0; i < kIdleChecksAtATime && !unchecked_.empty() && may_begin_roll(); ++i) {
    const PartitionId id = unchecked_.back();
    unchecked_.pop_back();
    const auto found = leaders_.find(id);
    if (found != leaders_.end() && found->second->check(regrow_delay, restarting_.nodes())) {
      rolls_[id] = now + limits::kQuorumTimeout;
    }
  }
  return unchecked_.empty();
}

void LeaderTable::move_elsewhere(const metadata::PartitionInfo& partition, const std::vector<NodeId>& avoid) {
  if (!may_begin_roll()) return;
  const auto leader = find(partition);
  if (leader && (*leader)->move_elsewhere(avoid)) {
    rolls_[partition.id] = context_.loop.turn_time() + limits::kQuorumTimeout;
  }
}

void LeaderTable::fence(storage::SegmentKey key, Epoch epoch) {
  const auto it = leaders_.find(key.partition);
  if (it != leaders_.end() && it->second->segment() == key.segment && it->second->epoch() < epoch) it->second->fence();
}

void LeaderTable::for_each(const std::function<void(PartitionLeader&)>& visit) const {
  for (const auto& [id, leader] : leaders_) visit(*leader);
}

std::size_t LeaderTable::for_some(std::size_t cursor, const std::function<void(PartitionLeader&)>& visit) const {
  for (std::size_t visited = 0; cursor < leaders_.bucket_count(); ++cursor) {
    if (visited >= kIdleChecksAtATime) return cursor;
    for (auto it = leaders_.begin(cursor); it != leaders_.end(cursor); ++it, ++visited) visit(*it->second);
  }
  return 0;
}

bool LeaderTable::is_on_all_but(const metadata::PartitionInfo& partition, NodeId node) const {
  const Epoch epoch = partition.last().epoch;
  if (epoch.value() <= begun_at_) return false;  // an earlier process may have appended
  const metadata::PartitionPtr now = context_.metadata.view()->find_partition(partition.id);
  if (!now || now->last().epoch != epoch || now->last().state != metadata::SegmentState::kOpen) return false;
  const auto leader = leaders_.find(partition.id);
  if (leader == leaders_.end()) return true;  // nothing was appended in this epoch
  return leader->second->epoch() == epoch && leader->second->is_on_all_but(node);
}

bool LeaderTable::drained() const {
  return std::ranges::all_of(leaders_, [](const auto& entry) { return entry.second->drained(); });
}

}  // namespace walrus::leader
