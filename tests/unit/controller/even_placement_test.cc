// Clusters of 1 to 9 nodes with unequal disks and racks: the plans for leaders and replicas converge to an even
// placement, and then move nothing.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <random>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "controller/repair/held_bytes.h"
#include "controller/repair/repair_plan.h"
#include "metadata/state/nodes/leader_plan.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/test_seed.h"

namespace walrus::controller {
namespace {

class PlacedCluster {
 public:
  static constexpr std::uint64_t kSegmentBytes = 100 * limits::kMiB;

  metadata::ViewPtr view() { return metadata_.view(); }

  void add_node(const std::string& rack, std::uint64_t terabytes) {
    const std::uint64_t id = view()->nodes().size() + 1;
    metadata_.add_node(NodeId(id), metadata::kKnownLevel);
    metadata_.raise_level();
    const auto of_node = [id](auto* change) {
      change->set_node_id(id);
      change->set_disk_id(metadata::uuid_bytes(Uuid(id, id)));
      return change;
    };
    metadata::Command command;
    of_node(command.mutable_set_listener())->set_rack(rack);
    apply(command);
    of_node(command.mutable_set_disk_use())->set_size_bytes(terabytes << 40);
    apply(command);
  }

  void add_topic(std::uint64_t partitions, std::uint64_t replicas) {
    metadata::Command command;
    command.mutable_set_partitions()->set_name(std::to_string(view()->topic_count()));
    command.mutable_set_partitions()->set_count(static_cast<std::uint32_t>(partitions));
    command.mutable_set_partitions()->set_replicas(static_cast<std::uint32_t>(replicas));
    apply(command);
  }

  void roll(const metadata::PartitionInfo& partition, const std::vector<NodeId>& avoid = {}) {
    metadata::Command command;
    metadata::SealAndOpen& seal = *command.mutable_seal_and_open();
    seal.set_topic_id(partition.id.value());
    seal.set_segment_id(partition.last().id.value());
    seal.set_epoch(partition.last().epoch.value());
    seal.set_end(partition.last().base.value() + 1);
    seal.set_bytes(kSegmentBytes);
    seal.set_prefer_transfer(!avoid.empty());
    for (const NodeId node : partition.last().replicas) seal.add_holders(node.value());
    for (const NodeId node : avoid) seal.add_avoid(node.value());
    apply(command);
  }

  /// Executes a random part of the plan. False if that was empty.
  bool move_leaders(std::mt19937_64& random) {
    const auto moves = metadata::plan_leader_moves(*view(), [](const auto&) { return true; });
    for (const metadata::LeaderMove& move : moves) {
      if (random() % 3 == 0) continue;
      roll(*move.partition, metadata::nodes_to_avoid(*view(), move));
      EXPECT_EQ(view()->find_partition(move.partition->id)->last().leader, move.to);
    }
    return !moves.empty();
  }

  /// One step for each sealed segment, as repair and the controller take it. False if there was none.
  bool move_replicas() {
    const metadata::ViewPtr before = view();
    DepartedNodes departed({});
    departed.observe(*before, {});
    for (const auto& [name, partition] : before->partitions()) {
      for (const metadata::SegmentInfo& segment : partition->segments) {
        if (segment.sealed()) move_replica(*partition, segment, departed);
      }
    }
    return view()->version() != before->version();
  }

 private:
  void move_replica(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
                    const DepartedNodes& departed) {
    metadata::ViewPtr now = view();
    const RepairPlan plan = plan_repair(*now, partition, segment, departed);
    NodeId to = plan.missing > 0 ? plan.candidates.front() : NodeId();
    for (const auto held = HeldBytes::of_all(*now); const auto& [id, node] : now->nodes()) {
      if (to == NodeId() && held.lacks_share(id) && held.should_move(segment, id)) to = id;
    }
    if (to == NodeId()) return;
    apply(add_holder(*now, partition, segment, to, now->version()));
    now = view();
    const metadata::SegmentInfo& copied = *now->find_partition(partition.id)->find(segment.id);
    if (!plan_repair(*now, partition, copied, departed).surplus) return;
    apply(drop_holder(*now, partition, copied, HeldBytes::of_all(*now).relieve_fullest(copied).value()));
  }
  void apply(const metadata::Command& command) {
    const Status applied = metadata_.apply(command).status;
    EXPECT_TRUE(applied) << applied.error().message();
  }

  testing_fakes::FakeMetadata metadata_;
};

void expect_even_leaders(const metadata::View& view) {
  std::map<std::string, std::map<NodeId, int>> led;
  for (const auto& [name, partition] : view.partitions()) ++led[partition->topic->name][partition->last().leader];
  for (auto& [topic, by_node] : led) {
    for (const auto& [id, node] : view.nodes()) by_node.try_emplace(id);
    const auto [fewest, most] = std::ranges::minmax(std::views::values(by_node));
    EXPECT_LE(most - fewest, 1) << "topic " << topic;
  }
}

/// Within a rack, a node is fuller than another only by the margins, or with segments that the other has, too.
void expect_even_replicas(const metadata::View& view, std::size_t racks) {
  std::map<NodeId, double> held;
  std::vector<const metadata::SegmentInfo*> segments;
  for (const auto& [name, partition] : view.partitions()) {
    const std::size_t wanted = std::min<std::size_t>(partition->topic->replicas_wanted, view.nodes().size());
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (!segment.sealed()) continue;
      EXPECT_EQ(segment.replicas.size(), wanted);
      EXPECT_EQ(metadata::count_racks(view.nodes(), segment.replicas), std::min(wanted, racks));
      for (const NodeId holder : segment.replicas) ++held[holder];
      segments.push_back(&segment);
    }
  }
  const auto share = [&](NodeId id, int more) {
    return (held[id] + more) / static_cast<double>(view.disk_uses().at(id).size_bytes);
  };
  for (const auto& [one, first] : view.nodes()) {
    for (const auto& [other, second] : view.nodes()) {
      const auto could_move = [&](const auto* segment) {
        return segment->has_replica(one) && !segment->has_replica(other);
      };
      if (first.rack != second.rack || std::ranges::none_of(segments, could_move)) continue;
      EXPECT_LE(0.9 * share(one, -4), share(other, 1)) << "nodes " << one.value() << " and " << other.value();
    }
  }
}

TEST(EvenPlacement, ConvergesAfterNodesAreAdded) {
  std::mt19937_64 random(test_seed());
  for (std::uint64_t trial = 0; trial < 54 && !HasFailure(); ++trial) {
    SCOPED_TRACE(trial);
    const std::uint64_t nodes = 1 + trial % 9;
    const std::uint64_t first_nodes = 1 + random() % nodes;
    const std::uint64_t rack_count = random() % 5;
    PlacedCluster cluster;
    std::set<std::string> racks;
    for (std::uint64_t node = 1; node <= nodes; ++node) {
      const std::string rack = rack_count == 0 ? "" : std::to_string(random() % rack_count);
      racks.insert(rack);
      cluster.add_node(rack, 1 + random() % 4);
      for (int topic = 0; node == first_nodes && topic < 4; ++topic) {
        cluster.add_topic(1 + random() % 20, 1 + random() % 3);
        for (const auto view = cluster.view(); const auto& [name, partition] : view->partitions())
          cluster.roll(*partition);
      }
    }
    for (int round = 0; cluster.move_leaders(random); ++round) ASSERT_LT(round, 100);
    for (int round = 0; cluster.move_replicas(); ++round) ASSERT_LT(round, 100);
    EXPECT_FALSE(cluster.move_leaders(random));
    expect_even_leaders(*cluster.view());
    expect_even_replicas(*cluster.view(), racks.size());
  }
}

TEST(EvenPlacement, NewPartitionsFollowTheDisksWithinEachRack) {
  PlacedCluster cluster;
  for (const auto& [rack, terabytes] : {std::pair("a", 1U), {"a", 1U}, {"b", 1U}, {"b", 2U}, {"c", 1U}})
    cluster.add_node(rack, terabytes);
  cluster.add_topic(30, 3);
  for (std::uint64_t node = 1; const double share : {15, 15, 10, 20, 30}) {
    EXPECT_NEAR(static_cast<double>(cluster.view()->open_replicas().at(NodeId(node++))), share, 1);
  }
}

}  // namespace
}  // namespace walrus::controller
