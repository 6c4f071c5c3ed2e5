#include "raft/snapshot_transfer.h"

#include <gtest/gtest.h>

#include <utility>

#include "io/message.h"
#include "io/sim/sim_loop.h"
#include "peer.pb.h"
#include "tests/fakes/fake_transport.h"

namespace walrus::raft::test {
namespace {

Message snapshot_of_term(std::uint64_t term) {
  const std::string data(5 * SnapshotSender::kPartBytes + 8, 'x');
  return {.type = Message::Type::kInstallSnapshot,
          .from = RaftId(1),
          .to = RaftId(2),
          .term = term,
          .index = 10,
          .index_term = 1,
          .members_index = 1,
          .members = {{RaftId(1), NodeId(1), "127.0.0.1:1", MemberRole::kVoter}},
          .data_size = data.size(),
          .data = SharedBytes(data)};
}

TEST(SnapshotTransfer, EndsWithTheLeadershipThatBeganIt) {
  io::SimWorld world(1);
  testing_fakes::FakeNetwork network;
  testing_fakes::FakeTransport leader(network, NodeId(1), world.make_loop("leader"));
  testing_fakes::FakeTransport member(network, NodeId(2), world.make_loop("member"));
  using Part = std::pair<std::uint64_t, std::uint64_t>;  // term, offset in the data
  std::vector<Part> parts;
  member.set_handler([&](NodeId, const io::Message& message, io::Reply reply) {
    const auto part = decode_message(message);
    ASSERT_TRUE(part);
    parts.emplace_back(part->term, part->data_offset);
    reply(io::make_message(peer::RAFT_REPLY, peer::RaftReply()));
  });
  SnapshotSender snapshots(leader);
  network.hold_replies();
  snapshots.send(NodeId(2), snapshot_of_term(1));
  world.run_for(std::chrono::seconds(1));
  snapshots.keep_only(1);
  EXPECT_TRUE(snapshots.sending(NodeId(2)));
  snapshots.keep_only(2);
  EXPECT_FALSE(snapshots.sending(NodeId(2)));

  // The node leads again. Late answers to the old transfer do not advance the new transfer.
  snapshots.send(NodeId(2), snapshot_of_term(2));
  world.run_for(std::chrono::seconds(1));
  network.release_replies();
  world.run_for(std::chrono::seconds(1));
  std::vector<Part> expected;
  for (std::uint64_t i = 0; i < SnapshotSender::kPartsInFlight; ++i)
    expected.emplace_back(1, i * SnapshotSender::kPartBytes);
  for (std::uint64_t i = 0; i < 6; ++i) expected.emplace_back(2, i * SnapshotSender::kPartBytes);
  EXPECT_EQ(parts, expected);
  EXPECT_FALSE(snapshots.sending(NodeId(2)));
}

}  // namespace
}  // namespace walrus::raft::test
