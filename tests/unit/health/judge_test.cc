#include "health/judge.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <string>
#include <utility>
#include <vector>

namespace walrus::health {
namespace {

constexpr const char* kHealthyNode = R"({"node_id": 1, "leader_id": 1, "metadata_version": 7, "clock_ms": 1000000000,
  "uptime_ms": 9000, "metadata_level": 5, "known_metadata_level": 5, "metadata": {"budget_bytes": 100},
  "disk_size_bytes": 1000, "disk_free_bytes": 400, "disk_reserve_bytes": 100,
  "nodes": [{"node_id": 1}, {"node_id": 2}, {"node_id": 3}], "tolerance": {"nodes": 1, "voters": 1}})";

Survey::Answer answer_with(const char* changes) {
  auto metrics = nlohmann::ordered_json::parse(kHealthyNode);
  metrics.merge_patch(nlohmann::ordered_json::parse(changes));
  return {parse_facts(metrics.dump()).value()};
}

std::string kinds_in(const Survey& survey) {
  std::string kinds;
  for (const Finding& finding : judge(survey).findings) {
    EXPECT_FALSE(finding.text.empty() || finding.advice.empty()) << finding.kind.name;
    kinds += (kinds.empty() ? "" : " ") + std::string(finding.kind.name);
  }
  return kinds;
}

void expect_kinds(const std::vector<std::pair<const char*, const char*>>& cases) {
  for (const auto& [changes, kinds] : cases) EXPECT_EQ(kinds_in({.answers = {answer_with(changes)}}), kinds) << changes;
}

TEST(Judge, FindsWhatIsWrongWithANode) {
  expect_kinds({
      {"{}", ""},
      {R"({"leader_id": null})", "no_raft_leader"},
      {R"({"disk_free_bytes": 99})", "disk_nearly_full"},
      {R"({"disk_growth_bytes_per_day": 100})", ""},
      {R"({"disk_growth_bytes_per_day": 101})", "disk_filling"},
      {R"({"disk_free_inodes": 1999})", "inodes_nearly_gone"},
      {R"({"certificates": [{"expires_seconds": 1000001, "needed": true}]})", "certificate_expiring"},
      {R"({"certificates": [{"expires_seconds": 999999, "needed": true}]})", "certificate_expired"},
      {R"({"certificates": [{"expires_seconds": 999999, "name": "old CA"}]})", "certificate_expiring"},
      {R"({"oidc_error": "status 503"})", "oidc_keys_failing"},
      {R"({"refused_tokens": 2})", ""},
      {R"({"refused_tokens": 3})", "tokens_refused"},
      {R"({"unsafe_settings": [{"cause": "c", "advice": "A."}]})", "unsafe_setting"},
      {R"({"unjoined_nodes": 1})", "not_voting"},
      {R"({"foreign_node": "host:6000"})", "foreign_node"},
      {R"({"quarantine_bytes": 50})", ""},
      {R"({"quarantine_bytes": 51})", "quarantine_large"},
      {R"({"open_to_all": true})", ""},
      {R"({"open_to_all": true, "has_users": true})", "open_to_all"},
      {R"({"scrub": {"follows_damage": true}})", "unchecked"},
      {R"({"scrub": {"interval_seconds": 600}})", ""},
      {R"({"scrub": {"interval_seconds": 600}, "uptime_ms": 1300000})", "scrub_late"},
      {R"({"scrub": {"interval_seconds": 600, "finished_ms": 1}})", "scrub_late"},
      {R"({"scrub": {"interval_seconds": 0, "finished_ms": 1}})", ""},
      {R"({"repair": {"without_space": 1}})", "repair_paused"},
      {R"({"cleaner_paused": true})", "compaction_paused"},
      {R"({"problems": [{"kind": "disk_full", "text": "it is full", "advice": "Trim."}]})", "disk_full"},
      {R"({"problems": [{"kind": "of_next_year", "cause": "it is odd", "advice": "Look."}]})", "unknown"},
  });
}

TEST(Judge, NamesALinkOnlyIfBothOfItsNodesRun) {
  const auto first = answer_with(R"({"nodes": [{"node_id": 1}, {"node_id": 2, "up": false}, {"node_id": 3}],
    "links": [{"node_id": 2, "state": "cannot_connect", "cause": "No route to host", "since_ms": 5000}]})");
  EXPECT_EQ(kinds_in({.answers = {first}, .failures = {{.node = NodeId(2)}}}), "node_down");

  const auto witness = answer_with(R"({"node_id": 3, "links": [{"node_id": 2, "state": "up", "since_ms": 5000}]})");
  EXPECT_EQ(kinds_in({.answers = {first, witness}}), "link_broken node_detached");
  EXPECT_EQ(judge({.answers = {first, witness}}).findings[0].text, "node 1 cannot connect to node 2: No route to host");

  const auto second = answer_with(R"({"node_id": 2, "leader_id": null, "detached": true, "metadata_version": 6,
    "links": [{"node_id": 1, "state": "cannot_connect", "since_ms": 5000}],
    "problems": [{"kind": "unwritable", "text": "no quorum", "advice": "Start nodes."}]})");
  EXPECT_EQ(kinds_in({.answers = {first, second}}), "link_broken node_detached");
  EXPECT_TRUE(judge({.answers = {first, second}}).findings[0].text.starts_with("node 1 and node 2 cannot connect"));
}

TEST(Judge, DoesNotBelieveThePartitionsOfANodeThatHasPausedRaft) {
  const auto first = answer_with(R"({"nodes": [{"node_id": 1}, {"node_id": 2, "up": false}, {"node_id": 3}]})");
  const auto second = answer_with(R"({"node_id": 2, "metadata_version": 6, "problems": [
    {"kind": "unwritable", "text": "its disk fails", "advice": "Wait."},
    {"kind": "raft_suspended", "text": "its disk is late", "advice": "Wait."}]})");
  EXPECT_EQ(kinds_in({.answers = {first, second}}), "raft_suspended");
}

TEST(Judge, MissesARaftLeaderAtASuspendedNodeOnlyIfTheOthersHaveNone) {
  const auto suspended = answer_with(R"({"node_id": 2, "leader_id": null, "problems": [
    {"kind": "raft_suspended", "text": "its disk is late", "advice": "Wait."}]})");
  EXPECT_EQ(kinds_in({.answers = {answer_with("{}"), suspended}}), "raft_suspended");
  EXPECT_EQ(kinds_in({.answers = {suspended}}), "no_raft_leader raft_suspended");
}

TEST(Judge, FindsWhatIsWrongWithALink) {
  expect_kinds({
      {R"({"links": [{"node_id": 2, "state": "up"}]})", ""},
      {R"({"links": [{"node_id": 2, "state": "of_next_year", "since_ms": 5000}]})", ""},
      {R"({"links": [{"node_id": 2, "state": "loses_large_packets", "since_ms": 5000}]})", "link_broken"},
      {R"({"links": [{"node_id": 2, "state": "unstable"}]})", "link_unstable"},
      {R"({"links": [{"node_id": 2, "state": "up", "corrupt_frames": 1, "corrupt_ms_ago": 5}]})", "link_corrupts"},
      {R"({"links": [{"node_id": 2, "state": "up", "corrupt_frames": 1, "corrupt_ms_ago": 600000}]})", ""},
  });
}

TEST(Judge, SaysThatADegradedNodeLeadsNoTopicsOnlyAfterItsHandover) {
  const auto text_for = [](const char* changes) {
    return judge({.answers = {answer_with(changes)}}).findings.at(0).text;
  };
  EXPECT_EQ(text_for(R"({"nodes": [{}, {}, {"node_id": 3, "trouble": "disk full", "segments_led": 2}]})"),
            "node 3 is degraded: disk full");
  EXPECT_EQ(text_for(R"({"nodes": [{}, {}, {"node_id": 3, "trouble": "disk full", "segments_led": 0}]})"),
            "node 3 leads no topics: disk full");
}

TEST(Judge, SpeaksOfTheClusterOfTheNamedNodeEvenIfMoreNodesOfAnotherAnswer) {
  Survey survey{.answers = {answer_with(R"({"cluster_id": "restored"})"),
                            answer_with(R"({"node_id": 2, "cluster_id": "old"})"),
                            answer_with(R"({"node_id": 3, "cluster_id": "old"})")}};
  survey.answers[0].was_named = true;
  EXPECT_EQ(survey.newest()->cluster_id, "restored");
  for (Survey::Answer& answer : survey.answers) answer.was_named = true;
  EXPECT_EQ(survey.newest()->cluster_id, "old");
}

TEST(Judge, FindsWhatIsWrongWithTheCluster) {
  expect_kinds({
      {R"({"nodes": [{}, {"up": false}, {"trouble": "disk full"}]})", "node_down node_degraded"},
      {R"({"nodes": [{}, {}, {"voter": false}]})", "not_voting"},
      {R"({"nodes": [{}, {}, {"voter": false, "draining": true}]})", ""},
      {R"({"nodes": [{}, {}, {}, {"voter": false}]})", ""},
      {R"({"partitions_short_of_copies": 1, "lost_segments": 1})", "segments_lost under_replicated"},
      {R"({"partitions_unavailable": 1})", "unwritable"},
      {R"({"tolerance": {"nodes": 0}})", "no_failure_tolerated"},
      {R"({"tolerance": {"nodes": 0, "voters": 0}, "nodes": [{}]})", ""},
      {R"({"nodes": [{"rack": "a"}, {"rack": "b"}, {"rack": "b"}]})", "rack_failure_not_tolerated"},
      {R"({"nodes": [{"rack": "a"}, {"rack": "b"}, {"rack": "c"}]})", ""},
      {R"({"metadata": {"used_bytes": 79}})", ""},
      {R"({"metadata": {"used_bytes": 80}})", "metadata_nearly_full"},
      {R"({"metadata": {"used_bytes": 99}})", "metadata_full"},
      {R"({"tolerance": {"too_large": [2]}})", "no_space_for_repair"},
      {R"({"metadata_level": 4})", "level_held"},
      {R"({"oldest_transaction_age_ms": 299999})", ""},
      {R"({"oldest_transaction_age_ms": 300000})", "long_transaction"},
      {R"({"backup": {"error": "x", "notices": ["y"]}})", "backup_failing backup_notice"},
      {R"({"backup": {"error": "x", "buckets_differ": true}})", "buckets_differ"},
      {R"({"backup": {"error": "x", "buckets_differ": true, "remote_bytes": 1}})", "backup_failing"},
      {R"({"backup": {"problems": ["x"], "buckets_differ": true}})", "buckets_differ"},
      {R"({"backup": {"problems": ["x"], "buckets_differ": true, "recovery_point_ms": 1}})", "backup_failing"},
      {R"({"mirrors": [{"problem": ""}, {"problem": "It is paused."}]})", "mirror_failing"},
  });
}

TEST(Judge, KnowsEachKindThatANodeReportsAndWhetherItIsCritical) {
  for (std::size_t i = 0; i < kProblemKindNames.size(); ++i) {
    const Kind* const known = find_kind(kProblemKindNames[i]);
    ASSERT_NE(known, nullptr) << kProblemKindNames[i];
    EXPECT_EQ(known->severity == Severity::kCritical, Problem{static_cast<ProblemKind>(i)}.critical()) << known->name;
  }
}

TEST(Judge, BelievesTheNewestMetadataAndThenANodeWithALeader) {
  const Survey::Answer behind = answer_with(R"({"metadata_version": 6, "lost_segments": 1})");
  const Survey::Answer cut_off = answer_with(R"({"leader_id": null, "partitions_unavailable": 5})");
  EXPECT_EQ(kinds_in({.answers = {behind, cut_off, answer_with("{}")}}), "no_raft_leader");
}

TEST(Judge, ToleranceIsUnknownUntilTheClusterHasNoticedASilentNode) {
  Survey survey{.answers = {answer_with("{}"), answer_with(R"({"node_id": 2})")}, .failures = {{.address = "host:3"}}};
  EXPECT_FALSE(judge(survey).tolerance);
  survey.answers.front().facts.cluster.members.back().up = false;
  EXPECT_TRUE(judge(survey).tolerance);
}

TEST(Judge, ToleranceIsUnknownWhileAListedReplicaIsDamaged) {
  const auto damaged = answer_with(R"({"node_id": 2, "problems": [{"kind": "bad_replica", "text": "it is damaged"}]})");
  EXPECT_FALSE(judge({.answers = {answer_with("{}"), damaged}}).tolerance);
}

TEST(Judge, OnlyWarningsLeaveAClusterWell) {
  Survey survey{.answers = {answer_with("{}"), answer_with(R"({"version": "9"})")}};
  EXPECT_TRUE(judge(survey).well());
  EXPECT_EQ(judge(survey).summary(), "All is well for now, with 1 warning");
  survey.failures = {{.node = NodeId(3)}, {.address = "host:1", .cause = "not allowed", .refused = true}};
  EXPECT_EQ(kinds_in(survey), "no_answer refused versions_differ");
  EXPECT_FALSE(judge(survey).well());
  EXPECT_EQ(judge(survey).summary(), "2 problems");
}

}  // namespace
}  // namespace walrus::health
