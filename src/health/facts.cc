#include "health/facts.h"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <utility>

namespace walrus::health {
namespace {

/// Numbers are capped here, so that the rules' arithmetic cannot overflow.
constexpr std::uint64_t kMaxNumber = std::uint64_t{1} << 53;

/// A value of the JSON. If it is missing or has another type, it reads as zero, false or empty.
class Field {
 public:
  explicit Field(const nlohmann::ordered_json* json) : json_(json) {}

  Field operator[](const char* name) const {
    return Field(exists() && json_->contains(name) ? &json_->at(name) : nullptr);
  }
  bool exists() const { return json_ != nullptr && !json_->is_null(); }
  bool flag(bool missing = false) const { return exists() && json_->is_boolean() ? json_->get<bool>() : missing; }
  std::uint64_t count() const {
    return exists() && json_->is_number_unsigned() ? std::min(json_->get<std::uint64_t>(), kMaxNumber) : 0;
  }
  NodeId node() const { return NodeId(count() == 0 ? 0 : json_->get<std::uint64_t>()); }
  std::int64_t time() const { return static_cast<std::int64_t>(count()); }
  std::string text() const { return exists() && json_->is_string() ? json_->get<std::string>() : ""; }
  std::vector<Field> list() const {
    std::vector<Field> all;
    if (!exists() || !json_->is_array()) return all;
    for (const auto& element : *json_) all.emplace_back(&element);
    return all;
  }
  std::vector<std::string> texts() const {
    std::vector<std::string> all;
    for (const Field element : list()) all.push_back(element.text());
    return all;
  }

 private:
  const nlohmann::ordered_json* json_;
};

std::vector<ReportedProblem> read_problems(Field list) {
  std::vector<ReportedProblem> all;
  for (const Field one : list.list()) {
    ReportedProblem reported{.kind = one["kind"].text(),
                             .problem = {.cause = one["cause"].text(), .advice = one["advice"].text()}};
    const auto* const known = std::ranges::find(kProblemKindNames, reported.kind);
    if (!one["cause"].exists()) {  // versions before 0.4 report only the whole text
      reported.problem.cause = one["text"].text();
    } else if (known != kProblemKindNames.end()) {
      reported.problem.kind = static_cast<ProblemKind>(known - kProblemKindNames.begin());
      reported.problem.partitions = {one["partition_count"].count(), one["partitions"].texts()};
    }
    all.push_back(std::move(reported));
  }
  return all;
}

std::vector<ReportedProblem> read_cluster_problems(Field metrics) {
  const std::uint64_t unavailable = metrics["partitions_unavailable"].count();
  if (metrics["cluster_problems"].exists() || unavailable == 0) return read_problems(metrics["cluster_problems"]);
  // The oldest versions report only a count.
  return {{.kind = "unwritable",
           .problem = {.cause = "partitions that cannot be written to: " + std::to_string(unavailable),
                       .advice = "Start the missing nodes, or mend their links."}}};
}

std::optional<Tolerance> read_tolerance(Field tolerance) {
  if (!tolerance.exists()) return std::nullopt;
  Tolerance read{.nodes = tolerance["nodes"].count(),
                 .voters = tolerance["voters"].count(),
                 .partitions_at_risk = tolerance["partitions_at_risk"].count(),
                 .racks = tolerance["racks"].texts(),
                 .vital_racks = tolerance["vital_racks"].texts()};
  for (const Field node : tolerance["too_large"].list()) read.too_large.push_back(node.node().value());
  return read;
}

std::vector<LinkFacts> read_links(Field list) {
  std::vector<LinkFacts> links;
  for (const Field one : list.list()) {
    const auto* const state = std::ranges::find(kLinkStateNames, one["state"].text());
    if (state == kLinkStateNames.end()) continue;  // of a later version
    links.push_back({.peer = one["node_id"].node(),
                     .state = static_cast<LinkState>(state - kLinkStateNames.begin()),
                     .cause = one["cause"].text(),
                     .since_ms = one["since_ms"].time(),
                     .round_trip_us = one["round_trip_us"].time(),
                     .failures = one["failures"].count(),
                     .corrupt_frames = one["corrupt_frames"].count(),
                     .corrupt_ms_ago = one["corrupt_ms_ago"].time()});
  }
  return links;
}

std::string largest_table(const std::vector<Field>& tables) {
  const auto largest = std::ranges::max_element(tables, {}, [](Field table) { return table["bytes"].count(); });
  return largest == tables.end() ? "" : (*largest)["name"].text();
}

ClusterFacts read_cluster(Field metrics) {
  const Field metadata = metrics["metadata"];
  const Field backup = metrics["backup"];
  ClusterFacts cluster{.metadata_version = metrics["metadata_version"].count(),
                       .level = metrics["metadata_level"].count(),
                       .problems = read_cluster_problems(metrics),
                       .under_replicated = metrics["partitions_short_of_copies"].count(),
                       .lost_segments = metrics["lost_segments"].count(),
                       .metadata_percent = 100 * metadata["used_bytes"].count() /
                                           std::max<std::uint64_t>(metadata["budget_bytes"].count(), 1),
                       .largest_table = largest_table(metadata["tables"].list()),
                       .budget_node = metadata["budget_node_id"].count(),
                       .oldest_transaction_ms = metrics["oldest_transaction_age_ms"].time(),
                       .backup = {.error = backup["error"].text(),
                                  .buckets_differ = backup["buckets_differ"].flag(),
                                  .has_checkpoint = backup["recovery_point_ms"].exists(),
                                  .remote_bytes = backup["remote_bytes"].count(),
                                  .problems = backup["problems"].texts(),
                                  .notices = backup["notices"].texts()},
                       .tolerance = read_tolerance(metrics["tolerance"])};
  for (const Field node : metrics["nodes"].list()) {
    cluster.members.push_back({.id = node["node_id"].node(),
                               .up = node["up"].flag(true),
                               .voter = node["voter"].flag(true),
                               .draining = node["draining"].flag(),
                               .degraded = node["trouble"].text(),
                               .rack = node["rack"].text(),
                               .leads = node["segments_led"].count() > 0});
  }
  for (const Field mirror : metrics["mirrors"].list()) {
    if (!mirror["problem"].text().empty()) cluster.mirror_problems.push_back(mirror["problem"].text());
  }
  return cluster;
}

MemoryFacts read_memory(Field field) {
  MemoryFacts memory{.limit_bytes = field["limit_bytes"].count(),
                     .min_bytes = field["min_bytes"].count(),
                     .used_bytes = field["used_bytes"].count(),
                     .heap_bytes = field["heap_bytes"].count(),
                     .unaccounted_bytes = field["unaccounted_bytes"].count()};
  for (const Field pool : field["pools"].list()) {
    memory.pools.push_back({pool["name"].text(), pool["used_bytes"].count(), pool["limit_bytes"].count()});
  }
  return memory;
}

}  // namespace

std::optional<NodeFacts> parse_facts(std::string_view text) {
  const auto json = nlohmann::ordered_json::parse(text, nullptr, false);
  if (!json.is_object()) return std::nullopt;
  const Field metrics(&json);
  const Field scrub = metrics["scrub"];
  NodeFacts node{.id = metrics["node_id"].node(),
                 .version = metrics["version"].text(),
                 .known_level = metrics["known_metadata_level"].count(),
                 .cluster_id = metrics["cluster_id"].text(),
                 .test_copy = metrics["test_copy"].text(),
                 .has_joined = metrics["cluster_id"].exists(),
                 .has_leader = metrics["leader_id"].exists(),
                 .is_detached = metrics["detached"].flag(),
                 .unjoined_nodes = metrics["unjoined_nodes"].count(),
                 .foreign_node = metrics["foreign_node"].text(),
                 .links = read_links(metrics["links"]),
                 .clock_ms = metrics["clock_ms"].time(),
                 .uptime_ms = metrics["uptime_ms"].time(),
                 .problems = read_problems(metrics["problems"]),
                 .disk = {.size_bytes = metrics["disk_size_bytes"].count(),
                          .free_bytes = metrics["disk_free_bytes"].count(),
                          .reserve_bytes = metrics["disk_reserve_bytes"].count(),
                          .growth_bytes_per_day = metrics["disk_growth_bytes_per_day"].count(),
                          .quarantine_bytes = metrics["quarantine_bytes"].count()},
                 .scrub = {.finished_ms = scrub["finished_ms"].time(),
                           .interval_seconds = scrub["interval_seconds"].time(),
                           .follows_damage = scrub["follows_damage"].flag()},
                 .copies_without_space = metrics["repair"]["without_space"].count(),
                 .cleaner_paused = metrics["cleaner_paused"].flag(),
                 .deletes_inactive_groups = metrics["metadata"]["deletes_inactive_groups"].flag(),
                 .oidc_error = metrics["oidc_error"].text(),
                 .refused_tokens = metrics["refused_tokens"].count(),
                 .open_despite_users = metrics["open_to_all"].flag() && metrics["has_users"].flag(),
                 .memory = read_memory(metrics["memory"]),
                 .cluster = read_cluster(metrics)};
  if (metrics["disk_free_inodes"].exists()) node.disk.free_inodes = metrics["disk_free_inodes"].count();
  for (const Field one : metrics["unsafe_settings"].list()) {
    node.unsafe_settings.push_back({.cause = one["cause"].text(), .advice = one["advice"].text()});
  }
  for (const Field one : metrics["certificates"].list()) {
    node.certificates.push_back({.name = one["name"].text(),
                                 .flag = one["flag"].text(),
                                 .expires = one["expires_seconds"].time(),
                                 .needed = one["needed"].flag()});
  }
  return node;
}

}  // namespace walrus::health
