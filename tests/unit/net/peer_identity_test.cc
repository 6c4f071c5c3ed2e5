#include "net/peer/peer_identity.h"

#include <gtest/gtest.h>

#include "net/peer/peer_acceptor.h"
#include "tests/unit/net/peer_node.h"

namespace walrus::net {
namespace {

PeerIntroduction introduction(const PeerIdentity& caller, std::uint64_t expected) {
  return read_hello(make_hello(caller, NodeId(expected), 0)).value();
}

ErrorCode refusal(const PeerIdentity& self, const PeerIntroduction& of) {
  return check_introduction(self, of).error().code;
}

TEST(PeerIdentity, AHelloComesBackAsItWasSent) {
  PeerIdentity caller = identity(7);
  caller.metadata_level = 5;
  const PeerIntroduction read = read_hello(make_hello(caller, NodeId(9), 3)).value();
  EXPECT_EQ(read.identity.cluster_id, kCluster);
  EXPECT_EQ(read.identity.node_id, NodeId(7));
  EXPECT_EQ(read.identity.disk_id, identity(7).disk_id);
  EXPECT_EQ(read.identity.boot_id, identity(7).boot_id);
  EXPECT_EQ(read.identity.peer_address, "127.0.0.1:0");
  EXPECT_EQ(read.identity.metadata_level, 5u);
  EXPECT_EQ(read.expected_node, NodeId(9));
  EXPECT_EQ(read.channel, 3u);
  EXPECT_FALSE(read.guest());
  EXPECT_TRUE(introduction(identity(7, Uuid()), 0).guest());
}

TEST(PeerIdentity, AHelloWithoutIdsOrOfAnUnknownFormatIsNotRead) {
  peer::Hello hello = make_hello(identity(7), NodeId(9), 0);
  hello.set_disk_id("short");
  EXPECT_FALSE(read_hello(hello));
  hello = make_hello(identity(7), NodeId(9), 0);
  hello.set_node_id(0);
  EXPECT_FALSE(read_hello(hello));
  hello = make_hello(identity(7), NodeId(9), 0);
  hello.set_format_version(0);
  EXPECT_EQ(read_hello(hello).error().code, ErrorCode::kUnsupported);
  hello.set_format_version(kPeerFormatVersion + 1);  // a newer node speaks our format, too
  EXPECT_TRUE(read_hello(hello));
}

TEST(PeerIdentity, AHelloWithoutAMetadataLevelHasTheFirst) {
  peer::Hello hello = make_hello(identity(7), NodeId(9), 0);
  hello.clear_metadata_level();
  EXPECT_EQ(read_hello(hello)->identity.metadata_level, 1u);
}

TEST(PeerIdentity, AMemberOfTheSameClusterIsWelcome) {
  EXPECT_TRUE(check_introduction(identity(1), introduction(identity(2), 1)));
  EXPECT_TRUE(check_introduction(identity(1), introduction(identity(2, Uuid()), 0)));
}

TEST(PeerIdentity, AForeignClusterAWrongNodeAndADuplicateIdAreRefused) {
  const PeerIdentity self = identity(1);
  EXPECT_EQ(refusal(self, introduction(identity(2, Uuid(9, 9)), 1)), ErrorCode::kIdentityRefused);
  EXPECT_EQ(refusal(self, introduction(identity(2), 3)), ErrorCode::kConflict);
  PeerIdentity twin = self;
  twin.boot_id = Uuid(9, 9);
  EXPECT_EQ(refusal(self, introduction(twin, 0)), ErrorCode::kIdentityRefused);
  EXPECT_NE(check_introduction(self, introduction(twin, 0)).error().detail.find("copied"), std::string::npos);
  EXPECT_EQ(refusal(self, introduction(self, 0)), ErrorCode::kConflict);  // a connection to itself
  EXPECT_EQ(refusal(identity(1, Uuid()), introduction(identity(2), 1)), ErrorCode::kUnavailable);
  PeerIdentity same_id = identity(1, Uuid());
  same_id.boot_id = Uuid(9, 9);
  EXPECT_EQ(refusal(identity(1, Uuid()), introduction(same_id, 0)), ErrorCode::kIdentityRefused);
}

TEST(PeerIdentity, AReplyFromAnotherClusterOrNodeIsNotAccepted) {
  const PeerIdentity self = identity(1);
  EXPECT_TRUE(check_hello_reply(self, NodeId(2), make_hello_reply(identity(2), {})));
  EXPECT_FALSE(check_hello_reply(self, NodeId(3), make_hello_reply(identity(2), {})));
  EXPECT_FALSE(check_hello_reply(self, NodeId(2), make_hello_reply(identity(2, Uuid(9, 9)), {})));
  const auto refused =
      check_hello_reply(self, NodeId(2), make_hello_reply(identity(2), fail(ErrorCode::kIdentityRefused, "why")));
  EXPECT_EQ(refused.error().code, ErrorCode::kIdentityRefused);
  EXPECT_EQ(refused.error().detail, "why");
}

TEST(PeerHello, ANodeThatKnowsTooLittleIsRefusedWhoeverConnects) {
  const IdentityCheck check = [](NodeId, const Uuid&, std::uint32_t level) -> Status {
    if (level >= 2) return {};
    return fail(ErrorCode::kIdentityRefused, "too old");
  };
  PeerNodeOptions knows;
  knows.acceptor.identity_check = check;
  knows.transport.identity_check = check;
  PeerIdentity newer = identity(1);
  newer.metadata_level = 2;
  PeerNode one(newer, knows);
  PeerNode two(identity(2));
  one.meet(2, two.port());
  two.meet(1, one.port());
  EXPECT_FALSE(one.call(2, text_message("x")));
  EXPECT_FALSE(two.call(1, text_message("x")));
  ASSERT_TRUE(eventually([&] { return !two.refusals().empty(); }));
  EXPECT_TRUE(two.refusals()[0].own_fault);
  EXPECT_EQ(two.refusals()[0].error.detail, "too old");
  PeerIdentity third = identity(3);
  third.metadata_level = 2;
  PeerNode three(third);
  three.meet(1, one.port());
  one.meet(3, three.port());
  EXPECT_TRUE(three.call(1, text_message("x")));
  EXPECT_TRUE(one.call(3, text_message("x")));
}

TEST(LiveProcesses, LetARestartedNodeInOnceItsOldConnectionsAreGone) {
  LiveProcesses live(milliseconds(100));
  const Uuid before(1, 0);
  const Uuid after(2, 0);
  const io::TimePoint start{};
  live.opened(NodeId(1), before);
  live.opened(NodeId(1), before);
  EXPECT_TRUE(live.admit(NodeId(1), before, start));
  EXPECT_EQ(live.admit(NodeId(1), after, start).error().code, ErrorCode::kUnavailable);
  live.closed(NodeId(1), before);
  EXPECT_EQ(live.admit(NodeId(1), after, start + milliseconds(50)).error().code, ErrorCode::kUnavailable);
  live.closed(NodeId(1), before);
  EXPECT_TRUE(live.admit(NodeId(1), after, start + milliseconds(60)));
}

TEST(LiveProcesses, RefuseASecondProcessWhileTheFirstOneLives) {
  LiveProcesses live(milliseconds(100));
  const io::TimePoint start{};
  live.opened(NodeId(1), Uuid(1, 0));
  EXPECT_EQ(live.admit(NodeId(1), Uuid(2, 0), start).error().code, ErrorCode::kUnavailable);
  EXPECT_EQ(live.admit(NodeId(1), Uuid(2, 0), start + milliseconds(101)).error().code, ErrorCode::kIdentityRefused);
  EXPECT_TRUE(live.admit(NodeId(1), Uuid(1, 0), start + milliseconds(102)));
  EXPECT_TRUE(live.admit(NodeId(2), Uuid(3, 0), start));
}

}  // namespace
}  // namespace walrus::net
