#include "metadata/state/nodes/racks.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>

namespace walrus::metadata {
namespace {

std::string_view rack_of(const Nodes& nodes, NodeId node) {
  const auto found = nodes.find(node);
  return found == nodes.end() ? std::string_view() : found->second.rack;
}

}  // namespace

bool has_racks(const Nodes& nodes) {
  return std::ranges::any_of(nodes, [](const auto& entry) { return !entry.second.rack.empty(); });
}

std::size_t count_in_rack(const Nodes& nodes, std::span<const NodeId> among, NodeId node) {
  const std::string_view rack = rack_of(nodes, node);
  return static_cast<std::size_t>(
      std::ranges::count_if(among, [&](NodeId other) { return rack_of(nodes, other) == rack; }));
}

std::size_t count_racks(const Nodes& nodes, std::span<const NodeId> among) {
  std::set<std::string_view> racks;
  for (const NodeId node : among) racks.insert(rack_of(nodes, node));
  return racks.size();
}

void spread_over_racks(const Nodes& nodes, std::span<NodeId> order, std::span<const NodeId> taken) {
  if (!has_racks(nodes)) return;
  std::map<std::string_view, std::size_t> used;
  for (const NodeId node : taken) ++used[rack_of(nodes, node)];
  for (auto next = order.begin(); next != order.end(); ++next) {
    const auto best =
        std::ranges::min_element(next, order.end(), {}, [&](NodeId node) { return used[rack_of(nodes, node)]; });
    std::rotate(next, best, std::next(best));
    ++used[rack_of(nodes, *next)];
  }
}

std::vector<NodeId> in_fullest_racks(const Nodes& nodes, std::span<const NodeId> among) {
  std::size_t max_count = 0;
  for (const NodeId node : among) max_count = std::max(max_count, count_in_rack(nodes, among, node));
  std::vector<NodeId> found;
  std::ranges::copy_if(among, std::back_inserter(found),
                       [&](NodeId node) { return count_in_rack(nodes, among, node) == max_count; });
  return found;
}

}  // namespace walrus::metadata
