// STATE between nodes of which one runs an earlier version.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "io/message.h"
#include "peer.pb.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

/// Node 1 leads "logs", which has three records, of which one was read.
class StateVersionsTest : public BrokerTest {
 protected:
  StateVersionsTest() {
    create("logs");
    for (const char* value : {"a", "b", "c"}) put(1, "logs", value);
    settle();
    get(1, "logs");
    settle();
  }
  std::string state_at(std::size_t at) {
    submit(at, protocol::Verb::kState, "logs");
    return now(next_slot_ - 1);
  }
};

TEST_F(StateVersionsTest, IsTheSameOnAnotherNodeWhetherTheLeaderSendsFieldsOrTheWholeJson) {
  const std::string expected = state_at(1);
  ASSERT_TRUE(expected.contains(R"("cursor_position":1,"total_entries":3,)")) << expected;
  for (const bool typed : {true, false}) {
    std::string body = "(none)";
    node(1).transport.set_handler([&](NodeId from, const io::Message& message, io::Reply reply) {
      auto request = io::parse_header<peer::State>(message, peer::STATE).value();
      EXPECT_TRUE(request.typed());
      request.set_typed(typed);  // an earlier version neither sets nor reads this field
      node(1).broker.handle(from, io::make_message(peer::STATE, request),
                            [&body, reply = std::move(reply)](Result<io::Message> answer) mutable {
                              body = answer.value().body.view();
                              reply(std::move(answer));
                            });
    });
    EXPECT_EQ(state_at(2), expected);
    EXPECT_EQ(body, typed ? "" : expected.substr(3));
  }
}

}  // namespace
}  // namespace walrus::broker
