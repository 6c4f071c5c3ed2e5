#include "stats/node_metrics.h"

#include <gtest/gtest.h>
#include <nlohmann/json.hpp>

#include <string>

namespace walrus::stats {
namespace {

NodeMetrics leader() {
  NodeMetrics metrics;
  metrics.raft = {.node_id = NodeId(1),
                  .state = raft::State::kLeader,
                  .current_term = 2,
                  .commit_index = 3,
                  .last_applied = 3,
                  .leader_id = NodeId(1),
                  .last_log_index = 5,
                  .log_length = 4,
                  .cluster_size = 2,
                  .peers = {{.node_id = NodeId(2), .match_index = 3}}};
  metrics.members = {{.id = NodeId(1), .peer_address = "host1:6000", .voter = true},
                     {.id = NodeId(2), .peer_address = "host2:6000", .voter = false}};
  return metrics;
}

TEST(MetricsJson, BeginsWithTheDocumentedFieldsInTheirOrder) {
  EXPECT_TRUE(metrics_json(leader()).starts_with(
      R"({"node_id":1,"state":"Leader","current_term":2,"commit_index":3,"last_applied":3,"leader_id":1,)"
      R"("voted_for":null,"log_length":4,"cluster_size":2,"peers":[{"node_id":2,"match_index":3,"next_index":null}])"));
}

TEST(MetricsJson, HasNullForWhatIsNotKnown) {
  const auto json = nlohmann::json::parse(metrics_json({}));
  EXPECT_TRUE(json.at("leader_id").is_null());
  EXPECT_TRUE(json.at("cluster_id").is_null());
  EXPECT_TRUE(json.at("peers").empty());
  EXPECT_EQ(json.at("state"), "Follower");
}

TEST(MetricsJson, EndsWithWhatProgramsForTheFirstWalrusRead) {
  EXPECT_TRUE(metrics_json(leader()).ends_with(
      R"("id":1,"current_leader":1,"last_log_index":5,"membership_config":{"membership":{"configs":[[1]],)"
      R"("nodes":{"1":{"addr":"host1:6000"},"2":{"addr":"host2:6000"}}}},)"
      R"("replication":{"1":{"index":5},"2":{"index":3}}})"));
  const auto follower = nlohmann::json::parse(metrics_json({}));
  EXPECT_TRUE(follower.at("replication").is_null());
  EXPECT_EQ(follower.at("membership_config").at("membership").at("configs"), nlohmann::json::array());
}

}  // namespace
}  // namespace walrus::stats
