#include "tests/sim/view_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>

namespace walrus::sim {

namespace {

std::uint64_t mix(std::uint64_t hash, std::uint64_t value) {
  hash = (hash ^ value) * 0x9e3779b97f4a7c15u;
  return hash ^ (hash >> 29);
}

std::uint64_t digest_of_segments(const metadata::PartitionInfo& partition) {
  std::uint64_t sum = 0;  // of independent terms, which the processor computes side by side
  for (const metadata::SegmentInfo& segment : partition.segments) {
    std::uint64_t hash = mix(mix(segment.id.value(), segment.base.value()), segment.hash);
    hash = mix(mix(hash, segment.epoch.value()), segment.end.value());
    hash = mix(mix(hash, static_cast<std::uint64_t>(segment.state)), segment.seal_epoch.value());
    for (const NodeId replica : segment.replicas) hash = mix(hash, replica.value());
    for (const metadata::Discard& discard : segment.discards) {
      hash = mix(mix(hash, discard.node.value()), discard.version);
    }
    sum += mix(hash, segment.discarded);
  }
  return sum;
}

}  // namespace

bool ViewChecks::check(NodeId node, const metadata::ViewPtr& view) {
  NodeView& state = nodes_[node];
  if (state.view == view) return false;
  const metadata::ViewPtr before = std::exchange(state.view, view);
  if (!before || !view->same_partitions(*before)) state.partitions = list_partitions(*view, state.partitions);
  const std::uint64_t digest = digest_of(state);
  const auto [known, fresh] = digests_.try_emplace(view->version(), digest);
  if (fresh) {
    check_changes(before.get(), state);
  } else if (known->second != digest) {
    broken_(fmt::format("I12: two states of version {}", view->version()));
  }
  if (view->version() > newest_->version()) adopt_as_newest(state);
  return true;
}

const std::vector<NodeId>* ViewChecks::replicas_when_open(storage::SegmentKey segment) const {
  const auto found = replicas_when_open_.find(segment);
  return found == replicas_when_open_.end() ? nullptr : &found->second;
}

std::vector<ViewChecks::Partition> ViewChecks::list_partitions(const metadata::View& view,
                                                               const std::vector<Partition>& before) {
  std::vector<Partition> now;
  now.reserve(view.partition_count());
  for (const auto& [name, info] : view.partitions()) {
    if (now.size() < before.size() && before[now.size()].info == info) {
      now.push_back(before[now.size()]);
    } else {
      now.push_back({info, digest_of_segments(*info), restored_.contains(name), &cursors_[info->id]});
    }
  }
  return now;
}

std::uint64_t ViewChecks::digest_of(const NodeView& state) {
  std::uint64_t hash = 1;
  for (const auto& [id, node] : state.view->nodes()) {
    hash = mix(mix(hash, id.value()), static_cast<std::uint64_t>(node.state));
  }
  for (const Partition& partition : state.partitions) {
    hash = mix(mix(hash, partition.info->id.value()), state.view->shared_cursor(*partition.info).value());
    hash = mix(hash, partition.digest);
  }
  return hash;
}

/// `before` was checked, or has the digest of a view that was.
void ViewChecks::check_changes(const metadata::View* before, const NodeView& now) {
  const bool same_partitions = before != nullptr && now.view->same_partitions(*before);
  for (const Partition& partition : now.partitions) {
    if (partition.restored) continue;
    const metadata::PartitionInfo& info = *partition.info;
    const metadata::PartitionPtr earlier = same_partitions ? partition.info
                                           : before        ? before->find_partition(info.id)
                                                           : nullptr;
    if (earlier != partition.info) {
      check_chain(info);
      info.segments.each_changed(earlier ? &earlier->segments : nullptr, [&](const auto& segment, const auto*) {
        if (segment.sealed()) return check_sealed(*now.view, info, segment);
        replicas_when_open_.try_emplace({info.id, segment.id}, segment.replicas);
      });
    }
    check_cursor(*now.view, partition);
  }
}

void ViewChecks::check_chain(const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo* previous = nullptr;
  for (const metadata::SegmentInfo& segment : partition.segments) {
    if (segment.sealed() == (&segment == &partition.last())) {
      broken_(fmt::format("I7: {} has segments after one that is not sealed", partition.name));
    }
    if (previous != nullptr && previous->sealed() && segment.base != previous->end) {
      broken_(fmt::format("I6: {} segment {} does not begin where the one before ends", partition.name, segment.id));
    }
    previous = &segment;
  }
}

void ViewChecks::check_sealed(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const metadata::SegmentInfo& segment) {
  const Sealed now{segment.end, segment.hash};
  const auto [known, fresh] = sealed_.try_emplace({partition.id, segment.id}, now);
  if (!fresh && known->second != now) {
    broken_(
        fmt::format("I2: {} segment {} ends at {} and at {}", partition.name, segment.id, known->second.end, now.end));
  }
  if (!fresh || segment.cleaned()) return;  // the readers of a cleaned segment judge its content (keyed_clients.h)
  history_.seal(partition, segment);
  if (full_at_ && segment.end - segment.base < *full_at_) {
    broken_(fmt::format("R1: {} segment {} is sealed with {} records, without a cause", partition.name, segment.id,
                        segment.end - segment.base));
  }
  check_holders(view, partition, segment);
}

void ViewChecks::check_holders(const metadata::View& view, const metadata::PartitionInfo& partition,
                               const metadata::SegmentInfo& segment) {
  const std::vector<NodeId>* const replicas = replicas_when_open({partition.id, segment.id});
  if (replicas == nullptr) return;
  // A node whose disk was replaced since the segment opened no longer counts as a holder.
  const bool same_disks = std::ranges::all_of(view.nodes(), [&](const auto& node) {
    return view.original(segment, node.first) && node.second.state != metadata::NodeState::kRemoved;
  });
  // Nor can a copy that is damaged, or cannot even be opened, become a holder.
  const bool sound = std::ranges::all_of(cluster_.up(), [&](NodeId id) {
    const storage::Segment* replica = cluster_.node(id)->replica(partition, segment.id);
    return replica != nullptr ? replica->status().has_value() : std::ranges::find(*replicas, id) == replicas->end();
  });
  const bool was_damaged = std::ranges::any_of(  // a damaged replica that has gone down since its response
      *replicas,
      [&](NodeId id) { return !cluster_.takes_clients(id) && damaged_.contains({id, {partition.id, segment.id}}); });
  if (same_disks && sound && !was_damaged && segment.replicas.size() < replicas->size() / 2 + 1) {
    broken_(fmt::format("I1: {} segment {} of {} replicas is sealed with {} holders", partition.name, segment.id,
                        replicas->size(), segment.replicas.size()));
  }
}

void ViewChecks::check_cursor(const metadata::View& view, const Partition& partition) {
  const metadata::PartitionInfo& info = *partition.info;
  auto& cursors = *partition.cursors;
  const Offset cursor = view.shared_cursor(info);
  const auto here = cursors.emplace_hint(cursors.end(), view.version(), cursor);
  const bool before = here != cursors.begin() && std::prev(here)->second > cursor;
  const bool after = here != std::prev(cursors.end()) && std::next(here)->second < cursor;
  if (before || after) broken_(fmt::format("I11: the cursor of {} moved back", info.name));
  if (cursor > Offset(0) && cursor > history_.committed(info)) {
    broken_(
        fmt::format("I11: the cursor of {} is at {}, committed is {}", info.name, cursor, history_.committed(info)));
  }
}

void ViewChecks::adopt_as_newest(const NodeView& state) {
  const metadata::ViewPtr before = std::exchange(newest_, state.view);
  if (newest_->same_partitions(*before)) return;
  ++partitions_version_;
  partitions_.clear();
  for (const Partition& partition : state.partitions) {
    if (!partition.restored) partitions_.push_back(partition.info);
  }
}

}  // namespace walrus::sim
