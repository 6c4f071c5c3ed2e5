// What a connection between two nodes does while its link is full.
#include <gtest/gtest.h>

#include <algorithm>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "io/message.h"
#include "tests/unit/net/peer_node.h"

namespace walrus::net {
namespace {

TEST(PeerTransport, AnUrgentMessageOvertakesThoseThatWaitForTheLink) {
  PeerNode one(identity(1));
  PeerNode two(identity(2));
  one.meet(2, two.port());
  ASSERT_TRUE(one.start_call(2, text_message("hello")).get());
  std::vector<std::string> order;
  two.run([&](PeerNode& self) {
    self.transport().set_handler([&](NodeId, const io::Message& message, io::Reply reply) {
      order.push_back(message.header);
      reply(text_message("done"));
    });
  });
  std::promise<void> resumed;
  std::promise<void> paused;
  const std::jthread pause([&] {
    two.run([&](PeerNode&) {
      paused.set_value();
      resumed.get_future().wait();
    });
  });
  paused.get_future().wait();
  std::vector<std::future<Result<io::Message>>> replies;
  for (int i = 0; i < 28; ++i) replies.push_back(one.start_call(2, text_message("bulk", std::string(1'000'000, 'x'))));
  for (const char* name : {"first", "second"}) replies.push_back(one.start_call(2, io::urgent(text_message(name))));
  EXPECT_TRUE(one.run([](PeerNode& self) { return self.transport().is_backlogged(NodeId(2)); }));
  const auto has_queue = [&] { return one.run([](PeerNode& self) { return self.transport().has_queue(NodeId(2)); }); };
  EXPECT_FALSE(has_queue()) << "no byte is known to have waited yet";
  resumed.set_value();
  for (auto& reply : replies) ASSERT_TRUE(reply.get());
  const auto first = std::ranges::find(order, "first");
  ASSERT_LT(first - order.begin(), 10);
  EXPECT_EQ(first[1], "second");
  EXPECT_FALSE(one.run([](PeerNode& self) { return self.transport().is_backlogged(NodeId(2)); }));
  EXPECT_FALSE(has_queue());
  const auto traffic = [](PeerNode& self) { return self.transport().traffic(); };
  EXPECT_NEAR(static_cast<double>(one.run(traffic).with_nodes.sent), 28e6, 1e4);
  EXPECT_NEAR(static_cast<double>(two.run(traffic).in_all.received), 28e6, 1e4);
}

}  // namespace
}  // namespace walrus::net
