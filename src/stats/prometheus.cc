#include "stats/prometheus.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/version.h"
#include "stats/exposition.h"
#include "stats/findings.h"
#include "stats/link_series.h"
#include "stats/memory.h"
#include "stats/process.h"

namespace walrus::stats {
namespace {

constexpr std::size_t kMaxGroupSeries = 1'000;

void add_mirror_series(Exposition& out, const std::vector<admin::MirrorSummary>& mirrors) {
  if (mirrors.empty()) return;
  const auto gauge = [&](std::string_view name, std::string_view help, auto value_of) {
    out.family(name, "gauge", help);
    for (const admin::MirrorSummary& mirror : mirrors) out.sample(label("mirror", mirror.name), value_of(mirror));
  };
  gauge("mirror_lag_records", "offsets up to the ends that the source has last told",
        [](auto& one) { return one.lag.records; });
  gauge("mirror_lag_seconds", "what the source had so long ago is here", [](auto& one) { return one.lag.seconds; });
  gauge("mirror_partitions", "partitions that it copies", [](auto& one) { return one.lag.partitions; });
  gauge("mirror_partitions_stopped", "those that wait for an operator", [](auto& one) { return one.lag.stopped; });
  gauge("mirror_problems", "partitions that retry, and topics or groups that cannot be copied",
        [](auto& one) { return one.lag.failing + one.problems; });
  gauge("mirror_skipped_records", "offsets that an operator has given up", [](auto& one) { return one.lag.skipped; });
  gauge("mirror_paused", "1 while it is paused", [](auto& one) { return one.paused ? 1 : 0; });
}

void add_disk_series(Exposition& out, const NodeMetrics& metrics) {
  const auto by_class = [&](std::string_view name, std::string_view help, auto value_of) {
    out.family(name, "counter", help);
    for (const auto& [disk, figures] : metrics.disks) {
      for (std::size_t i = 0; i < io::kDiskClasses; ++i) {
        out.sample(label("disk", disk) + "," + label("class", io::kDiskClassNames[i]), value_of(figures.usage[i]));
      }
    }
  };
  by_class("disk_read_bytes_total", "bytes asked of the disk, past the page cache",
           [](auto& use) { return use.read_bytes; });
  by_class("disk_written_bytes_total", "bytes handed to the disk", [](auto& use) { return use.written_bytes; });
  by_class("disk_operations_total", "requests to the disk, of up to 256 KiB", [](auto& use) { return use.operations; });
  by_class("disk_wait_seconds_total", "time in which a shard waited for its turn at the disk",
           [](auto& use) { return static_cast<double>(use.wait_ns) / 1e9; });
  if (metrics.disks.empty()) return;
  const io::DiskFigures& data = metrics.disks.front().figures;
  out.gauge("disk_window_bytes", "bytes of reads and background work that may be in flight", data.window_bytes);
  out.gauge("disk_peak_bytes_per_second", "the data volume's highest throughput of the last minutes",
            data.peak_bytes_per_second);
  out.gauge("disk_fast", "1 while the data volume is as fast as a local SSD", data.is_fast ? 1 : 0);
  out.gauge("wal_free_bytes", "free space on the volume of the write-ahead logs",
            metrics.wal_free_bytes.value_or(metrics.disk_free_bytes));
}

void add_backup_series(Exposition& out, const BackupFigures& backup) {
  out.gauge("backup_recovery_point_timestamp_seconds", "when the last complete checkpoint began; 0: none",
            backup.recovery_point_ms / 1'000);
  out.gauge("backup_late", "1 while the recovery point is missing or late", backup.late ? 1 : 0);
  out.gauge("backup_successors", "other clusters that continue this one's backup", backup.successors);
  out.gauge("backup_backlog_bytes", "bytes of sealed segments that the bucket lacks", backup.backlog_bytes);
  out.gauge("backup_failing", "1 while some node reports an error of the bucket", backup.error.empty() ? 0 : 1);
  out.gauge("backup_fork_timestamp_seconds", "when the cluster left its timeline to another writer; 0: it has not",
            backup.fork_ms / 1'000);
  out.gauge("backup_held", "1 while a hold keeps the cluster from deleting objects", backup.held ? 1 : 0);
  out.gauge("bucket_only_bytes", "bytes of segments that only the bucket has", backup.remote_bytes);
  out.gauge("bucket_cache_bytes", "memory for reads from the bucket", backup.cache_bytes);
  out.counter("bucket_uploaded_bytes_total", "bytes of segments that this node has uploaded", backup.uploaded_bytes);
  out.counter("bucket_downloaded_bytes_total", "bytes of segments that it has downloaded", backup.downloaded_bytes);
  out.counter("bucket_deleted_objects_total", "objects that it has deleted", backup.deleted_objects);
  out.counter("bucket_damaged_uploads_total", "uploads in which it has found an object missing or damaged",
              backup.damaged_uploads);
  out.counter("bucket_failures_total", "uploads, downloads and probes that have failed", backup.failures);
}

void add_metadata_series(Exposition& out, const NodeMetrics& metrics) {
  const auto by_table = [&](std::uint64_t metadata::TableUse::* figure) {
    for (std::size_t i = 0; i < metadata::kTableNames.size(); ++i) {
      out.sample(label("table", metadata::kTableNames[i]), metrics.metadata_usage.tables[i].*figure);
    }
  };
  out.gauge("metadata_level", "the cluster's metadata level", metrics.metadata_level);
  out.gauge("metadata_budget_bytes", "what all tables of the metadata may take", metrics.metadata_budget);
  out.family("metadata_bytes", "gauge", "what the table takes of the budget");
  by_table(&metadata::TableUse::bytes);
  out.family("metadata_entries", "gauge", "entries of the table");
  by_table(&metadata::TableUse::entries);
  out.counter("inactive_groups_deleted_total",
              "inactive groups that this node has deleted for lack of space in the metadata", metrics.deleted_groups);
  out.gauge("raft_snapshot_bytes", "size of this node's newest Raft snapshot", metrics.raft.snapshot_bytes);
}

void add_problem_series(Exposition& out, const NodeMetrics& metrics, const Viewer& viewer) {
  Problems problems = metrics.problems;
  problems.add(metrics.health.problems);
  out.family("problems", "gauge", "partitions with this kind of problem; of the other kinds, their causes");
  for (std::size_t kind = 0; kind < kProblemKindNames.size(); ++kind) {
    out.sample(label("kind", kProblemKindNames[kind]), problems.count(static_cast<ProblemKind>(kind)));
  }
  hide_topics(problems, [&viewer](std::string_view topic) { return viewer.sees(topic); });
  std::set<std::string> named;
  for (const Problem& problem : problems.list()) {
    for (const std::string& name : problem.partitions.names) {
      named.insert(label("kind", kProblemKindNames[std::to_underlying(problem.kind)]) + "," + label("partition", name));
    }
  }
  out.family("partition_problem", "gauge", "1 for the first partitions with each cause of a problem");
  for (const std::string& labels : named) out.sample(labels, 1);
}

void add_health_series(Exposition& out, const NodeMetrics& metrics) {
  const health::Verdict verdict = judge_alone(metrics);
  out.family("findings", "gauge", "what this node finds wrong with itself and with the cluster");
  std::map<std::string, std::uint64_t> counts;
  for (const health::Finding& finding : verdict.findings) {
    const std::string_view severity = health::kSeverityNames[std::to_underlying(finding.kind.severity)];
    ++counts[label("kind", finding.kind.name) + "," + label("severity", severity)];
  }
  for (const auto& [labels, count] : counts) out.sample(labels, count);
  out.gauge("node_failures_tolerated", "nodes that may fail before Raft or a partition stops",
            verdict.tolerance ? verdict.tolerance->nodes : 0);
}

void add_client_series(Exposition& out, const NodeMetrics& metrics) {
  out.counter("logins_total", "logins of clients", metrics.logins);
  out.counter("failed_logins_total", "logins with a wrong user, password or token", metrics.failed_logins);
  out.family("quota_violations_total", "counter",
             "requests that a quota has throttled, and connections that it has refused");
  for (std::size_t kind = 0; kind < metadata::kQuotaKeys.size(); ++kind) {
    out.sample(label("quota", metadata::kQuotaKeys[kind]), metrics.quota_violations[kind]);
  }
}

void add_node_series(Exposition& out, const NodeMetrics& metrics) {
  // The names without _total remain for compatibility.
  const auto counter = [&out](const std::string& name, const char* help, std::uint64_t value) {
    out.counter(name + "_total", help, value);
    out.family(name, "untyped", "the same as walrus_" + name + "_total");
    out.sample({}, value);
  };
  const raft::Metrics& raft = metrics.raft;
  const NodeMetrics::Repair& repair = metrics.repair;
  out.gauge("raft_is_leader", "1 on the Raft leader", raft.state == raft::State::kLeader ? 1 : 0);
  out.gauge("raft_term", "current Raft term", raft.current_term);
  out.gauge("raft_commit_index", "Raft index that is committed", raft.commit_index);
  out.gauge("raft_last_applied", "Raft index that is applied here", raft.last_applied);
  out.gauge("raft_cluster_size", "members of the Raft group", raft.cluster_size);
  out.gauge("raft_voters", "members of the Raft group that vote", metrics.voters);
  out.gauge("metadata_version", "version of the metadata view", metrics.metadata_version);
  add_metadata_series(out, metrics);
  out.gauge("topics", "topics in the cluster", metrics.topics);
  out.gauge("client_connections", "client connections of this node", metrics.connections);
  out.gauge("shards", "threads that serve topics", metrics.shards);
  out.gauge("lost_segments", "sealed segments of the cluster that nobody has any more", metrics.lost_segments);
  out.gauge("partitions_unavailable", "partitions that cannot be written to", metrics.partitions_unavailable());
  out.gauge("partitions_short_of_copies", "partitions with fewer copies than they want",
            metrics.health.under_replicated);
  out.gauge("groups_behind", "groups that have not come to the newest segment", metrics.health.groups_behind);
  out.gauge("disk_free_bytes", "space that is left for this node's data", metrics.disk_free_bytes);
  out.gauge("disk_reserve_bytes", "free space at which writers are refused", metrics.disk_reserve_bytes);
  if (metrics.disk_free_inodes) {
    out.gauge("disk_free_inodes", "files that can still be made there", *metrics.disk_free_inodes);
  }
  out.gauge("scrub_running", "1 while a scrub is in progress", metrics.scrub.running ? 1 : 0);
  out.gauge("scrub_finished_timestamp_seconds", "when the last scrub was finished; 0: never",
            metrics.scrub.finished_ms / 1'000);
  out.gauge("scrub_interval_seconds", "how often a scrub begins; 0: only by hand", metrics.scrub.interval_seconds);
  const auto self = std::ranges::find(metrics.members, metrics.raft.node_id, &metadata::NodeInfo::id);
  const bool is_degraded = self != metrics.members.end() && self->degradation != metadata::Degradation::kNone;
  out.gauge("in_trouble", "1 while this node leads no topics; /healthz says why", is_degraded ? 1 : 0);
  counter("repair_copies_made", "copies of segments made here", repair.copies_made);
  counter("repair_copies_failed", "copies of segments tried in vain", repair.copies_failed);
  counter("repair_copied_bytes", "bytes fetched for copies", repair.copied_bytes);
  counter("scrubbed_segments", "segments read and checked", repair.scrubbed_segments);
  counter("scrubbed_bytes", "bytes read and checked", repair.scrubbed_bytes);
  counter("damage_found", "damaged files that were found", repair.damage_found);
  counter("damage_healed", "damaged copies replaced by a good one here", repair.healed);
  if (metrics.backup) add_backup_series(out, *metrics.backup);
  const NodeMetrics::Cleaner& cleaner = metrics.cleaner;
  out.gauge("cleaner_paused", "1 while this node cleans no compacted topic", cleaner.paused ? 1 : 0);
  out.counter("cleaner_passes_total", "passes of compaction completed here", cleaner.passes);
  out.counter("cleaner_failed_passes_total", "passes of compaction that failed here", cleaner.failed_passes);
  out.counter("cleaner_input_bytes_total", "bytes of the segments that they replaced", cleaner.input_bytes);
  out.counter("cleaner_output_bytes_total", "bytes of the segments that they wrote", cleaner.output_bytes);
  out.counter("cleaner_removed_records_total", "records that they removed", cleaner.removed_records);
  out.counter("cleaner_seconds_total", "time that they took", static_cast<double>(cleaner.microseconds) / 1e6);
  out.gauge("open_to_all", "1 while clients may use the cluster without a login", metrics.open_to_all ? 1 : 0);
  add_client_series(out, metrics);
  out.gauge("oidc_keys_failing", "1 while the identity provider's keys cannot be read",
            std::uint64_t{metrics.oidc_error.empty() ? 0U : 1U});
  if (metrics.certificate_expires != 0) {
    out.gauge("certificate_expires_timestamp_seconds", "the earliest expiry in the node's certificate chain",
              static_cast<std::uint64_t>(metrics.certificate_expires));
  }
  out.gauge("clock_timestamp_seconds", "the time by this node's clock", metrics.clock_ms / 1'000);
  out.gauge("uptime_seconds", "seconds since the start", static_cast<std::uint64_t>(metrics.uptime_ms / 1000));
  out.gauge("disk_size_bytes", "size of the volume of this node's data", metrics.disk_size_bytes);
  out.gauge("raft_has_leader", "1 while this node knows a Raft leader", raft.leader_id ? 1 : 0);
  out.counter("raft_leader_changes_total", "Raft leaders that this node has learned of", metrics.raft.leader_changes);
  out.gauge("repair_pending_bytes", "bytes that the cluster has to copy to restore all replicas",
            metrics.health.missing_bytes);
  out.gauge("draining", "1 while this node is being drained", metrics.draining ? 1 : 0);
  out.family("build_info", "gauge", "1, with the version of walrusd");
  out.sample(label("version", software_version()) + "," + label("node", std::to_string(raft.node_id.value())), 1);
  add_link_series(out, metrics);
}

void add_process_series(Exposition& out, const NodeMetrics& metrics) {
  const ProcessFigures process = process_figures();
  out.counter("process_cpu_seconds_total", "processor time used", process.cpu_seconds);
  out.gauge("process_resident_memory_bytes", "resident memory", process.resident_bytes);
  out.gauge("process_virtual_memory_bytes", "virtual memory", process.virtual_bytes);
  out.gauge("process_open_fds", "open files and sockets", count_open_files());
  out.gauge("process_max_fds", "limit of open files and sockets", process.max_files);
  out.gauge("process_start_time_seconds", "when the process started, in Unix time", metrics.started_ms / 1000);
}

void add_request_series(Exposition& out, const Counters& totals) {
  const auto protocol = [](std::size_t i) { return label("protocol", kFrontEndNames[i]); };
  out.family("request_duration_seconds", "histogram",
             "time from a request to its response, unless it waits for records");
  for (std::size_t i = 0; i < kFrontEndNames.size(); ++i) {
    for (std::size_t kind = 0; kind < kRequestClassNames.size(); ++kind) {
      out.samples(protocol(i) + "," + label("op", kRequestClassNames[kind]), totals.requests[i][kind]);
    }
  }
  out.family("request_errors_total", "counter", "responses with an error");
  for (const auto& [kind, count] : totals.errors) {
    out.sample(fmt::format("{},{},{}", protocol(std::to_underlying(kind.protocol)),
                           label("code", error_label(kind.name)), label("fault", kind.of_server ? "server" : "client")),
               count);
  }
  out.family("records_total", "counter", "records that this node's clients have written (in) and read (out)");
  for (std::size_t i = 0; i < kFrontEndNames.size(); ++i) out.by_direction(protocol(i), totals.by_protocol[i].records);
  out.family("record_bytes_total", "counter", "bytes of these records");
  for (std::size_t i = 0; i < kFrontEndNames.size(); ++i) out.by_direction(protocol(i), totals.by_protocol[i].bytes);
  out.histogram("wal_sync_duration_seconds", "duration of a write to the write-ahead log", totals.wal_syncs);
  out.histogram("replication_duration_seconds", "time until a quorum has a batch that this node leads",
                totals.replications);
  out.histogram("loop_delay_duration_seconds", "how late the timers of the shards fire", totals.loop_delays);
  out.counter("segments_sealed_total", "segments that have ended while this node led them", totals.segments_sealed);
}

void add_topic_series(Exposition& out, const Collector& collector, const Viewer& viewer) {
  const TopicTraffic& traffic = collector.traffic();
  const auto by_topic = [&](auto Traffic::* figure) {
    auto unnamed = traffic.unlisted().*figure;
    for (const auto& [name, topic] : traffic.topics()) {
      if (!topic.total) continue;
      const auto& values = *topic.total.*figure;
      if (viewer.sees(name)) {
        out.by_direction(label("topic", name), values);
      } else {
        std::ranges::transform(unnamed, values, unnamed.begin(), std::plus());
      }
    }
    out.by_direction(label("topic", ""), unnamed);
  };
  out.family("topic_records_total", "counter", "records that this node's clients have written (in) and read (out)");
  by_topic(&Traffic::records);
  out.family("topic_bytes_total", "counter", "bytes of these records");
  by_topic(&Traffic::bytes);
  out.family("topic_size_bytes", "gauge", "size of one replica of the partitions that this node leads");
  std::uint64_t rest = 0;
  for (std::size_t rank = 0; const TopicFigures& topic : collector.led().topics) {
    if (rank++ < collector.max_listed_topics() && viewer.sees(topic.name())) {
      out.sample(label("topic", topic.name()), topic.bytes());
    } else {
      rest += topic.bytes();
    }
  }
  out.sample(label("topic", ""), rest);
  out.gauge("partitions_led", "partitions that this node leads", collector.led().partitions);
}

/// Each group gets one row for all the topics that `viewer` may not see, and one more for those in which it is
/// inactive. They are stored in `sums`.
void hide_topics(const Viewer& viewer, std::vector<const GroupFigures*>& groups,
                 std::map<std::string, GroupFigures>& sums) {
  std::vector<const GroupFigures*> shown;
  for (const GroupFigures* group : groups) {
    if (!group->topic().empty() && viewer.sees(group->topic())) {
      shown.push_back(group);
      continue;
    }
    const auto [sum, is_new] =
        sums.try_emplace(group_key(group->inactive() ? "inactive" : "", group->name(), group->kind()), *group);
    sum->second.clear_topic();
    if (is_new) {
      shown.push_back(&sum->second);
    } else {
      add_share(sum->second, *group);
    }
  }
  groups = std::move(shown);
}

void add_group_series(Exposition& out, const Collector& collector, const metadata::View& view, const Viewer& viewer) {
  std::vector<const GroupFigures*> groups;
  std::vector<const GroupFigures*> queues;
  for (const GroupFigures& group : collector.led().groups) {
    if (group.partitions() > 0) groups.push_back(&group);
    if (group.kind() == GroupFigures::QUEUE && !group.inactive()) queues.push_back(&group);
  }
  groups.resize(std::min(groups.size(), kMaxGroupSeries));
  const auto listed_end = queues.begin() + static_cast<std::ptrdiff_t>(std::min(queues.size(), kMaxQueueSeries));
  std::partial_sort(queues.begin(), listed_end, queues.end(),
                    [](const auto* one, const auto* other) { return fails_more(*one, *other); });
  queues.erase(listed_end, queues.end());
  out.family("stats_omitted", "gauge", "topics, groups and work queues that have no series of their own");
  out.sample(label("kind", "topic"), collector.traffic().unlisted_topics());
  out.sample(label("kind", "group"), collector.led().groups_with_partitions - groups.size());
  out.sample(label("kind", "queue"), collector.led().queues - queues.size());
  std::map<std::string, GroupFigures> group_sums;
  std::map<std::string, GroupFigures> queue_sums;
  hide_topics(viewer, groups, group_sums);
  hide_topics(viewer, queues, queue_sums);

  const auto names = [](const GroupFigures* group) {
    return label("topic", group->topic()) + "," + label("group", group->name());
  };
  const auto with_kind = [&](const GroupFigures* group) {
    const metadata::ConsumerGroupPtr kafka = kafka_group_of(view, *group);
    const bool has_type = kafka && kafka->type != metadata::GroupType::kClassic;
    return names(group) + "," + label("kind", kind_name(group->kind())) +
           (has_type ? "," + label("type", name_of(kafka->type)) : "");
  };
  // Inactive groups have a series of their own, so that no alert on lag fires for them.
  out.family("inactive_group_lag_records", "gauge", "unread records of a group that has been unused for a week");
  for (const GroupFigures* group : groups) {
    if (group->inactive()) out.sample(with_kind(group), group->lag_records());
  }
  std::erase_if(groups, [](const GroupFigures* group) { return group->inactive(); });
  out.family("group_lag_records", "gauge", "unread records in the partitions that this node leads");
  for (const GroupFigures* group : groups) out.sample(with_kind(group), group->lag_records());
  out.family("group_lag_seconds", "gauge", "age of the oldest of these records");
  for (const GroupFigures* group : groups) out.sample(with_kind(group), group->lag_seconds());
  out.family("group_partitions_without_offset", "gauge",
             "partitions that count as unread since it has never committed");
  for (const GroupFigures* group : groups) {
    if (group->partitions_without_offset() > 0) out.sample(with_kind(group), group->partitions_without_offset());
  }
  out.family("shared_cursor_relied_on", "gauge", "1 if GET's cursor has moved in five different minutes");
  for (const GroupFigures* group : groups) {
    if (group->name() == metadata::kSharedGroup) out.sample(names(group), group->is_relied_on() ? 1 : 0);
  }
  out.family("queue_leased", "gauge", "records that workers have now");
  for (const GroupFigures* queue : queues) out.sample(names(queue), queue->leased());
  out.family("queue_failed", "gauge", "records that have failed and wait for another attempt");
  for (const GroupFigures* queue : queues) out.sample(names(queue), queue->failed());
  out.family("queue_dead_total", "counter", "records that were given up after their last attempt");
  for (const GroupFigures* queue : queues) out.sample(names(queue), queue->dead());
  out.family("queue_dropped_total", "counter", "records that were given up without a dead-letter topic");
  for (const GroupFigures* queue : queues) out.sample(names(queue), queue->dropped());
  out.family("queue_dead_waiting", "gauge", "records that were given up and are not in the dead-letter topic yet");
  for (const GroupFigures* queue : queues) out.sample(names(queue), queue->dead_waiting());
}

}  // namespace

std::string prometheus_text(const Collector& collector, const metadata::View& view, const Viewer& viewer) {
  Exposition out;
  add_node_series(out, collector.node());
  add_disk_series(out, collector.node());
  add_problem_series(out, collector.node(), viewer);
  add_health_series(out, collector.node());
  const admin::OpenTransactions& open = collector.node().transactions;
  out.gauge("transactions_open", "open transactions of the cluster", open.count);
  out.gauge("oldest_transaction_age_seconds", "for how long the oldest of them has been open",
            static_cast<double>(open.oldest_age_ms) / 1e3);
  add_mirror_series(out, collector.node().mirrors);
  add_process_series(out, collector.node());
  add_memory_series(out, collector.node().memory);
  add_request_series(out, collector.totals());
  add_topic_series(out, collector, viewer);
  add_group_series(out, collector, view, viewer);
  return out.take();
}

}  // namespace walrus::stats
