#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "health/rules.h"

namespace walrus::health {
namespace {

using Member = ClusterFacts::Member;

constexpr std::size_t kFewestThatTolerateOne = 3;  // voters, or racks
constexpr std::uint64_t kMetadataFullPercent = 99;
constexpr std::int64_t kLongTransactionMinutes = 5;
constexpr std::int64_t kLevelRisesWithinMs = 2'000;

/// Without a Raft leader the metadata cannot learn that a node is no longer degraded.
void check_members(const NodeFacts& newest, const AbsentNodes& absent, Findings& findings) {
  const std::vector<Member>& members = newest.cluster.members;
  const auto serving = std::ranges::count_if(members, [](const Member& one) { return one.up && one.degraded.empty(); });
  const bool most_serve = 2 * serving > std::ssize(members);
  const bool lacks_voters = std::cmp_less(std::ranges::count_if(members, &Member::voter), kFewestThatTolerateOne);
  for (const Member& member : members) {
    if (!member.up && absent.cut_off.contains(member.id)) {
      findings.push_back(
          {kind("node_detached"), fmt::format("node {} runs, but is cut off from the Raft leader", member.id),
           "Other nodes take its partitions over where they can. It returns by itself when its links work."});
    } else if (!member.up) {
      if (absent.suspended.contains(member.id)) continue;  // its own finding names the cause
      findings.push_back({kind("node_down"), fmt::format("node {} is down", member.id),
                          "Start it again, or remove it if it will not return."});
    } else if (!member.degraded.empty() && newest.has_leader) {
      const char* const state = most_serve && !member.leads ? "leads no topics" : "is degraded";
      findings.push_back({kind("node_degraded"), fmt::format("node {} {}: {}", member.id, state, member.degraded),
                          "Where they can, other nodes lead its partitions until the cause is gone."});
    } else if (!member.voter && !member.draining && lacks_voters) {
      findings.push_back(
          {kind("not_voting"), fmt::format("node {} does not vote yet", member.id),
           "It becomes a voter when it has caught up with the metadata. Stop no other node until then."});
    }
  }
}

void check_partitions(const ClusterFacts& cluster, Findings& findings) {
  add_reported(cluster.problems, "", findings);
  if (cluster.under_replicated > 0) {
    findings.push_back(
        {kind("under_replicated"),
         fmt::format("partitions with fewer copies than they want: {}", cluster.under_replicated),
         "The cluster restores the replicas by itself, once enough nodes are up and one has the records."});
  }
  if (cluster.lost_segments > 0) {
    findings.push_back(
        {kind("segments_lost"), fmt::format("lost segments, which no node has any more: {}", cluster.lost_segments),
         "Readers stop before them. `walrus-cli topic describe <partition> --segments` shows them as lost. Move groups "
         "past them with `walrus-cli group reset`, or delete all up to their end with `walrus-cli topic trim`."});
  }
  if (const std::int64_t minutes = cluster.oldest_transaction_ms / 60'000; minutes >= kLongTransactionMinutes) {
    findings.push_back({kind("long_transaction"), fmt::format("a transaction has been open for {} minutes", minutes),
                        "Readers of its partitions wait for it. Check its producer, or abort it."});
  }
}

/// A single node gets no warning: nobody expects it to survive its own failure.
void check_tolerance(const ClusterFacts& cluster, Findings& findings) {
  if (!cluster.tolerance || cluster.tolerance->nodes > 0 || cluster.members.size() == 1) return;
  if (cluster.tolerance->voters == 0) {
    findings.push_back({kind("no_failure_tolerated"), "the next failure of a voter stops the cluster",
                        cluster.members.size() < kFewestThatTolerateOne
                            ? "Add a node: it takes three to survive a failure."
                            : "Stop no node until the others are back."});
    return;
  }
  findings.push_back(
      {kind("no_failure_tolerated"),
       counted(cluster.tolerance->partitions_at_risk, "partition") + " can stop at the next failure of a node",
       "A partition needs three working replicas to survive a failure. `walrus-cli topic list` shows them."});
  findings.back().kind.subject = "topics";
}

/// Why the failure of some rack is not tolerated; empty if it is, or if no node has a rack.
std::string rack_risk(const ClusterFacts& cluster) {
  std::map<std::string, std::size_t> racks;  // the number of voters in each
  for (const Member& member : cluster.members) racks[member.rack] += member.voter ? 1 : 0;
  if (racks.erase("") > 0 && !racks.empty()) return "Some nodes have no --rack; they count as one rack.";
  if (racks.empty()) return {};
  if (racks.size() < kFewestThatTolerateOne) {
    return fmt::format("The nodes stand in {}; it takes 3 to bear the loss of any one.", counted(racks.size(), "rack"));
  }
  // Versions before 0.4 do not say which nodes vote, so all of them count.
  const auto voters = static_cast<std::size_t>(std::ranges::count_if(cluster.members, &Member::voter));
  const std::size_t majority = std::min(voters, limits::kMaxVoters) / 2 + 1;
  for (const auto& [rack, count] : racks) {
    if (voters - count >= majority) continue;
    return fmt::format("Without rack {} the Raft voters have no majority; add a node in another rack.", rack);
  }
  if (!cluster.tolerance || cluster.tolerance->nodes == 0 || cluster.tolerance->vital_racks.empty()) return {};
  return fmt::format("Without rack {} too few voters or replicas are left.",
                     fmt::join(cluster.tolerance->vital_racks, " or "));
}

void check_metadata(const NodeFacts& node, Findings& findings) {
  const ClusterFacts& cluster = node.cluster;
  if (cluster.metadata_percent >= limits::kMetadataWarningPercent) {
    findings.push_back(
        {cluster.metadata_percent >= kMetadataFullPercent ? kind("metadata_full") : kind("metadata_nearly_full"),
         fmt::format("the metadata takes {} % of its budget, most of it for {}", cluster.metadata_percent,
                     cluster.largest_table),
         fmt::format("At 100 %, new topics, groups, producer names and transactional ids are refused. Delete what is "
                     "unused, or raise "
                     "--memory-bytes or --metadata-bytes{}.",
                     cluster.budget_node == 0
                         ? ""
                         : fmt::format(" on node {}, whose budget is the lowest", cluster.budget_node))});
  }
  if (cluster.metadata_version > 0 && cluster.level < node.known_level && node.uptime_ms > kLevelRisesWithinMs) {
    findings.push_back(
        {kind("level_held"),
         fmt::format("The metadata level is held at {} of {}, by an older node or by --max-metadata-level.",
                     cluster.level, node.known_level),
         "The features of later levels are off until you finish the upgrade."});
  }
}

void check_backup(const ClusterFacts::Backup& backup, Findings& findings) {
  constexpr const char* kSeeBucket = "`walrus-cli bucket list` shows what the bucket has.";
  // A rolling restart that adds or removes the bucket must be able to go on, unless readers need the bucket.
  const bool is_changing = backup.buckets_differ && backup.remote_bytes == 0;
  if (!backup.error.empty()) {
    const std::string also_reads =
        is_changing ? "" : " Until then they cannot serve the records that are only in the bucket.";
    findings.push_back({is_changing ? kind("buckets_differ") : kind("backup_failing"),
                        "the backup is held up: " + backup.error,
                        backup.buckets_differ ? "Restart the remaining nodes with the same setting." + also_reads
                                              : "Writes go on, and it continues by itself once the cause is gone."});
  }
  const Kind of_problems = is_changing && !backup.has_checkpoint ? kind("buckets_differ") : kind("backup_failing");
  for (const std::string& problem : backup.problems) findings.push_back({of_problems, problem, kSeeBucket});
  for (const std::string& notice : backup.notices) findings.push_back({kind("backup_notice"), notice, kSeeBucket});
}

}  // namespace

void check_cluster(const NodeFacts& node, const AbsentNodes& absent, Findings& findings) {
  const ClusterFacts& cluster = node.cluster;
  check_members(node, absent, findings);
  check_partitions(cluster, findings);
  check_tolerance(cluster, findings);
  if (std::string risk = rack_risk(cluster); !risk.empty()) {
    findings.push_back(
        {kind("rack_failure_not_tolerated"), std::move(risk),
         "Keep nodes running in at least three racks. The cluster then spreads voters and replicas by itself."});
  }
  if (cluster.tolerance && !cluster.tolerance->too_large.empty()) {
    findings.push_back(
        {kind("no_space_for_repair"),
         fmt::format("if node {} is lost, the other disks may lack the space for its replicas",
                     fmt::join(cluster.tolerance->too_large, " or ")),
         "Partitions would then stay under-replicated. Add a node, enlarge the disks, or shorten the retention."});
  }
  check_metadata(node, findings);
  check_backup(cluster.backup, findings);
  for (const std::string& problem : cluster.mirror_problems) {
    findings.push_back({kind("mirror_failing"), problem, "`walrus-cli mirror status` shows why."});
  }
}

}  // namespace walrus::health
