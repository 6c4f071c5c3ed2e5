#include "stats/node_metrics.h"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "api/mirrors.h"
#include "api/shared_forms.h"
#include "base/version.h"
#include "health/judge.h"
#include "metadata/state/feature_level.h"
#include "stats/memory.h"

namespace walrus::stats {
namespace {

using Json = nlohmann::ordered_json;

Json id_or_null(const std::optional<NodeId>& id) { return id ? Json(id->value()) : Json(nullptr); }

const char* state_name(raft::State state) {
  switch (state) {
    case raft::State::kFollower:
      return "Follower";
    case raft::State::kCandidate:
      return "Candidate";
    case raft::State::kLeader:
      return "Leader";
  }
  return "";
}

Json peers_json(const std::vector<raft::Peer>& peers) {
  Json list = Json::array();
  for (const auto& peer : peers) {
    list.push_back({{"node_id", peer.node_id.value()},
                    {"match_index", peer.match_index},
                    {"next_index", peer.next_index ? Json(*peer.next_index) : Json(nullptr)}});
  }
  return list;
}

/// In the format of the original Walrus: sets of voters, and the nodes by id.
Json membership_json(const std::vector<metadata::NodeInfo>& members) {
  Json voters = Json::array();
  Json nodes = Json::object();
  for (const metadata::NodeInfo& member : members) {
    if (member.voter) voters.push_back(member.id.value());
    nodes[std::to_string(member.id.value())] = {{"addr", member.peer_address}};
  }
  Json configs = Json::array();
  if (!voters.empty()) configs.push_back(std::move(voters));
  return {{"membership", {{"configs", std::move(configs)}, {"nodes", std::move(nodes)}}}};
}

Json nodes_json(const std::vector<metadata::NodeInfo>& members, metadata::SegmentsLed segments_led) {
  Json list = Json::array();
  for (const metadata::NodeInfo& member : members) {
    list.push_back({{"node_id", member.id.value()},
                    {"client_address", member.client_address},
                    {"up", member.state == metadata::NodeState::kUp},
                    {"trouble", metadata::reason_of(member.degradation)}});
    if (!member.rack.empty()) list.back()["rack"] = member.rack;
    list.back()["voter"] = member.voter;
    list.back()["draining"] = member.draining;
    list.back()["segments_led"] = segments_led[member.id];
  }
  return list;
}

/// Each member's last index in the Raft log, including the leader's. Only the leader knows them.
Json replication_json(const raft::Metrics& raft) {
  if (raft.state != raft::State::kLeader) return nullptr;
  Json members{{std::to_string(raft.node_id.value()), {{"index", raft.last_log_index}}}};
  for (const raft::Peer& peer : raft.peers) {
    members[std::to_string(peer.node_id.value())] = {{"index", peer.match_index}};
  }
  return members;
}

Json problems_json(const Problems& problems) {
  Json list = Json::array();
  for (const Problem& problem : problems.list()) {
    list.push_back({{"kind", kProblemKindNames[std::to_underlying(problem.kind)]},
                    {"critical", problem.critical()},
                    {"text", problem.text()},
                    {"advice", problem.advice},
                    {"partition_count", problem.partitions.count},
                    {"partitions", problem.partitions.names},
                    {"cause", problem.full_cause()}});
  }
  return list;
}

Json unsafe_settings_json(const std::vector<health::UnsafeSetting>& settings) {
  Json all = Json::array();
  for (const health::UnsafeSetting& one : settings) all.push_back({{"cause", one.cause}, {"advice", one.advice}});
  return all;
}

Json certificates_json(const std::vector<health::CertificateExpiry>& certificates) {
  Json list = Json::array();
  for (const health::CertificateExpiry& one : certificates) {
    list.push_back({{"name", one.name}, {"flag", one.flag}, {"expires_seconds", one.expires}, {"needed", one.needed}});
  }
  return list;
}

}  // namespace

void hide_topics(Problems& problems, const std::function<bool(std::string_view)>& may_see) {
  problems.keep_names_if([&](std::string_view partition) {
    return may_see(metadata::topic_of_partition_name(partition).value_or(partition));
  });
}

std::vector<metadata::NodeInfo> members_of(const metadata::View& view) {
  std::vector<metadata::NodeInfo> members;
  for (const auto& [id, node] : view.nodes()) {
    if (node.member) members.push_back(node);
  }
  return members;
}

Json metadata_json(const NodeMetrics& metrics) {
  Json tables = Json::array();
  for (std::size_t i = 0; i < metadata::kTableNames.size(); ++i) {
    const metadata::TableUse& use = metrics.metadata_usage.tables[i];
    tables.push_back({{"name", metadata::kTableNames[i]}, {"entries", use.entries}, {"bytes", use.bytes}});
  }
  return {{"budget_bytes", metrics.metadata_budget},
          {"budget_node_id", metrics.metadata_budget_node.value()},
          {"used_bytes", metrics.metadata_usage.bytes()},
          {"snapshot_bytes", metrics.raft.snapshot_bytes},
          {"inactive_groups_deleted", metrics.deleted_groups},
          {"deletes_inactive_groups", metrics.deletes_groups},
          {"tables", std::move(tables)}};
}

Json links_json(const std::vector<health::LinkFacts>& links) {
  Json list = Json::array();
  for (const health::LinkFacts& link : links) {
    list.push_back({{"node_id", link.peer.value()},
                    {"state", kLinkStateNames[std::to_underlying(link.state)]},
                    {"cause", link.cause},
                    {"since_ms", link.since_ms},
                    {"round_trip_us", works(link.state) ? Json(link.round_trip_us) : Json(nullptr)},
                    {"failures", link.failures},
                    {"corrupt_frames", link.corrupt_frames},
                    {"corrupt_ms_ago", link.corrupt_frames > 0 ? Json(link.corrupt_ms_ago) : Json(nullptr)}});
  }
  return list;
}

std::string metrics_json(const NodeMetrics& metrics) {
  const raft::Metrics& raft = metrics.raft;
  Json json = {{"node_id", raft.node_id.value()},
               {"state", state_name(raft.state)},
               {"current_term", raft.current_term},
               {"commit_index", raft.commit_index},
               {"last_applied", raft.last_applied},
               {"leader_id", id_or_null(raft.leader_id)},
               {"voted_for", id_or_null(raft.voted_for)},
               {"log_length", raft.log_length},
               {"cluster_size", raft.cluster_size},
               {"peers", peers_json(raft.peers)},
               {"voters", metrics.voters},
               {"cluster_id", metrics.cluster_id.is_nil() ? Json(nullptr) : Json(metrics.cluster_id.hex())},
               {"test_copy", metrics.test_copy},
               {"metadata_version", metrics.metadata_version},
               {"metadata_level", metrics.metadata_level},
               {"known_metadata_level", metadata::kKnownLevel},
               {"last_log_term", raft.last_log_term},
               {"topics", metrics.topics},
               {"connections", metrics.connections},
               {"shards", metrics.shards},
               {"io_uring", metrics.io_uring},
               {"open_to_all", metrics.open_to_all},
               {"uptime_ms", metrics.uptime_ms},
               {"version", software_version()},
               {"lost_segments", metrics.lost_segments},
               {"partitions_unavailable", metrics.partitions_unavailable()},
               {"partitions_short_of_copies", metrics.health.under_replicated},
               {"groups_behind", metrics.health.groups_behind},
               {"disk_free_bytes", metrics.disk_free_bytes},
               {"disk_free_inodes", metrics.disk_free_inodes ? Json(*metrics.disk_free_inodes) : Json(nullptr)},
               {"disk_reserve_bytes", metrics.disk_reserve_bytes},
               {"problems", problems_json(metrics.problems)},
               {"cluster_problems", problems_json(metrics.health.problems)},
               {"scrub",
                {{"running", metrics.scrub.running},
                 {"finished_ms", metrics.scrub.finished_ms == 0 ? Json(nullptr) : Json(metrics.scrub.finished_ms)},
                 {"interval_seconds", metrics.scrub.interval_seconds},
                 {"follows_damage", metrics.scrub.follows_damage}}},
               {"clock_ms", metrics.clock_ms},
               {"oidc_error", metrics.oidc_error},
               {"nodes", nodes_json(metrics.members, metrics.segments_led)},
               {"repair",
                {{"copies_made", metrics.repair.copies_made},
                 {"copies_failed", metrics.repair.copies_failed},
                 {"copied_bytes", metrics.repair.copied_bytes},
                 {"scrubbed_segments", metrics.repair.scrubbed_segments},
                 {"scrubbed_bytes", metrics.repair.scrubbed_bytes},
                 {"damage_found", metrics.repair.damage_found},
                 {"healed", metrics.repair.healed},
                 {"without_space", metrics.repair.without_space}}},
               {"metadata", metadata_json(metrics)},
               {"memory", memory_json(metrics.memory)},
               {"tolerance", health::tolerance_json(metrics.tolerance)},
               {"disk_size_bytes", metrics.disk_size_bytes},
               {"disk_growth_bytes_per_day", metrics.disk_growth_bytes_per_day},
               {"certificates", certificates_json(metrics.certificates)},
               {"has_users", metrics.has_users},
               {"refused_tokens", metrics.refused_tokens},
               {"unsafe_settings", unsafe_settings_json(metrics.unsafe_settings)},
               {"quarantine_bytes", metrics.quarantine_bytes},
               {"unjoined_nodes", metrics.unjoined_nodes},
               {"foreign_node", metrics.foreign_node},
               {"cleaner_paused", metrics.cleaner.paused},
               {"oldest_transaction_age_ms", metrics.transactions.oldest_age_ms},
               {"detached", metrics.is_detached},
               {"links", links_json(metrics.links)},
               {"id", raft.node_id.value()},
               {"current_leader", id_or_null(raft.leader_id)},
               {"last_log_index", raft.last_log_index},
               {"membership_config", membership_json(metrics.members)},
               {"replication", replication_json(raft)}};
  if (metrics.backup) json["backup"] = backup_json(*metrics.backup);
  for (const admin::MirrorSummary& mirror : metrics.mirrors) {
    json["mirrors"].push_back(api::mirror_summary_json(mirror));
  }
  return api::json_text(json);
}

}  // namespace walrus::stats
