#include "consumer_groups/assignors.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace walrus::consumer_groups {
namespace {

constexpr int kMaxBalancingRounds = 16;  // one suffices if all members subscribe to the same topics

auto partitions_in(const TopicPartitions& partitions, PartitionId topic) {
  return std::ranges::equal_range(partitions, topic, {}, &TopicPartition::topic);
}

Assignments each_sorted(Assignments assignments) {
  for (TopicPartitions& partitions : assignments) std::ranges::sort(partitions);
  return assignments;
}

/// The partitions of all topics that have the same subscribers: any of these members may get any of them.
class Pool {
 public:
  /// `loads`: the number of partitions of each member, in all pools.
  explicit Pool(std::vector<std::size_t>& loads) : loads_(loads) {}

  void add(const SubscribedTopic& topic, const Assignments& before) {
    std::vector<bool> kept(topic.partitions);
    for (const std::size_t member : topic.subscribers) {
      std::vector<TopicPartition>& assigned = assigned_[member];
      for (const TopicPartition& partition : partitions_in(before[member], topic.id)) {
        if (partition.index >= topic.partitions || kept[partition.index]) continue;
        kept[partition.index] = true;
        assigned.push_back(partition);
        ++loads_[member];
      }
    }
    for (std::uint32_t index = 0; index < topic.partitions; ++index) {
      if (!kept[index]) free_.push_back({topic.id, index});
    }
  }

  void assign_free() {
    // A member gives away its last partitions. Sorting by index first spreads these over all its topics.
    const auto index_first = [](const TopicPartition& one) { return std::pair(one.index, one.topic); };
    for (auto& [member, assigned] : assigned_) std::ranges::sort(assigned, {}, index_first);
    rank_members();
    for (const TopicPartition& partition : std::exchange(free_, {})) give_to_lightest(partition);
  }

  /// True if a partition has moved.
  bool balance() {
    rank_members();
    for (bool moved = false;;) {
      const auto [load, member] = *by_load_.rbegin();
      if (load < by_load_.begin()->first + 2) return moved;
      by_load_.erase({load, member});
      std::vector<TopicPartition>& assigned = assigned_[member];
      if (assigned.empty()) continue;
      give_to_lightest(assigned.back());
      assigned.pop_back();
      by_load_.emplace(--loads_[member], member);
      moved = true;
    }
  }

  void add_to(Assignments& assignments) const {
    for (const auto& [member, assigned] : assigned_) {
      assignments[member].insert(assignments[member].end(), assigned.begin(), assigned.end());
    }
  }

 private:
  void rank_members() {
    by_load_.clear();
    for (const auto& [member, assigned] : assigned_) by_load_.emplace(loads_[member], member);
  }
  void give_to_lightest(TopicPartition partition) {
    const std::size_t member = by_load_.extract(by_load_.begin()).value().second;
    assigned_[member].push_back(partition);
    by_load_.emplace(++loads_[member], member);
  }

  std::vector<std::size_t>& loads_;
  std::map<std::size_t, std::vector<TopicPartition>> assigned_;  // by subscriber
  std::vector<TopicPartition> free_;
  std::set<std::pair<std::size_t, std::size_t>> by_load_;  // load and member
};

/// For a topic with more subscribers than partitions: each subscriber gets one partition.
void spread_subscribers(const SubscribedTopic& topic, const Assignments& before, Assignments& after) {
  const std::size_t min_members = topic.subscribers.size() / topic.partitions;
  std::size_t with_one_more = topic.subscribers.size() % topic.partitions;
  std::vector<std::size_t> members(topic.partitions);
  const auto place = [&](std::size_t member, std::uint32_t index) {
    if (index >= topic.partitions || members[index] >= min_members + (with_one_more > 0 ? 1 : 0)) return false;
    if (++members[index] > min_members) --with_one_more;
    after[member].push_back({topic.id, index});
    return true;
  };
  std::vector<std::size_t> unplaced;
  for (const std::size_t member : topic.subscribers) {
    const auto keeps = [&](const TopicPartition& partition) { return place(member, partition.index); };
    if (std::ranges::none_of(partitions_in(before[member], topic.id), keeps)) unplaced.push_back(member);
  }
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    while (!unplaced.empty() && place(unplaced.back(), index)) unplaced.pop_back();
  }
}

}  // namespace

Assignments assign_uniformly(std::span<const SubscribedTopic> topics, const Assignments& before) {
  std::vector<std::size_t> loads(before.size());
  // Pools with few subscribers have the least choice, and come first.
  std::map<std::pair<std::size_t, std::vector<std::size_t>>, Pool> pools;
  for (const SubscribedTopic& topic : topics) {
    pools.try_emplace({topic.subscribers.size(), topic.subscribers}, loads).first->second.add(topic, before);
  }
  for (auto& [subscribers, pool] : pools) pool.assign_free();
  bool moved = true;
  for (int round = 0; round < kMaxBalancingRounds && std::exchange(moved, false); ++round) {
    for (auto& [subscribers, pool] : pools) moved = pool.balance() || moved;
  }
  Assignments after(before.size());
  for (const auto& [subscribers, pool] : pools) pool.add_to(after);
  return each_sorted(std::move(after));
}

Assignments assign_ranges(std::span<const SubscribedTopic> topics, std::size_t members) {
  Assignments after(members);
  for (const SubscribedTopic& topic : topics) {
    const std::size_t count = topic.subscribers.size();
    std::uint32_t index = 0;
    for (std::size_t rank = 0; rank < count; ++rank) {
      const std::size_t end = index + topic.partitions / count + (rank < topic.partitions % count ? 1 : 0);
      for (; index < end; ++index) after[topic.subscribers[rank]].push_back({topic.id, index});
    }
  }
  return each_sorted(std::move(after));
}

Assignments assign_shared(std::span<const SubscribedTopic> topics, const Assignments& before) {
  Assignments after(before.size());
  for (const SubscribedTopic& topic : topics) {
    if (topic.subscribers.size() > topic.partitions) {
      spread_subscribers(topic, before, after);
      continue;
    }
    std::vector<std::size_t> loads(before.size());
    Pool pool(loads);
    pool.add(topic, before);
    pool.assign_free();
    pool.balance();
    pool.add_to(after);
  }
  return each_sorted(std::move(after));
}

}  // namespace walrus::consumer_groups
