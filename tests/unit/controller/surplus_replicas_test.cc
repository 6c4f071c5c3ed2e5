// Surplus copies are deleted when their deletion has been decided, and only then.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "controller/deletion/file_deletion.h"
#include "io/sim/sim_loop.h"
#include "metadata/state/uuid_bytes.h"
#include "tests/fakes/fake_metadata.h"
#include "tests/fakes/fake_store.h"

namespace walrus::controller {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::IsEmpty;

/// Node 1 of three. Topics want two copies of a segment.
class SurplusCopiesTest : public testing::Test {
 protected:
  SurplusCopiesTest() : loop_(world_.make_loop("node")), metadata_(cluster_, loop_) {
    for (std::uint64_t node = 1; node <= 3; ++node) cluster_.add_node(NodeId(node));
    metadata::Command command;
    command.mutable_create_topic()->set_name("logs");
    command.mutable_create_topic()->set_replicas(2);
    EXPECT_TRUE(cluster_.apply(command).status);
  }
  metadata::PartitionPtr logs() { return cluster_.view()->find_partition("logs"); }
  storage::SegmentKey key(std::uint64_t segment) { return {logs()->id, SegmentId(segment)}; }
  /// Seals `count` segments, each with one of its replicas as its only holder. All of them have files on this node.
  void seal(std::uint64_t count, std::uint64_t holder, std::uint64_t records = 10) {
    for (std::uint64_t i = 0; i < count; ++i) {
      const metadata::SegmentInfo last = logs()->last();
      ASSERT_TRUE(store_.open_segment({logs()->id, last.id}, last.base));
      metadata::Command command;
      auto& seal = *command.mutable_seal_and_open();
      seal.set_topic_id(logs()->id.value());
      seal.set_segment_id(last.id.value());
      seal.set_epoch(last.epoch.value());
      seal.set_end(last.base.value() + records);
      seal.add_holders(last.has_replica(NodeId(holder)) ? holder : last.leader.value());
      ASSERT_TRUE(cluster_.apply(command).status);
    }
  }
  void change_holder(bool add, std::uint64_t segment, std::uint64_t node) {
    metadata::Command command;
    const auto address = [&](auto& change) {
      change.set_topic_id(logs()->id.value());
      change.set_segment_id(segment);
      change.set_node_id(node);
      change.set_incarnation(cluster_.view()->find_node(NodeId(node))->incarnation);
    };
    if (add) {
      address(*command.mutable_add_holder());
    } else {
      address(*command.mutable_drop_holder());
    }
    ASSERT_TRUE(cluster_.apply(command).status);
  }
  /// Makes `nodes` the only holders of every sealed segment.
  void hold_on(std::initializer_list<std::uint64_t> nodes) {
    for (const metadata::SegmentInfo& segment : logs()->segments) {
      if (!segment.sealed()) continue;
      for (const std::uint64_t node : nodes) change_holder(true, segment.id.value(), node);
      for (const NodeId node : segment.replicas) {
        if (std::ranges::find(nodes, node.value()) == nodes.end()) {
          change_holder(false, segment.id.value(), node.value());
        }
      }
    }
  }
  void set_down(std::uint64_t node) {
    metadata::Command command;
    command.mutable_set_node_state()->set_node_id(node);
    command.mutable_set_node_state()->set_disk_id(
        metadata::uuid_bytes(cluster_.view()->find_node(NodeId(node))->disk_id));
    command.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
    ASSERT_TRUE(cluster_.apply(command).status);
  }
  std::unique_ptr<FileDeletion> start(bool owns = true) {
    auto deletion = std::make_unique<FileDeletion>(
        DeletionContext{.loop = loop_,
                        .metadata = metadata_,
                        .store = store_,
                        .replicas = replicas_,
                        .owns = [owns](std::string_view) { return owns; },
                        .before_delete = [this](storage::SegmentKey key) { before_delete_.push_back(key); },
                        .check_surplus = std::bind_front(&SurplusCopiesTest::check_surplus, this)},
        NodeId(1));
    deletion->start();
    return deletion;
  }
  io::Flow<Surplus> check_surplus(storage::SegmentKey key) {
    ++checks_;
    co_return key.segment == SegmentId(0) ? of_first_segment_ : Surplus::kRedundant;
  }
  std::vector<std::uint64_t> files() {
    std::vector<std::uint64_t> numbers;
    for (const storage::SegmentKey& each : *store_.list(logs()->id)) numbers.push_back(each.segment.value());
    return numbers;
  }
  std::size_t discards() {
    std::size_t count = 0;
    for (const metadata::SegmentInfo& segment : logs()->segments) count += segment.discards.size();
    return count;
  }

  void change_backup(const std::function<void(metadata::ChangeBackup&)>& fill) {
    metadata::Command command;
    fill(*command.mutable_change_backup());
    const Status applied = cluster_.apply(command).status;
    ASSERT_TRUE(applied) << applied.error().message();
  }
  void give_all_nodes_a_bucket() {
    cluster_.raise_level();
    for (std::uint64_t node = 1; node <= 3; ++node) {
      change_backup([&](metadata::ChangeBackup& change) {
        change.mutable_node()->set_node_id(node);
        change.mutable_node()->set_incarnation(cluster_.view()->find_node(NodeId(node))->incarnation);
        change.mutable_node()->set_location("/bucket");
        change.mutable_node()->set_timeline(1);
      });
    }
    change_backup([](metadata::ChangeBackup& change) {
      change.mutable_begin_timeline()->set_location("/bucket");
      change.mutable_begin_timeline()->set_timeline(1);
    });
  }

  /// Records the decision to discard this node's copy of the first segment.
  void decide_discard() {
    metadata::Command command;
    command.mutable_discard_copy()->set_topic_id(logs()->id.value());
    command.mutable_discard_copy()->set_node_id(1);
    command.mutable_discard_copy()->set_incarnation(cluster_.view()->find_node(NodeId(1))->incarnation);
    ASSERT_TRUE(cluster_.apply(command).status);
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_;
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeMetadataClient metadata_;
  testing_fakes::FakeStore store_;
  replication::ReplicaTable replicas_{store_, [](storage::SegmentKey, Epoch) {}};
  std::vector<storage::SegmentKey> before_delete_;
  Surplus of_first_segment_ = Surplus::kRedundant;
  int checks_ = 0;
};

TEST_F(SurplusCopiesTest, ASurplusCopyIsDeleted) {
  const auto deletion = start();
  seal(2, 1);
  change_holder(true, 0, 2);
  change_holder(true, 0, 3);
  world_.run_for(10s);
  EXPECT_THAT(files(), ElementsAre(0, 1)) << "a holder keeps what it has";
  change_holder(false, 0, 1);
  world_.run_for(10s);
  EXPECT_THAT(files(), ElementsAre(1));
  EXPECT_THAT(before_delete_, ElementsAre(key(0)));
  EXPECT_EQ(discards(), 0u) << "it has said so";
}

TEST_F(SurplusCopiesTest, AFileThatOutlivesAnEvictionIsDeletedAfterARecallToOtherNodes) {
  give_all_nodes_a_bucket();
  seal(1, 1, 0);  // an empty segment needs no upload
  const auto deletion = start();
  change_backup([this](metadata::ChangeBackup& change) {
    change.mutable_evict()->set_partition(logs()->id.value());
    change.mutable_evict()->add_segments(0);
  });
  world_.run_for(1s);
  ASSERT_THAT(files(), IsEmpty());
  ASSERT_TRUE(store_.open_segment(key(0), Offset(0)));  // as if the recall had come before the deletion
  change_backup([this](metadata::ChangeBackup& change) { change.mutable_recall()->set_partition(logs()->id.value()); });
  metadata::Command hold;
  for (const std::uint64_t node : {2, 3}) {
    hold.mutable_add_holder()->set_topic_id(logs()->id.value());
    hold.mutable_add_holder()->set_node_id(node);
    hold.mutable_add_holder()->set_incarnation(cluster_.view()->find_node(NodeId(node))->incarnation);
    hold.mutable_add_holder()->set_version(cluster_.view()->version());
    ASSERT_TRUE(cluster_.apply(hold).status);
  }
  world_.run_for(10s);
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(SurplusCopiesTest, ADiscardDecidedWhileTheNodeWasDownIsFoundWhenItIsBack) {
  seal(40, 1);
  hold_on({2, 3});
  const auto deletion = start();
  world_.run_for(10s);
  EXPECT_THAT(files(), IsEmpty());
  EXPECT_EQ(discards(), 0u);
}

TEST_F(SurplusCopiesTest, ACopyStaysWhileTooFewOthersAreUp) {
  seal(1, 1);
  hold_on({2, 3});
  set_down(3);
  const auto deletion = start();
  world_.run_for(60s);
  EXPECT_THAT(files(), ElementsAre(0));
  EXPECT_EQ(discards(), 0u);
}

TEST_F(SurplusCopiesTest, ACopyStaysUntilAHolderProvesIntactAndHoldsUpNoOther) {
  seal(2, 1);
  hold_on({2, 3});
  of_first_segment_ = Surplus::kNeeded;
  const auto deletion = start();
  world_.run_for(50s);
  EXPECT_THAT(files(), ElementsAre(0));
  EXPECT_EQ(checks_, 2) << "each reads a whole segment";
  of_first_segment_ = Surplus::kRedundant;
  world_.run_for(20s);
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(SurplusCopiesTest, ACopyToDiscardStaysWhileNoOtherHolderIsUp) {
  seal(1, 1);
  hold_on({2, 3});
  decide_discard();
  set_down(2);
  set_down(3);
  const auto deletion = start();
  world_.run_for(60s);
  EXPECT_THAT(files(), ElementsAre(0));
  EXPECT_EQ(discards(), 1u);
}

TEST_F(SurplusCopiesTest, AConfirmationThatIsLostIsGivenAgain) {
  seal(1, 1);
  hold_on({2, 3});
  decide_discard();
  metadata_.fail_proposals(Error{ErrorCode::kUnavailable, {}});
  const auto deletion = start();
  world_.run_for(1s);
  EXPECT_THAT(files(), IsEmpty());
  EXPECT_EQ(discards(), 1u);
  metadata_.fail_proposals({});
  world_.run_for(10s);
  EXPECT_EQ(discards(), 0u);
}

TEST_F(SurplusCopiesTest, TheLeftoverOfAnUnfinishedCopyIsDeleted) {
  seal(1, 1);
  hold_on({2, 3});
  const auto deletion = start();
  world_.run_for(10s);
  ASSERT_THAT(files(), IsEmpty());
  ASSERT_TRUE(store_.open_segment(key(0), Offset(0)));
  world_.run_for(10s);
  EXPECT_THAT(files(), ElementsAre(0)) << "nobody has said so";
  deletion->check(logs()->id);
  world_.run_for(10s);
  EXPECT_THAT(files(), IsEmpty());
}

TEST_F(SurplusCopiesTest, TopicsOfOtherShardsAreLeftToThem) {
  seal(1, 1);
  hold_on({2, 3});
  const auto deletion = start(false);
  world_.run_for(10s);
  EXPECT_THAT(files(), ElementsAre(0));
}

}  // namespace
}  // namespace walrus::controller
