// Converts between the fields of a heartbeat and the controller's own types. Pure.
#pragma once

#include <cstdint>
#include <ranges>
#include <vector>

#include "base/limits.h"
#include "controller/links/link.h"
#include "controller/links/link_pace.h"
#include "controller/liveness.h"

namespace walrus::peer {
class Heartbeat;
}

namespace walrus::controller {

/// A newer version may report a value that this one does not know.
metadata::Degradation known_degradation(std::uint32_t number);

std::vector<NodeId> nodes_in(const auto& numbers) {
  std::vector<NodeId> nodes;
  for (const std::uint64_t node : numbers | std::views::take(limits::kMaxNodes)) nodes.emplace_back(node);
  return nodes;
}

PaceReport pace_report_in(const peer::Heartbeat& heartbeat);
void write_pace_report(const PaceReport& report, peer::Heartbeat& heartbeat);
LinkReport report_of(const Links& links, io::TimePoint now);

}  // namespace walrus::controller
