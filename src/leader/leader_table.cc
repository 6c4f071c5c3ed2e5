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

Result<TopicLeader*> LeaderTable::find(const metadata::TopicInfo& topic) {
  if (ended_) return fail(ErrorCode::kNotLeader);
  const metadata::SegmentInfo& last = topic.last();
  if (last.leader != context_.options.self || last.state != metadata::SegmentState::kOpen) {
    return fail(ErrorCode::kNotLeader);
  }
  if (const auto it = leaders_.find(topic.id); it != leaders_.end() && it->second->epoch() == last.epoch) {
    return it->second.get();
  }
  WALRUS_ASSIGN(auto leader, TopicLeader::open(context_, topic, last.epoch.value() <= begun_at_));
  return (leaders_[topic.id] = std::move(leader)).get();
}

Result<TopicLeader*> LeaderTable::find(TopicId topic, Epoch epoch) {
  const metadata::TopicPtr info = context_.metadata.view()->find_topic(topic);
  if (!info || info->last().epoch != epoch) return fail(ErrorCode::kNotLeader);
  return find(*info);
}

bool LeaderTable::wake(const metadata::View& view, const metadata::TopicInfo& topic) {
  if (leaders_.contains(topic.id)) return false;
  if (!metadata::better_placement_exists(view, topic) && !metadata::must_hand_over(view, topic)) {
    const metadata::SegmentInfo& last = topic.last();
    const storage::SegmentKey key{topic.id, last.id};
    storage::ShardStore& store = context_.store;
    // A leader with followers writes nothing before its promise, and promises are known without reading the disk.
    const bool replicated = last.replicas.size() > 1;
    if (replicated ? store.promised(key) < last.epoch : topic.options.retention_ms == 0) return false;
    const bool was_open = store.find(key) != nullptr;
    const auto segment = store.open_segment(key, last.base);
    if (segment && (*segment)->end() == last.base) return !was_open;
  }
  (void)find(topic);
  return true;
}

void LeaderTable::follow(const metadata::View& view) {
  for (auto it = leaders_.begin(); it != leaders_.end();) {
    const metadata::TopicPtr topic = view.find_topic(it->first);
    if (topic && topic->last().epoch == it->second->epoch() && topic->last().state == metadata::SegmentState::kOpen) {
      it->second->on_trim(topic->start());
      it->second->follow(*topic);
      ++it;
      continue;
    }
    it->second->retire(topic.get());
    // Destroyed later, since one of its own callbacks may have called this function.
    context_.loop.post([retired = std::move(it->second)] {});
    it = leaders_.erase(it);
  }
  context_.outcomes->check();
}

void LeaderTable::fence(storage::SegmentKey key, Epoch epoch) {
  const auto it = leaders_.find(key.topic);
  if (it != leaders_.end() && it->second->segment() == key.segment && it->second->epoch() < epoch) it->second->fence();
}

void LeaderTable::for_each(const std::function<void(TopicLeader&)>& visit) const {
  for (const auto& [id, leader] : leaders_) visit(*leader);
}

bool LeaderTable::drained() const {
  return std::ranges::all_of(leaders_, [](const auto& entry) { return entry.second->drained(); });
}

}  // namespace walrus::leader
