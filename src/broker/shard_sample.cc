#include "broker/shard_sample.h"

#include "broker/broker.h"

namespace walrus::broker {

ShardSample take_sample(Broker& broker, const std::vector<PartitionId>& idle, NodeId self, std::size_t page) {
  ShardSample sample{.counters = broker.counters().take()};
  if (!broker.check_accepting()) return sample;  // the store may be closed
  const metadata::ViewPtr view = broker.metadata().view();
  for (const PartitionId id : idle) {
    const metadata::PartitionPtr partition = view->find_partition(id);
    if (!partition) continue;
    const metadata::SegmentInfo& last = partition->last();
    if (last.leader != self || last.state != metadata::SegmentState::kOpen || !view->original(last, self)) continue;
    OpenSegment& open =
        sample.segments.emplace_back(OpenSegment{.partition = id, .segment = last.id, .end = last.base});
    storage::ShardStore& store = broker.tails().context().store;
    // A leader with followers writes nothing before its promise.
    if (last.replicas.size() > 1 && !last.transferred() && store.promised({id, last.id}) < last.epoch) continue;
    if (const auto segment = store.open_segment({id, last.id}, last.base)) {
      open.end = (*segment)->durable_end();
      open.bytes = (*segment)->bytes();
    }
  }
  sample.next_page = broker.leaders().for_some(page, [&sample](const leader::PartitionLeader& leader) {
    sample.segments.push_back({.partition = leader.partition(),
                               .segment = leader.segment(),
                               .end = leader.high_watermark(),
                               .bytes = leader.segment_bytes(),
                               .leases = leader.reads().groups().leases()});
  });
  return sample;
}

}  // namespace walrus::broker
