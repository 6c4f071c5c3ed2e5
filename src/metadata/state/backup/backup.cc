#include "metadata/state/backup/backup.h"

#include <fmt/core.h>

#include <algorithm>

namespace walrus::metadata {
namespace {

bool all_up_nodes(const View& view, auto condition) {
  return std::ranges::all_of(view.nodes(),
                             [&](const auto& node) { return !view.is_up(node.first) || condition(node.first); });
}

}  // namespace

bool SegmentInfo::fully_uploaded() const {
  return upload && sealed() && uploaded_end() == end && upload->hash() == hash;
}

Offset SegmentInfo::uploaded_end() const { return upload ? Offset(upload->end()) : base; }

const NodeBucket& bucket_of_node(const View& view, NodeId node) {
  const NodeInfo* const info = view.find_node(node);
  for (const NodeBucket& each : view.backup().state.nodes()) {
    if (info != nullptr && each.node_id() == node.value() && each.incarnation() == info->incarnation) return each;
  }
  return NodeBucket::default_instance();
}

bool reaches_bucket(const View& view, NodeId node) {
  const BackupState& state = view.backup().state;
  const NodeBucket& own = bucket_of_node(view, node);
  return view.is_up(node) && !own.location().empty() && own.location() == state.location() &&
         own.timeline() == state.timeline();
}

bool bucket_is_usable(const View& view) {
  const BackupState& state = view.backup().state;
  return !state.location().empty() && !state.drill() &&
         all_up_nodes(view, [&](NodeId node) { return reaches_bucket(view, node); });
}

bool all_nodes_name(const View& view, const std::string& location) {
  return all_up_nodes(view, [&](NodeId node) { return bucket_of_node(view, node).location() == location; });
}

NodeId lowest_node_up(const View& view) {
  const auto first = std::ranges::find_if(view.nodes(), [&](const auto& node) { return view.is_up(node.first); });
  return first != view.nodes().end() ? first->first : NodeId();
}

bool has_bucket(const View& view) { return !all_nodes_name(view, ""); }

std::string bucket_error(const View& view) {
  std::map<std::string, NodeId> locations;
  for (const auto& [id, node] : view.nodes()) {
    if (!view.is_up(id)) continue;
    const NodeBucket& own = bucket_of_node(view, id);
    if (!own.error().empty()) return fmt::format("node {}: {}", id, own.error());
    locations.emplace(own.location().empty() ? "reported none" : own.location(), id);
  }
  std::string list;
  for (const auto& [location, id] : locations) list += fmt::format("; node {} has {}", id, location);
  return locations.size() > 1 ? "all nodes need the same --bucket" + list : "";
}

Cuts cuts_of(const View& view) {
  Cuts cuts;
  for (const Cut& cut : view.backup().state.cuts()) {
    cuts[{PartitionId(cut.partition()), Epoch(cut.epoch())}] = Offset(cut.end());
  }
  return cuts;
}

bool checkpoint_awaits(const View& view, const PartitionInfo& partition, Offset end) {
  const Epoch began(view.backup().state.in_flight());
  return std::ranges::any_of(partition.segments.local(), [&](const SegmentInfo& segment) {
    return segment.opened() < began && segment.base < end && segment.end > segment.base && !segment.fully_uploaded();
  });
}

}  // namespace walrus::metadata
