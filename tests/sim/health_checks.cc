#include "tests/sim/health_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

namespace walrus::sim {

bool Health::names(ProblemKind kind, std::string_view partition) const {
  return std::ranges::any_of(problems.list(), [&](const Problem& problem) {
    return problem.kind == kind && std::ranges::count(problem.partitions.names, partition) > 0;
  });
}

std::string Health::text() const {
  std::string all;
  for (const std::string& line : nodes) all += line + "\n";
  for (const Problem& problem : problems.list()) all += problem.text() + "\n";
  return all;
}

io::Flow<Health> ask_for_health(SimCluster& cluster) {
  const auto answers = std::make_shared<std::map<NodeId, Problems>>();
  for (const NodeId id : cluster.up()) {
    cluster.node(id)->find_problems([answers, id](Problems found) { answers->emplace(id, std::move(found)); });
  }
  co_await io::delay(cluster.world().environment(), std::chrono::milliseconds(500));
  Health health;
  const metadata::ViewPtr view = cluster.newest_view();
  for (const NodeId id : cluster.ids()) {
    const metadata::NodeInfo* known = view->find_node(id);
    const auto add = [&](std::string_view what) { health.nodes.push_back(fmt::format("node {}: {}", id, what)); };
    if (!answers->contains(id) || !cluster.is_up(id)) {
      add("no answer");
      continue;
    }
    health.problems.add(answers->at(id));
    if (!cluster.node(id)->ready() || !cluster.node(id)->metadata().status().leader_id) add("no Raft leader");
    if (!view->is_up(id)) add("down");
    if (known != nullptr && known->degradation != metadata::Degradation::kNone) add(reason_of(known->degradation));
  }
  co_return health;
}

Health health_of(SimCluster& cluster) {
  std::optional<Health> health;
  const auto ask = [&]() -> io::Flow<> { health = co_await ask_for_health(cluster); };
  io::RunningFlow asking;
  asking.start(ask());
  cluster.world().run_until([&] { return health.has_value(); }, std::chrono::seconds(1));
  return health.value();
}

}  // namespace walrus::sim
