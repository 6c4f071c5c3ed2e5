#include "kafka/leader_hints.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/limits.h"
#include "kafka/api.h"
#include "kafka/brokers.h"
#include "kafka/partitions.h"
#include "kafka/redirects.h"

namespace walrus::kafka {

bool LeaderHints::add(const Context& context, const Refusal& refusal, ProduceResponse::Partition& refused,
                      ProduceResponse& response) {
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(refusal.partition);
  if (!partition || !context.metadata.in_contact()) return false;
  const metadata::SegmentInfo& open = partition->last();
  const metadata::NodeInfo* const leader = view->find_node(open.leader);
  if (open.state != metadata::SegmentState::kOpen || leader == nullptr || !leader->serves()) return false;
  if (open.leader == context.self && !refusal.may_retry_here) return false;
  // A client that ignores the hint would get it again on each new connection.
  if (open.transferred() && has_slow_link(context, *view)) return false;
  auto broker = find_broker(context, refusal.listener, *view, open.leader);
  if (!broker) return false;

  if (epochs_.size() >= limits::kMaxClusterPartitions) epochs_.clear();  // most of them are deleted
  const std::int32_t epoch = leader_epoch(*partition);
  if (std::exchange(epochs_.try_emplace(partition->id, -1).first->second, epoch) == epoch) return false;
  refused.leader = {.id = broker->id, .epoch = epoch};
  auto& leaders = response.leaders ? *response.leaders : response.leaders.emplace();
  if (std::ranges::count(leaders, broker->id, &MetadataResponse::Node::id) == 0) leaders.push_back(*std::move(broker));
  return true;
}

}  // namespace walrus::kafka
