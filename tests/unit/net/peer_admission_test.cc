#include "net/peer/peer_admission.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "tests/unit/net/peer_node.h"

namespace walrus::net {
namespace {

struct AdmittingNode {
  AdmittingNode(std::uint64_t id, AdmissionRules rules)
      : node(identity(id), {.transport = {.admission = admission}, .acceptor = {.admission = admission}}) {
    admission->replace(std::move(rules));
  }
  Result<io::Message> call(AdmittingNode& other, std::uint64_t id) {
    node.meet(id, other.node.port());
    return node.call(id, text_message("hello"));
  }

  std::shared_ptr<PeerAdmission> admission = std::make_shared<PeerAdmission>();
  PeerNode node;
};

TEST(PeerAdmission, NodesTalkIfTheyShareAnyOfTheirSecrets) {
  AdmittingNode member(1, {.secrets = {"the cluster's", "a token"}, .requires_proof = true});
  AdmittingNode joined(2, {.secrets = {"a token"}, .requires_proof = true});
  EXPECT_TRUE(member.call(joined, 2));
  EXPECT_TRUE(joined.call(member, 1));
}

TEST(PeerAdmission, ANodeWithoutTheSecretNeitherCallsNorIsCalled) {
  for (const AdmissionRules& rules : {AdmissionRules{}, AdmissionRules{.secrets = {"another"}}}) {
    AdmittingNode member(1, {.secrets = {"right"}, .requires_proof = true, .members = {{NodeId(2), Uuid(2, 2)}}});
    AdmittingNode other(2, rules);
    EXPECT_THAT(other.call(member, 1).error().detail, testing::HasSubstr("has not proved the cluster's secret"));
    EXPECT_THAT(member.call(other, 2).error().detail, testing::HasSubstr("has neither this node's join token"));
    EXPECT_EQ(member.node.run([](PeerNode& node) { return node.received().size(); }), 0U);
    EXPECT_EQ(other.node.run([](PeerNode& node) { return node.received().size(); }), 0U);
  }
}

TEST(PeerAdmission, UntilTheClusterHasASecretOnlyMembersWithTheirDisksNeedNoProof) {
  AdmittingNode upgraded(1, {.secrets = {"derived"},
                             .requires_proof = true,
                             .members = {{NodeId(2), Uuid(2, 2)}, {NodeId(3), Uuid(2, 9)}},
                             .members_need_no_proof = true});
  AdmittingNode member(2, {});
  AdmittingNode other_disk(3, {});
  AdmittingNode unknown(4, {});
  EXPECT_TRUE(member.call(upgraded, 1));
  EXPECT_TRUE(upgraded.call(member, 2));
  EXPECT_FALSE(other_disk.call(upgraded, 1));
  EXPECT_FALSE(unknown.call(upgraded, 1));
}

TEST(PeerAdmission, TheFirstUserEndsTheConnectionsOfAllButMembers) {
  AdmittingNode called(1, {});
  AdmittingNode member(2, {});
  AdmittingNode unknown(3, {});
  ASSERT_TRUE(member.call(called, 1));
  ASSERT_TRUE(unknown.call(called, 1));
  called.admission->replace({.secrets = {"right"}, .requires_proof = true, .members = {{NodeId(2), Uuid(2, 2)}}});
  EXPECT_TRUE(member.call(called, 1));
  EXPECT_FALSE(unknown.call(called, 1));
  EXPECT_EQ(called.node.run([](PeerNode& node) { return node.received().size(); }), 3U);
}

TEST(PeerAdmission, AProofServesNeitherAnotherConnectionNorTheOtherSide) {
  const AdmissionRules rules{.secrets = {"right"}};
  const ProofTranscript first{.hello = "hello", .challenge = new_nonce()};
  const peer::Proof proof = first.caller_proof(rules);
  const std::string answer = first.answer(rules, proof).value();
  EXPECT_TRUE(first.is_answered(rules, answer));
  EXPECT_FALSE(first.is_answered(rules, proof.proofs(0)));
  for (const ProofTranscript& other : {ProofTranscript{"hello", new_nonce()}, {"another", first.challenge}}) {
    EXPECT_FALSE(other.answer(rules, proof));
    EXPECT_FALSE(other.is_answered(rules, answer));
  }
}

}  // namespace
}  // namespace walrus::net
