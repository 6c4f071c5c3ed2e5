#include <fmt/core.h>

#include <algorithm>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "health/rules.h"

namespace walrus::health {
namespace {

constexpr std::int64_t kSecondsPerDay = 86'400;
constexpr std::uint64_t kNearlyFullPercent = 90;
constexpr std::uint64_t kDiskWarningHours = 72;
constexpr std::uint64_t kFewInodes = 2'000;
constexpr std::uint64_t kManyRefusedTokens = 3;
constexpr std::int64_t kLateScrubMarginSeconds = 60;
constexpr std::uint64_t kLargeQuarantineBytes = 10'240 * limits::kMiB;
constexpr std::uint64_t kLargeQuarantineDivisor = 20;

void check_disk(const NodeFacts& node, Findings& findings) {
  constexpr const char* kAdvice = "Shorten the retention of large topics, or enlarge the disk.";
  const NodeFacts::Disk& disk = node.disk;
  if (100 * disk.free_bytes < (100 - kNearlyFullPercent) * disk.size_bytes) {
    findings.push_back({kind("disk_nearly_full"),
                        fmt::format("the disk of node {} is more than {} % full", node.id, kNearlyFullPercent),
                        kAdvice});
  }
  if (disk.growth_bytes_per_day > 0 && disk.free_bytes > disk.reserve_bytes) {
    const std::uint64_t hours = 24 * (disk.free_bytes - disk.reserve_bytes) / disk.growth_bytes_per_day + 1;
    if (hours <= kDiskWarningHours) {
      findings.push_back(
          {kind("disk_filling"),
           fmt::format("at its present growth, the disk of node {} is full within {}", node.id, counted(hours, "hour")),
           kAdvice});
    }
  }
  if (disk.quarantine_bytes > std::min(kLargeQuarantineBytes, disk.size_bytes / kLargeQuarantineDivisor)) {
    findings.push_back(
        {kind("quarantine_large"),
         fmt::format("node {} has {} MiB in quarantine/", node.id, disk.quarantine_bytes / limits::kMiB),
         "Walrus never deletes these files. `walrus-cli export <file>` reads their records. Delete those "
         "that you do not need."});
  }
  if (disk.free_inodes && *disk.free_inodes < kFewInodes) {
    findings.push_back({kind("inodes_nearly_gone"),
                        fmt::format("the disk of node {} has {} left", node.id, counted(*disk.free_inodes, "inode")),
                        "Each segment takes two. Trim topics, or give them larger segments."});
  }
}

std::string advice_for_pool(std::string_view pool) {
  if (pool == "connections") {
    return "At the limit it refuses new ones. That follows from --memory-bytes, --max-connections and the limit of "
           "open files.";
  }
  const char* const refusal = pool == "groups"
                                  ? "It refuses the new members of a client that has half of what the others leave."
                                  : "At the limit it refuses new ones.";
  return fmt::format("{} Raise --memory-bytes, or add nodes.", refusal);
}

void check_memory(const NodeFacts& node, Findings& findings) {
  const MemoryFacts& memory = node.memory;
  const std::uint64_t mebibytes = memory.limit_bytes / limits::kMiB;
  if (memory.limit_bytes < memory.min_bytes) {
    findings.push_back(
        {kind("memory_too_small"),
         fmt::format("node {} has {} MiB of memory, and needs {}", node.id, mebibytes, memory.min_bytes / limits::kMiB),
         "It may be killed under load. Give it more memory, or fewer shards."});
  }
  if (100 * memory.used_bytes > kNearlyFullPercent * memory.limit_bytes) {
    findings.push_back(
        {kind("memory_nearly_full"),
         fmt::format("node {} uses {} of its {} MiB of memory", node.id, memory.used_bytes / limits::kMiB, mebibytes),
         "Give it more, and raise --memory-bytes. Its page in the console shows what holds the memory."});
  }
  for (const MemoryFacts::Pool& pool : memory.pools) {
    const auto* const known = std::ranges::find(kMemoryPools, pool.name, &MemoryPool::name);
    if (known == kMemoryPools.end() || known->warning_percent == 0 ||
        100 * pool.used_bytes <= known->warning_percent * pool.limit_bytes) {
      continue;
    }
    findings.push_back(
        {kind("pool_nearly_full"),
         fmt::format("node {} has over {} % of the {} that it can hold", node.id, known->warning_percent, pool.name),
         advice_for_pool(pool.name)});
  }
}

void check_certificate(const NodeFacts& node, const CertificateExpiry& certificate, Findings& findings) {
  const std::int64_t seconds_left = certificate.expires - node.clock_ms / 1'000;
  if (seconds_left >= kCertificateWarningDays * kSecondsPerDay) return;
  const std::string which = certificate.name.empty() ? fmt::format("the certificate of node {}", node.id)
                                                     : fmt::format("the CA certificate '{}' in {} of node {}",
                                                                   certificate.name, certificate.flag, node.id);
  findings.push_back(
      {seconds_left < 0 && certificate.needed ? kind("certificate_expired") : kind("certificate_expiring"),
       which +
           (seconds_left < 0 ? " has expired" : " expires within " + counted(seconds_left / kSecondsPerDay + 1, "day")),
       certificate.needed ? "Replace its files; the node reads them again by itself."
                          : "Replace it, or take it out of the file if no client or node relies on it any more."});
}

void check_logins(const NodeFacts& node, Findings& findings) {
  if (!node.oidc_error.empty()) {
    findings.push_back(
        {kind("oidc_keys_failing"),
         fmt::format("node {} cannot read the keys of the identity provider: {}", node.id, node.oidc_error),
         "Check that the node can reach the provider. Passwords work, and for a day the keys that it has."});
  }
  if (node.refused_tokens >= kManyRefusedTokens) {
    findings.push_back(
        {kind("tokens_refused"),
         fmt::format("node {} has refused all of the last {} OAuth tokens", node.id, node.refused_tokens),
         "Its log gives the reason. Compare --oidc-issuer and --oidc-audience with a token."});
  }
  for (const UnsafeSetting& setting : node.unsafe_settings) {
    findings.push_back({kind("unsafe_setting"), fmt::format("node {}: {}", node.id, setting.cause), setting.advice});
  }
  if (node.open_despite_users) {
    findings.push_back(
        {kind("open_to_all"),
         fmt::format("the cluster has users, but node {} is open to clients that do not log in", node.id),
         "Close it with `walrus-cli acl remove ANONYMOUS` or --require-login. An ALLOW for the user * also admits "
         "them."});
  }
}

void check_outside_nodes(const NodeFacts& node, Findings& findings) {
  if (node.unjoined_nodes > 0) {
    findings.push_back(
        {kind("not_voting"),
         fmt::format("the cluster has just begun, and waits for {} of --join", counted(node.unjoined_nodes, "node")),
         "That takes a moment. Until then, new records have fewer replicas."});
  }
  if (!node.foreign_node.empty()) {
    findings.push_back(
        {kind("foreign_node"),
         fmt::format("node {} and the node at {} belong to different clusters, but one expects the other in its own",
                     node.id, node.foreign_node),
         "Clients may write to both. After a restore, stop the nodes of the old cluster, and start none of them "
         "again. Otherwise stop the node that has the wrong directory, or has begun a cluster after the loss of its "
         "disk. What clients wrote to either cluster is only there."});
  }
}

void check_background_work(const NodeFacts& node, Findings& findings) {
  const NodeFacts::Scrub& scrub = node.scrub;
  if (scrub.follows_damage) {
    findings.push_back(
        {kind("unchecked"),
         fmt::format("node {} found damage at its start, and has not checked all its files yet", node.id),
         "Wait until its scrub has finished before you stop another node."});
  }
  const std::int64_t seconds = (scrub.finished_ms == 0 ? node.uptime_ms : node.clock_ms - scrub.finished_ms) / 1'000;
  if (scrub.interval_seconds > 0 && seconds > 2 * scrub.interval_seconds + kLateScrubMarginSeconds) {
    findings.push_back(
        {kind("scrub_late"), fmt::format("node {} has finished no scrub for two intervals", node.id),
         "Damage may go unnoticed. Run `walrus-cli scrub --wait`, and raise --scrub-interval-s if that takes longer."});
  }
  if (node.copies_without_space > 0) {
    findings.push_back({kind("repair_paused"),
                        fmt::format("node {} does not copy {}, to leave disk space for writers", node.id,
                                    counted(node.copies_without_space, "segment")),
                        "Bring back the node that is down or draining, if there is one. Otherwise add a node, enlarge "
                        "the disk, or trim topics."});
  }
  if (node.deletes_inactive_groups) {
    findings.push_back(
        {kind("inactive_groups_deleted"),
         fmt::format("node {} has deleted inactive groups within the last day, since the metadata is short of space",
                     node.id),
         "Its log has their names and offsets. Delete what is unused, set --offsets-retention-ms, or raise "
         "--memory-bytes or --metadata-bytes."});
  }
  if (node.cleaner_paused) {
    findings.push_back({kind("compaction_paused"), fmt::format("compaction is paused on node {}", node.id),
                        "Compacted topics grow, and erased values stay. Turn --pause-cleaner off."});
  }
}

}  // namespace

void check_node(const NodeFacts& node, bool is_left_out, const AbsentNodes& absent, Findings& findings) {
  std::vector<ReportedProblem> problems = node.problems;
  const bool is_cut_off = is_left_out && absent.cut_off.contains(node.id);
  const bool is_suspended = absent.suspended.contains(node.id);
  if (is_cut_off || (is_left_out && is_suspended)) {  // other nodes lead its partitions by now
    std::erase_if(problems, [](const ReportedProblem& one) { return one.kind == "unwritable"; });
  }
  if (!is_cut_off && !is_suspended && (!node.has_leader || node.is_detached)) {
    findings.push_back({kind("no_raft_leader"), fmt::format("node {} knows no Raft leader", node.id),
                        node.has_joined
                            ? "Start nodes until a majority of the voters is up, and check that they reach each other. "
                              "If they have all just restarted, they wait for the other nodes, for --restart-wait-s."
                            : "It has a new data directory, and its log says why it has not joined a cluster. Check "
                              "that its volume is mounted. A new cluster waits for all nodes in --join."});
  }
  add_reported(problems, fmt::format("node {}: ", node.id), findings);
  check_outside_nodes(node, findings);
  check_disk(node, findings);
  check_memory(node, findings);
  for (const CertificateExpiry& certificate : node.certificates) check_certificate(node, certificate, findings);
  check_logins(node, findings);
  check_background_work(node, findings);
}

}  // namespace walrus::health
