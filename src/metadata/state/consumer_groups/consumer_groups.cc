#include "metadata/state/consumer_groups/consumer_groups.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/name_hash.h"

namespace walrus::metadata {
namespace {

using Change = ConsumerPositions::Change;

/// `before` and `changes` are ordered by partition.
std::vector<ConsumerPosition> merge(const std::vector<ConsumerPosition>& before, std::span<const Change> changes) {
  std::vector<ConsumerPosition> after;
  after.reserve(before.size() + changes.size());
  auto old = before.begin();
  for (const Change& change : changes) {
    for (; old != before.end() && old->partition < change.position.partition; ++old) after.push_back(*old);
    if (old != before.end() && old->partition == change.position.partition) ++old;
    if (!change.forget) after.push_back(change.position);
  }
  after.insert(after.end(), old, before.end());
  return after;
}

/// The node's score in rendezvous hashing. It depends only on the group and the node, not on the other nodes.
std::uint64_t preference(std::string_view group, NodeId node) {
  const std::uint64_t mixed = (name_hash(group) ^ node.value()) * 0x9e3779b97f4a7c15;
  return mixed ^ (mixed >> 32);
}

}  // namespace

void ConsumerPositions::apply(std::span<const Change> changes) {
  static const auto nothing = std::make_shared<const Chunk>();
  std::vector<ChunkPtr> before = std::exchange(chunks_, {});
  if (before.empty()) before.push_back(nothing);
  chunks_.reserve(before.size() + 1);
  auto from = changes.begin();
  for (std::size_t i = 0; i < before.size(); ++i) {
    const auto to =
        i + 1 == before.size() ? changes.end() : std::find_if(from, changes.end(), [&](const Change& change) {
          return change.position.partition >= before[i + 1]->front().partition;
        });
    if (from == to) {
      if (!before[i]->empty()) chunks_.push_back(std::move(before[i]));
      continue;
    }
    Chunk merged = merge(*before[i], std::span(from, to));
    from = to;
    for (const ConsumerPosition& old : *before[i]) weight_ -= old.weight();
    for (const ConsumerPosition& now : merged) weight_ += now.weight();
    size_ = size_ - before[i]->size() + merged.size();
    const std::size_t pieces = (merged.size() + kChunk - 1) / kChunk;
    for (std::size_t piece = 0; piece < pieces; ++piece) {
      const auto part = [&](std::size_t n) {
        return std::make_move_iterator(merged.begin() + static_cast<std::ptrdiff_t>(merged.size() * n / pieces));
      };
      chunks_.push_back(std::make_shared<const Chunk>(part(piece), part(piece + 1)));
    }
  }
}

const ConsumerPosition* ConsumerPositions::find(PartitionId partition) const {
  const auto after =
      std::ranges::upper_bound(chunks_, partition, {}, [](const ChunkPtr& chunk) { return chunk->front().partition; });
  if (after == chunks_.begin()) return nullptr;
  const Chunk& chunk = **std::prev(after);
  const auto found = std::ranges::lower_bound(chunk, partition, {}, &ConsumerPosition::partition);
  return found == chunk.end() || found->partition != partition ? nullptr : &*found;
}

const std::shared_ptr<const std::vector<PartitionId>>& no_topics() {
  static const auto none = std::make_shared<const std::vector<PartitionId>>();
  return none;
}

std::size_t ConsumerGroup::weight() const {
  return 1 + positions.weight() + pending_weight() + (subscribed ? subscribed->size() : 0);
}

std::size_t ConsumerGroup::pending_weight() const {
  std::size_t weight = 0;
  for (const PendingPositions& one : pending) weight += one.positions.weight();
  return weight;
}

bool ConsumerGroup::is_pending(PartitionId partition) const {
  return std::ranges::any_of(pending, [&](const auto& one) { return one.positions.find(partition) != nullptr; });
}

ConsumerGroupPtr find_consumer_group(const View& view, std::string_view name) {
  return view.stripe(View::stripe_of(name)).consumer_groups.get(name);
}

std::vector<std::string> groups_in_topic(const View& view, PartitionId topic) {
  std::vector<std::string> names;
  for (const View::Stripe& stripe : view.stripes()) {
    const auto& index = stripe.groups_by_topic;
    for (auto at = index.lower_bound(std::pair(topic, std::string())); at != index.end(); ++at) {
      if (at->first.first != topic) break;
      names.push_back(at->first.second);
    }
  }
  return names;
}

NodeId coordinator_of(const View& view, std::string_view name) {
  const ConsumerGroupPtr group = find_consumer_group(view, name);
  const bool stays = group != nullptr && view.is_up(group->coordinator) &&
                     view.find_node(group->coordinator)->degradation != Degradation::kUnstable;
  return stays ? group->coordinator : next_coordinator(view, name, NodeId());
}

NodeId next_coordinator(const View& view, std::string_view name, NodeId leaving) {
  NodeId best;
  std::pair<bool, std::uint64_t> highest;
  for (const auto& [id, node] : view.nodes()) {
    if (id == leaving || !node.stays() || node.kafka_address.empty()) continue;
    const std::pair preferred(node.degradation != Degradation::kUnstable, preference(name, id));
    if (best != NodeId() && preferred <= highest) continue;
    best = id;
    highest = preferred;
  }
  return best;
}

}  // namespace walrus::metadata
