#include "stats/overview.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <map>
#include <ranges>
#include <utility>
#include <vector>

#include "admin/nodes.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/nodes/health.h"
#include "stats/findings.h"
#include "stats/memory.h"

namespace walrus::stats {
namespace {

constexpr std::size_t kOverviewRows = 10;

Json disk_uses_json(const Report& report) {
  Json uses = Json::array();
  for (const DiskUse& use : report.disk_uses()) {
    uses.push_back({{"disk", use.disk()},
                    {"class", use.disk_class()},
                    {"read_bytes", rounded(use.read_bytes())},
                    {"written_bytes", rounded(use.written_bytes())},
                    {"operations", rounded(use.operations())},
                    {"wait_seconds", rounded(use.wait_seconds())}});
  }
  return uses;
}

Json report_json(const Report& report) {
  std::vector<float> rates(report.rates().begin(), report.rates().end());
  rates.resize(kNodeColumns);
  const health::NodeFacts facts = health::parse_facts(report.metrics()).value_or(health::NodeFacts());
  const std::int64_t expires = report.certificate_expires();
  return {{"version", report.version()},
          {"uptime_seconds", report.uptime_ms() / 1'000},
          {"disk_free_bytes", report.disk_free_bytes()},
          {"disk_size_bytes", report.disk_size_bytes()},
          {"disk_uses", disk_uses_json(report)},
          {"resident_bytes", report.resident_bytes()},
          {"memory", memory_json(facts.memory)},
          {"connections", report.connections()},
          {"certificate_expires_seconds", expires == 0 ? Json() : Json(expires)},
          {"copies_made", report.copies_made()},
          {"copies_failed", report.copies_failed()},
          {"damage_found", report.damage_found()},
          {"scrubbed_ms", report.scrubbed_ms() == 0 ? Json() : Json(report.scrubbed_ms())},
          {"links", links_json(facts.links)},
          {"rates", rates_json(rates)}};
}

/// Whether the partition accepts writes, as far as the metadata shows.
bool takes_writes(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const metadata::NodeInfo* leader = view.find_node(partition.last().leader);
  const bool disk_refuses = leader != nullptr && (leader->degradation == metadata::Degradation::kDiskFull ||
                                                  leader->degradation == metadata::Degradation::kDiskFailing);
  return !disk_refuses && metadata::is_available(view, partition) && metadata::check_follower_space(view, partition);
}

/// The topic's health according to the problems that the nodes report; empty if no problem names one of its partitions.
std::string_view reported_health(const metadata::TopicInfo& topic, const ClusterFigures& figures) {
  std::string_view health;
  for (const auto& [id, report] : figures.reports) {
    for (const ReportedProblem& problem : report.problems()) {
      const auto is_of_topic = [&topic](const std::string& name) {
        return metadata::topic_of_partition_name(name).value_or(name) == topic.name;
      };
      if (std::ranges::none_of(problem.partitions(), is_of_topic)) continue;
      const auto kind = static_cast<ProblemKind>(problem.kind());
      if (Problem{kind}.critical()) return "unavailable";
      if (kind == ProblemKind::kBadReplica) health = "under_replicated";
    }
  }
  return health;
}

/// The findings as clients of 0.3 know them.
Json with_two_severities(Json findings) {
  for (Json& finding : findings) {
    finding.erase("kind");
    if (finding["severity"] != "critical") finding["severity"] = "warning";
  }
  return findings;
}

Json busiest_topics(const metadata::View& view, const ClusterFigures& figures, const Viewer& viewer) {
  std::vector<std::pair<float, std::string_view>> busy;
  for (const auto& [name, topic] : figures.topics) {
    if (const float rate = topic.rates[kRecordsIn] + topic.rates[kRecordsOut]; rate > 0) busy.emplace_back(rate, name);
  }
  std::ranges::sort(busy, std::greater());
  Json rows = Json::array();
  for (const auto& [rate, name] : busy) {
    if (rows.size() == kOverviewRows) break;
    const metadata::TopicPtr topic = view.find_topic(name);
    if (topic && viewer.sees(name)) rows.push_back(topic_row(view, *topic, figures, viewer));
  }
  return rows;
}

}  // namespace

Json rounded(double value) { return std::isfinite(value) ? Json(std::round(value * 1e3) / 1e3) : Json(); }

Json rates_json(std::span<const float> rates) {
  Json json{{"records_in", rounded(rates[kRecordsIn])},
            {"records_out", rounded(rates[kRecordsOut])},
            {"bytes_in", rounded(rates[kBytesIn])},
            {"bytes_out", rounded(rates[kBytesOut])}};
  if (rates.size() == kTrafficColumns) return json;
  json["server_errors"] = rounded(rates[kServerErrors]);
  json["client_errors"] = rounded(rates[kClientErrors]);
  json["write_p50_ms"] = rounded(1e3 * quantile_seconds(rates.subspan(kFirstWriteBucket), 0.5));
  json["write_p99_ms"] = rounded(1e3 * quantile_seconds(rates.subspan(kFirstWriteBucket), 0.99));
  return json;
}

std::string_view health_of(const metadata::View& view, const metadata::TopicInfo& topic,
                           const ClusterFigures& figures) {
  std::string_view health = reported_health(topic, figures);
  if (health == "unavailable") return health;
  if (health.empty()) health = "healthy";
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    const metadata::PartitionPtr partition = view.find_partition(topic, index);
    const auto segments = partition->segments.local();
    if (!takes_writes(view, *partition)) return "unavailable";
    if (metadata::replicas_up(view, *partition) >= metadata::expected_replicas(view, topic) || health == "lost") {
      continue;
    }
    health = std::ranges::any_of(segments, &metadata::SegmentInfo::lost) ? "lost" : "under_replicated";
  }
  return health;
}

Json topic_row(const metadata::View& view, const metadata::TopicInfo& topic, const ClusterFigures& figures,
               const Viewer& viewer) {
  const ClusterFigures::Topic sums = viewer.figures_of(topic.name, figures);
  Json recent = Json::array();
  for (const float rate : sums.recent) recent.push_back(rounded(rate));
  return {{"name", topic.name},
          {"partitions", topic.partitions},
          {"replicas", topic.replicas_wanted},
          {"health", health_of(view, topic, figures)},
          {"bytes", sums.bytes},
          {"records", sums.records},
          {"rates", rates_json(sums.rates)},
          {"recent_records_in", std::move(recent)},
          {"groups", sums.groups},
          {"lag_records", sums.lag_records},
          {"lag_seconds", rounded(sums.lag_seconds)}};
}

Json group_row(const metadata::View& view, const GroupFigures& group) {
  Json row{{"topic", group.topic()},
           {"name", group.name()},
           {"kind", kind_name(group.kind())},
           {"lag_records", group.lag_records()},
           {"lag_seconds", rounded(group.lag_seconds())}};
  if (group.kind() == GroupFigures::QUEUE) {
    row["leased"] = group.leased();
    row["failed"] = group.failed();
    row["dead"] = group.dead();
    row["dropped"] = group.dropped();
    row["dead_waiting"] = group.dead_waiting();
  }
  if (group.kind() == GroupFigures::KAFKA || group.partitions_without_offset() > 0) {
    row["partitions_without_offset"] = group.partitions_without_offset();
  }
  if (const metadata::ConsumerGroupPtr kafka = kafka_group_of(view, group)) {
    row["type"] = name_of(kafka->type);
    row["members"] = kafka->members;
    row["inactive"] = group.inactive();
  }
  return row;
}

Json node_rows(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures) {
  std::map<NodeId, admin::NodeLoad> loads = admin::node_loads(view);
  Json rows = Json::array();
  for (const auto& [id, node] : view.nodes()) {
    if (node.state == metadata::NodeState::kRemoved) continue;
    const auto report = figures.reports.find(id);
    rows.push_back({{"id", id.value()},
                    {"state", node.state == metadata::NodeState::kUp ? "up" : "down"},
                    {"degraded", metadata::reason_of(node.degradation)},
                    {"draining", node.draining},
                    {"raft_role", own.raft.leader_id == id ? "leader"
                                  : node.voter             ? "voter"
                                                           : "observer"},
                    {"rack", node.rack},
                    {"client_address", node.client_address},
                    {"kafka_address", node.kafka_address},
                    {"peer_address", node.peer_address},
                    {"partitions_led", loads[id].leads},
                    {"replicas", loads[id].replicas},
                    {"sealed_bytes", loads[id].bytes},
                    {"drained", node.draining && loads[id].is_drained()},
                    {"drain_effects", admin::drain_effects(view, id, loads[id])},
                    {"removal_effects", admin::removal_effects(view, id, loads[id])},
                    {"report", report != figures.reports.end() ? report_json(report->second) : Json()}});
  }
  return rows;
}

Json coverage_json(const metadata::View& view, const ClusterFigures& figures) {
  const auto members = std::ranges::count_if(std::views::values(view.nodes()), [](const metadata::NodeInfo& node) {
    return node.state != metadata::NodeState::kRemoved;
  });
  return {{"reporting", figures.reports.size()}, {"nodes", members}};
}

Json overview_json(const metadata::View& view, const NodeMetrics& own, const ClusterFigures& figures,
                   const Viewer& viewer) {
  const auto may_see = [&viewer](std::string_view topic) { return viewer.sees(topic); };
  const Json verdict = health::verdict_json(judge_cluster(view, own, figures, may_see));
  Json groups = Json::array();
  for (const GroupFigures& group : figures.groups) {
    if (groups.size() == kOverviewRows || group.lag_records() == 0 || group.inactive()) break;
    if (viewer.sees(group)) groups.push_back(group_row(view, group));
  }
  Json json{{"node_id", own.raft.node_id.value()},
            {"cluster_id", view.cluster_id().hex()},
            {"health", verdict},
            {"findings", with_two_severities(verdict["findings"])},
            {"coverage", coverage_json(view, figures)},
            {"topics", view.topic_count()},
            {"partitions", view.partition_count()},
            {"repair_pending_bytes", own.health.missing_bytes},
            {"metadata", metadata_json(own)},
            {"rates", rates_json(figures.rates)},
            {"nodes", node_rows(view, own, figures)},
            {"busiest_topics", busiest_topics(view, figures, viewer)},
            {"lagging_groups", std::move(groups)}};
  if (own.backup) json["backup"] = backup_json(*own.backup);
  return json;
}

}  // namespace walrus::stats
