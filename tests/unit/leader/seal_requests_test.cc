#include "leader/seal_requests.h"

#include <gtest/gtest.h>

#include <string>

#include "io/sim/sim_loop.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::leader {
namespace {

TEST(SealRequests, AFewFailoversBeginForLackOfAQuorumAndMoreAsThoseEnd) {
  io::SimWorld world(1);
  testing_fakes::FakeMetadata cluster;
  for (const std::uint64_t node : {1, 2, 3}) cluster.add_node(NodeId(node));
  for (int i = 0; i < 300; ++i) {
    metadata::Command command;
    command.mutable_create_topic()->set_name("t" + std::to_string(i));
    command.mutable_create_topic()->set_replicas(3);
    ASSERT_TRUE(cluster.apply(command).status);
  }
  testing_fakes::FakeMetadataClient client(cluster, world.make_loop("shard"));
  SealRequests requests(client, NodeId(1));
  const metadata::ViewPtr before = cluster.view();
  const auto ask_for_all = [&] {
    for (const metadata::PartitionInfo* partition : before->all_partitions()) {
      if (cluster.view()->find_partition(partition->id)->last().epoch != partition->last().epoch) continue;
      requests.ask_for_lack_of_quorum(partition->id, partition->last().epoch, world.now());
    }
    world.run_ready();
  };

  ask_for_all();
  ask_for_all();
  EXPECT_EQ(client.proposals(), SealRequests::kFirstLimit);

  const metadata::ViewPtr sealing = cluster.view();
  for (const metadata::PartitionInfo* partition : sealing->all_partitions()) {
    const metadata::SegmentInfo& last = partition->last();
    if (last.state != metadata::SegmentState::kSealing) continue;
    metadata::Command command;
    metadata::CompleteSealAndOpen& complete = *command.mutable_complete_seal_and_open();
    complete.set_topic_id(partition->id.value());
    complete.set_segment_id(last.id.value());
    complete.set_seal_epoch(last.seal_epoch.value());
    for (const NodeId replica : last.replicas) complete.add_holders(replica.value());
    ASSERT_TRUE(cluster.apply(command).status);
  }
  ask_for_all();
  EXPECT_EQ(client.proposals(), 3 * SealRequests::kFirstLimit);
}

}  // namespace
}  // namespace walrus::leader
