// A leader of several segments and one follower, over fakes.
#include "replication/bundles.h"

#include <gtest/gtest.h>

#include "io/message.h"
#include "io/sim/sim_loop.h"
#include "peer.pb.h"
#include "replication/replica_table.h"
#include "replication/segment_leader.h"
#include "tests/fakes/fake_store.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::replication {
namespace {

class Bundles : public testing::Test {
 protected:
  static constexpr std::size_t kSegments = 20;
  static storage::SegmentKey key(std::size_t index) { return {PartitionId(index + 1), SegmentId(0)}; }

  Bundles() {
    to_follower_.set_handler([this](NodeId, const io::Message& message, io::Reply reply) {
      if (replicas_.handle(message, reply)) return;
      answer_bundle(message, std::move(reply), std::bind_front(&ReplicaTable::replicate, &replicas_));
    });
    bundler_.enable();
    for (std::size_t index = 0; index < kSegments; ++index) {
      const SegmentLeader::Replicas replicas{.epoch = Epoch(5),
                                             .nodes = {NodeId(1), NodeId(2)},
                                             .self = NodeId(1),
                                             .bundler = &bundler_,
                                             .windows = &windows_};
      leaders_.push_back(
          std::make_unique<SegmentLeader>(loop_, transport_, **store_.open_segment(key(index), Offset(0)), replicas));
    }
    append_to_all();
    settle();
    acknowledged_ = 0;
  }

  void append(std::size_t index, std::size_t bytes = 1) {
    storage::BatchBuilder builder;
    builder.add(std::string(bytes, 'x'), 1);
    std::string batch = builder.finish(Offset(0));
    SegmentLeader::AppendDone done = [this](const Result<Offset>& first) { ++(first ? acknowledged_ : failed_); };
    ASSERT_TRUE(leaders_[index]->append(batch, 1, done));
  }
  void append_to_all() {
    for (std::size_t index = 0; index < kSegments; ++index) append(index);
  }
  /// Runs and syncs both nodes. Returns the number of network calls since the last settle().
  std::size_t settle() {
    for (int round = 0; round < 3; ++round) {
      world_.run_ready();
      store_.sync();
      follower_store_.sync();
    }
    world_.run_ready();
    return network_.calls() - std::exchange(calls_, network_.calls());
  }

  io::SimWorld world_{1};
  io::SimLoop& loop_ = world_.make_loop("nodes");
  testing_fakes::FakeNetwork network_;
  testing_fakes::FakeTransport transport_{network_, NodeId(1), loop_};
  testing_fakes::FakeTransport to_follower_{network_, NodeId(2), loop_};
  testing_fakes::FakeStore store_;
  testing_fakes::FakeStore follower_store_;
  ReplicaTable replicas_{follower_store_, [](storage::SegmentKey, Epoch) {}};
  Bundler bundler_{loop_, transport_};
  io::Admission writes_{loop_, {.target = limits::kWriteDelayTarget, .max_bytes = limits::kMiB}};
  FollowerWindows windows_{writes_};
  std::size_t calls_ = 0;
  std::size_t acknowledged_ = 0;
  std::size_t failed_ = 0;
  std::vector<std::unique_ptr<SegmentLeader>> leaders_;
};

TEST_F(Bundles, CarryTheBatchesOfOneTurnInOneCall) {
  append_to_all();
  world_.run_ready();
  store_.sync();
  world_.run_ready();
  EXPECT_EQ(acknowledged_, 0U) << "the follower has not synced";
  EXPECT_EQ(settle(), 1U);
  EXPECT_EQ(acknowledged_, kSegments);
}

TEST_F(Bundles, AreNotOvertakenByALargeBatch) {
  append_to_all();
  append(3, 100'000);
  EXPECT_EQ(settle(), 2U) << "a gap would take more";
  EXPECT_EQ(acknowledged_, kSegments + 1);
}

TEST_F(Bundles, ALeaderWaitsAsLongAsItsFollowerStoresTheRecordsOfOtherSegments) {
  append(0, 10'000);
  for (int round = 0; round < 15; ++round) {
    append(1);
    world_.run_ready();
    store_.sync();
    follower_store_.find(key(1))->sync();
    world_.run_for(limits::kQuorumTimeout / 5);
  }
  EXPECT_EQ(acknowledged_, 15U);
  EXPECT_FALSE(leaders_[0]->stalled());
  world_.run_for(limits::kQuorumTimeout);
  EXPECT_TRUE(leaders_[0]->stalled());
  EXPECT_EQ(failed_, 1U);
}

TEST_F(Bundles, HaveAnOutcomeForEachPart) {
  replicas_.fence(key(3), Offset(0), Epoch(6), [](const Result<FenceResponse>&) {});
  replicas_.set_original([](storage::SegmentKey segment) { return segment != key(4); });
  append_to_all();
  settle();
  EXPECT_EQ(acknowledged_, kSegments - 2);
  EXPECT_EQ(failed_, 1U);
  EXPECT_TRUE(leaders_[3]->fenced());
  EXPECT_EQ(leaders_[4]->high_watermark(), Offset(1));
}

TEST_F(Bundles, WhoseResponseIsLostAreAcknowledgedLaterAndStoredOnce) {
  network_.lose_next_reply(NodeId(2));
  append_to_all();
  settle();
  EXPECT_EQ(acknowledged_, 0U);
  world_.run_for(std::chrono::milliseconds(100));
  EXPECT_EQ(acknowledged_, kSegments);
  EXPECT_EQ(follower_store_.find(key(7))->end(), Offset(2));
}

TEST_F(Bundles, WhoseSizesDoNotMatchTheBodyAreRefused) {
  for (const std::vector<std::uint32_t>& sizes : {std::vector<std::uint32_t>{}, {3}, {5}, {2, 2}}) {
    peer::Bundle bundle;
    bundle.add_parts();
    bundle.mutable_sizes()->Assign(sizes.begin(), sizes.end());
    Result<io::Message> response;
    answer_bundle(
        io::make_message(peer::BUNDLE, bundle, SharedBytes::copy_of("body")),
        [&](Result<io::Message> given) { response = std::move(given); }, [](auto&&...) { FAIL(); });
    ASSERT_FALSE(response);
    EXPECT_EQ(response.error().code, ErrorCode::kCorrupt);
  }
}

}  // namespace
}  // namespace walrus::replication
