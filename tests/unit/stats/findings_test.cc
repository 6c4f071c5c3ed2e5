#include "stats/findings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <cstdint>
#include <string>
#include <vector>

#include "base/version.h"
#include "tests/fakes/fake_metadata.h"

namespace walrus::stats {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

/// Node 9 asks node 1, which takes a second to answer, and sends only the fields that 0.3 has.
class Findings : public testing::Test {
 protected:
  static constexpr std::int64_t kNowS = 1'700'000'000;
  static constexpr std::int64_t kDayS = 86'400;

  Findings() {
    cluster_.add_node(NodeId(1));
    own_.raft.node_id = NodeId(9);
    own_.raft.leader_id = NodeId(1);
    own_.metadata_version = 1;
    report_.set_version(software_version());
    figures_.asked_ms = (kNowS - 1) * 1'000;
    figures_.answered_ms = kNowS * 1'000;
    report_.set_clock_ms(kNowS * 1'000);
  }
  /// The texts of the findings. Critical findings begin with "!".
  std::vector<std::string> texts() {
    std::vector<std::string> found;
    const auto may_see = [](std::string_view topic) { return topic != "secret"; };
    const auto verdict = health::verdict_json(judge_cluster(*cluster_.view(), own_, figures_, may_see));
    for (const auto& finding : verdict.at("findings")) {
      EXPECT_TRUE(finding.at("advice") != "");
      found.push_back((finding.at("severity") == "critical" ? "!" : "") + finding.at("text").get<std::string>());
    }
    return found;
  }

  testing_fakes::FakeMetadata cluster_;
  NodeMetrics own_;
  ClusterFigures figures_;
  Report& report_ = figures_.reports[NodeId(1)];
};

TEST_F(Findings, ADiskIsFullAboveNineTenths) {
  report_.set_disk_size_bytes(1'000);
  report_.set_disk_free_bytes(100);
  EXPECT_THAT(texts(), IsEmpty());
  report_.set_disk_free_bytes(99);
  EXPECT_THAT(texts(), ElementsAre("The disk of node 1 is more than 90 % full."));
}

TEST_F(Findings, TheTimeThatAnAnswerTookIsNotBlamedOnTheClock) {
  for (const std::int64_t clock_ms : {figures_.asked_ms - 2'000, figures_.answered_ms + 2'000}) {
    report_.set_clock_ms(clock_ms);
    EXPECT_THAT(texts(), IsEmpty());
  }
  report_.set_clock_ms(figures_.asked_ms - 2'001);
  EXPECT_THAT(texts(), ElementsAre("The clock of node 1 is 2.0 s behind that of node 9."));
  report_.set_clock_ms(figures_.answered_ms + 5'000);
  EXPECT_THAT(texts(), ElementsAre("The clock of node 1 is 5.0 s ahead of that of node 9."));
}

TEST_F(Findings, ACertificateIsNamedInItsLastThirtyDaysAndIsCriticalAfterThem) {
  report_.set_certificate_expires(kNowS + 30 * kDayS);
  EXPECT_THAT(texts(), IsEmpty());
  report_.set_certificate_expires(kNowS + 30 * kDayS - 1);
  EXPECT_THAT(texts(), ElementsAre("The certificate of node 1 expires within 30 days."));
  report_.set_certificate_expires(kNowS - 1);
  EXPECT_THAT(texts(), ElementsAre("!The certificate of node 1 has expired."));
}

TEST_F(Findings, ANodesProblemNamesOnlyThePartitionsThatTheViewerMaySee) {
  ReportedProblem& problem = *report_.add_problems();
  problem.set_cause("the leader's disk is full");
  problem.set_advice("Add space.");
  problem.set_partition_count(2);
  problem.add_partitions("secret");
  problem.add_partitions("logs");
  EXPECT_THAT(texts(),
              ElementsAre("!Node 1: 2 partitions cannot be written to (logs, and others): the leader's disk is full."));
}

TEST_F(Findings, PartitionsAreHiddenInTheMetricsOfANewerNodeToo) {
  NodeMetrics other = own_;
  other.raft.node_id = NodeId(1);
  other.metadata_version = 2;
  other.problems.add(ProblemKind::kBadReplica, "secret#1", "it lags", "Wait.");
  other.health.problems.add(ProblemKind::kUnreadable, "secret", "it is lost", "Trim it.");
  report_.set_metrics(metrics_json(other));
  EXPECT_THAT(texts(), ElementsAre("!1 partition cannot be read in full: it is lost.",
                                   "Node 1: 1 partition has a bad replica: it lags."));
}

TEST_F(Findings, ANodeThatIsMarkedDownAndAnswersTellsWhy) {
  metadata::Command down;
  down.mutable_set_node_state()->set_node_id(1);
  down.mutable_set_node_state()->set_disk_id(metadata::uuid_bytes(Uuid(1, 1)));
  down.mutable_set_node_state()->set_state(static_cast<std::uint32_t>(metadata::NodeState::kDown));
  cluster_.apply(down);
  NodeMetrics other;
  other.raft.node_id = NodeId(1);
  other.raft.leader_id = NodeId(9);
  other.problems.add({ProblemKind::kRaftSuspended, "its disk is late", "Wait."});
  figures_.reports_of_down[NodeId(1)] = report_;
  figures_.reports_of_down[NodeId(1)].set_metrics(metrics_json(other));
  EXPECT_THAT(texts(), ElementsAre("Node 1: its disk is late."));
}

TEST_F(Findings, TheCriticalOnesComeFirst) {
  cluster_.add_node(NodeId(2));
  own_.raft.leader_id.reset();
  own_.backup.emplace().error = "no space";
  own_.health.problems.add(ProblemKind::kUnreadable, "logs", "it is lost", "Trim it.");
  own_.health.under_replicated = 2;
  EXPECT_THAT(texts(),
              ElementsAre("!Node 9 knows no Raft leader.", "!1 partition cannot be read in full (logs): it is lost.",
                          "Node 2 does not answer.", "Partitions with fewer copies than they want: 2.",
                          "The backup is held up: no space."));
}

}  // namespace
}  // namespace walrus::stats
