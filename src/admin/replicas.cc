#include "admin/replicas.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::admin {
namespace {

Result<metadata::Command> plan_replicas(const metadata::View& view, PartitionId id, std::uint32_t replicas) {
  const metadata::PartitionPtr first = view.find_partition(id);
  if (!first) return fail(ErrorCode::kTopicNotFound);
  const metadata::TopicInfo& topic = *first->topic;
  const auto nodes = std::ranges::count_if(std::views::values(view.nodes()), &metadata::NodeInfo::stays);
  if (replicas > topic.replicas_wanted && std::cmp_greater(replicas, nodes)) {
    return fail(ErrorCode::kRefused,
                fmt::format("{} replicas need as many nodes that are up and not draining, and there are {}: start or "
                            "add a node first",
                            replicas, nodes));
  }
  if (const Status enough = check_min_insync(topic.effective.min_insync_replicas, replicas); !enough) {
    return fail(ErrorCode::kRefused, enough.error().detail + "; lower that config first");
  }
  return plan_options(view, topic, {.replicas = replicas}, {});
}

}  // namespace

io::Flow<Status> set_replicas(Call call, PartitionId topic, std::uint32_t replicas) {
  auto plan = [topic, replicas](const metadata::View& view) { return plan_replicas(view, topic, replicas); };
  return change_cluster(std::move(call), access::Action::kAlterCluster, {}, plan, OnConflict::kPlanAgain);
}

}  // namespace walrus::admin
