#include "raft/message_sender.h"

#include <gtest/gtest.h>

#include <string>

#include "base/limits.h"
#include "io/sim/sim_loop.h"
#include "io/sim/sim_network.h"

namespace walrus::raft::test {
namespace {

using namespace std::chrono_literals;

TEST(MessageSender, EntriesThatAreSentAgainAndAgainDoNotFillAThinLink) {
  io::SimWorld world(1);
  io::SimNetwork network(world);
  network.set_bandwidth(1'000'000);
  const auto leader = network.make_transport(NodeId(1), io::Channel::kNode, "one:1", world.make_loop("leader"));
  const auto member = network.make_transport(NodeId(2), io::Channel::kNode, "two:1", world.make_loop("member"));
  leader->set_address(NodeId(2), "two:1");
  std::size_t large = 0;
  bool has_heartbeat = false;
  member->set_handler([&](NodeId, const io::Message& message, io::Reply reply) {
    large += message.body.empty() ? 0 : 1;
    has_heartbeat = has_heartbeat || message.body.empty();
    if (reply) reply(fail(ErrorCode::kNotLeader));
  });
  MessageSender sender(*leader);
  const Message heartbeat{.type = Message::Type::kAppendEntries, .from = RaftId(1), .to = RaftId(2), .term = 1};
  Message entries = heartbeat;
  entries.entries.push_back({1, EntryType::kCommand, std::string(500'000, 'x')});
  for (int i = 0; i < 100; ++i) {
    sender.send(NodeId(2), entries);
    world.run_for(100ms);
  }
  EXPECT_GE(large, 19u) << "the link is used";
  sender.send(NodeId(2), heartbeat);
  EXPECT_TRUE(world.run_until([&] { return has_heartbeat; }, 3s));
}

}  // namespace
}  // namespace walrus::raft::test
