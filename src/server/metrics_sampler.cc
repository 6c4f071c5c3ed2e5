#include "server/metrics_sampler.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <ranges>
#include <utility>
#include <vector>

#include "metadata/state/access/access.h"
#include "metadata/state/budget.h"

namespace walrus::server {
namespace {

constexpr std::int64_t kRefusedTokensKeptMs = 600'000;

std::vector<stats::NodeMetrics::Disk> disks_of(const node::Node& node) {
  std::vector<stats::NodeMetrics::Disk> disks{{"data", node.disk_scheduler().figures()}};
  if (const io::DiskScheduler* const wal = node.wal_scheduler()) disks.push_back({"wal", wal->figures()});
  return disks;
}

/// A copy of a cluster must not lead `walrus-cli` to the nodes of its original.
std::vector<metadata::NodeInfo> members_for_clients(const metadata::View& view, const net::FormerAddresses& former) {
  std::vector<metadata::NodeInfo> members = stats::members_of(view);
  for (metadata::NodeInfo& member : members) {
    if (former.is_banned(member.peer_address)) member.client_address.clear();
  }
  return members;
}

std::vector<health::LinkFacts> link_facts(const controller::Links& links, io::TimePoint now) {
  const auto ms_since = [now](io::TimePoint time) { return (now - time) / std::chrono::milliseconds(1); };
  std::vector<health::LinkFacts> all;
  for (const auto& [peer, link] : links) {
    all.push_back({.peer = peer,
                   .state = link.state(now),
                   .cause = link.diagnosis().cause,
                   .since_ms = ms_since(link.since()),
                   .round_trip_us = link.round_trip() / std::chrono::microseconds(1),
                   .failures = link.failures(),
                   .corrupt_frames = link.corrupt_frames(),
                   .corrupt_ms_ago = link.corrupt_frames() > 0 ? ms_since(link.corrupt_at()) : 0});
  }
  return all;
}

stats::NodeMetrics::Repair repair_figures(const controller::RepairCounters& repair) {
  return {.copies_made = repair.copies_made,
          .copies_failed = repair.copies_failed,
          .copied_bytes = repair.copied_bytes,
          .scrubbed_segments = repair.scrubbed_segments,
          .scrubbed_bytes = repair.scrubbed_bytes,
          .damage_found = repair.damage_found,
          .healed = repair.healed,
          .without_space = repair.without_space};
}

std::optional<stats::BackupFigures> backup_of(const ThreadContext& context, const metadata::View& view,
                                              const metadata::PartitionHealth& health, std::int64_t now_ms) {
  std::optional<stats::BackupFigures> backup =
      stats::backup_figures(view, health, now_ms, context.config.backup_interval);
  if (!context.self.test_copy.empty() && !context.config.bucket.location.empty()) {
    backup = {.location = context.config.bucket.location,
              .timeline = view.backup().state.timeline(),
              .drill = true,
              .remote_bytes = health.remote_bytes};
  }
  if (backup) {
    const backup::BucketCounters& bucket = context.node.bucket_counters();
    backup->uploaded_bytes = bucket.uploaded_bytes;
    backup->downloaded_bytes = bucket.downloaded_bytes;
    backup->deleted_objects = bucket.deleted_objects;
    backup->failures = bucket.failures;
    backup->damaged_uploads = bucket.damaged_uploads;
    backup->cache_bytes = bucket.cache_bytes;
    if (backup->scrub && context.node.backup() != nullptr) {
      backup->scrub->running = context.node.backup()->uploads().scrubs(view);
    }
  }
  return backup;
}

/// Other clusters notice lost objects when they take a checkpoint, which a drill never does.
void note_failed_reads_of_drill(const metadata::View& view, const backup::BucketCounters& bucket, Problems& problems) {
  if (!view.backup().state.drill() || bucket.failures == 0) return;
  problems.add({ProblemKind::kUnreadable, "reads from the bucket have failed since this node of a drill was started",
                "Its log says why. `walrus-cli bucket check` shows whether the backup is damaged."});
}

/// Which failures the cluster survives then depends on links that the metadata does not name.
bool has_bad_links_among_running_nodes(const metadata::View& view) {
  return std::ranges::any_of(std::views::keys(view.nodes()),
                             [&](NodeId node) { return view.is_up(node) && metadata::has_bad_links(view, node); });
}

}  // namespace

void MetricsSampler::sample(std::move_only_function<void(stats::NodeMetrics)> done) {
  if (const io::DiskSpace space = context_.node.volume().space(); space.size_bytes >= space.free_bytes) {
    disk_growth_.note(loop_.now(), space.size_bytes - space.free_bytes);
  }
  auto on_health = [this, done = std::move(done)](const metadata::PartitionHealth& health) mutable {
    context_.node.find_problems(health.led, [this, health, done = std::move(done)](Problems problems) mutable {
      done(metrics(health, std::move(problems)));
    });
  };
  health_.get(context_.node.view(), context_.node.unreachable_nodes(), std::move(on_health));
}

stats::NodeMetrics MetricsSampler::metrics(metadata::PartitionHealth health, Problems problems) const {
  const metadata::ViewPtr view = context_.node.view();
  if (view->version() == 0 && stored_partitions_ > 0) {
    health.unavailable = stored_partitions_;
    health.problems.add({ProblemKind::kUnwritable,
                         "the node that was asked has reached no Raft leader since its start",
                         "If a majority of the voters runs, write through those nodes, and mend the links of this one. "
                         "Otherwise start nodes until it does.",
                         {.count = stored_partitions_}});
  }
  note_failed_reads_of_drill(*view, context_.node.bucket_counters(), problems);
  const node::NodeScrub& scrub = context_.node.scrub();
  raft::Metrics raft = context_.node.metadata().status();
  if (view->version() == 0) raft.leader_id.reset();  // a leader in METRICS means that requests are served
  const io::DiskSpace space = context_.node.volume().space();
  const std::optional<io::DiskSpace> wal_space = context_.node.volume().wal_space();
  const metadata::NodeInfo* self = view->find_node(context_.config.node_id);
  const cleaner::SharedState& cleaners = context_.node.cleaners();
  const controller::DeletedGroups& deleted = context_.node.controller().deleted_groups();
  std::optional<stats::BackupFigures> backup = backup_of(context_, *view, health, loop_.wall_ms());
  const auto tolerance =
      raft.leader_id && !has_bad_links_among_running_nodes(*view) ? std::optional(health_.tolerance()) : std::nullopt;
  stats::NodeMetrics metrics{
      .raft = std::move(raft),
      .cluster_id = context_.self.cluster_id,
      .test_copy = context_.self.test_copy,
      .metadata_version = view->version(),
      .metadata_level = view->level(),
      .metadata_usage = metadata::usage_of(*view),
      .metadata_budget = metadata::budget_of(*view),
      .metadata_budget_node = metadata::node_with_lowest_budget(*view),
      .deleted_groups = deleted.count,
      .deletes_groups = deleted.count > 0 && loop_.now() - deleted.last < std::chrono::days(1),
      .topics = view->topic_count(),
      .voters = static_cast<std::uint64_t>(std::ranges::count_if(
          std::views::values(view->nodes()), [](const metadata::NodeInfo& node) { return node.voter; })),
      .members = members_for_clients(*view, context_.former_addresses),
      .segments_led = view->segments_led(),
      .health = std::move(health),
      .problems = std::move(problems),
      .scrub = {.running = scrub.running(),
                .finished_ms = scrub.finished_ms(),
                .interval_seconds = std::chrono::floor<std::chrono::seconds>(scrub.interval()).count(),
                .follows_damage = scrub.follows_damage()},
      .tolerance = tolerance,
      .transactions = admin::open_transactions(*view, loop_.wall_ms()),
      .disk_size_bytes = space.size_bytes,
      .disk_growth_bytes_per_day = disk_growth_.bytes_per_day(),
      .disk_free_bytes = space.size_bytes == 0 ? 0 : space.free_bytes,
      .disk_free_inodes = space.free_inodes == UINT64_MAX ? std::nullopt : std::optional(space.free_inodes),
      .disk_reserve_bytes = context_.node.volume().reserve(),
      .clock_ms = loop_.wall_ms(),
      .connections = context_.connections->open.load(std::memory_order_relaxed),
      .shards = context_.config.shards,
      .io_uring = disk_.uses_io_uring(),
      .lost_segments = view->lost_segments(),
      .repair = repair_figures(context_.node.repair_counters()),
      .cleaner = {.paused = cleaners.paused,
                  .passes = cleaners.passes,
                  .failed_passes = cleaners.failed_passes,
                  .input_bytes = cleaners.input_bytes,
                  .output_bytes = cleaners.output_bytes,
                  .removed_records = cleaners.removed_records,
                  .microseconds = cleaners.microseconds},
      .uptime_ms = std::chrono::duration_cast<std::chrono::milliseconds>(loop_.now() - started_).count(),
      .started_ms = started_ms_,
      .disks = disks_of(context_.node),
      .wal_free_bytes = wal_space ? std::optional(wal_space->free_bytes) : std::nullopt,
      .draining = self != nullptr && self->draining,
      .is_detached = context_.node.metadata().client().contact().is_detached(),
      .links = link_facts(context_.node.links().all(), loop_.now()),
      .backup = std::move(backup),
      .mirrors = admin::summarize_mirrors(*view, loop_.wall_ms())};
  metrics.memory = context_.memory->facts(context_.config, context_.node, metrics.connections, loop_.now());
  metrics.unjoined_nodes = outside_nodes_.count_unjoined(*view);
  metrics.foreign_node = outside_nodes_.foreign_node();
  add_security(*view, metrics);
  return metrics;
}

void MetricsSampler::add_security(const metadata::View& view, stats::NodeMetrics& metrics) const {
  NodeSecurity& security = context_.security;
  const metadata::AccessPtr access = view.version() == 0 ? context_.access_at_start.stored : view.access();
  metrics.open_to_all = !context_.config.require_login && metadata::is_open_to_all(access);
  metrics.has_users = metadata::has_users(access);
  risks_.refresh(access, loop_.now());
  metrics.unsafe_settings = risks_.unsafe_settings();
  metrics.quarantine_bytes = risks_.quarantine_bytes();
  metrics.logins = security.logins().succeeded;
  metrics.failed_logins = security.logins().failed;
  if (loop_.wall_ms() < security.logins().token_refused_ms + kRefusedTokensKeptMs) {
    metrics.refused_tokens = security.logins().refused_tokens;
  }
  metrics.quota_violations = security.quota_usage().violations();
  metrics.certificate_expires = security.certificates().expires();
  metrics.certificates = security.certificates().expiries();
  if (security.provider() != nullptr) metrics.oidc_error = security.provider()->error();
}

}  // namespace walrus::server
