#include "admin/planned_deletions.h"

#include <fmt/core.h>

#include <algorithm>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/nodes/health.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::admin {
namespace {

using PlannedDeletions = std::vector<PlannedDeletion>;

/// Retention deletes only sealed segments, so it may have left records in an open one that are beyond its limits.
bool seals_sooner(const metadata::TopicInfo& topic, const metadata::TopicInfo& changed) {
  const metadata::EffectiveConfigs& before = topic.effective;
  const metadata::EffectiveConfigs& after = changed.effective;
  // 0 is the default of a node, which may be any number.
  const bool has_fewer_records = changed.segment_entries != topic.segment_entries &&
                                 (topic.segment_entries == 0 || changed.segment_entries < topic.segment_entries);
  return has_fewer_records || after.segment_bytes < before.segment_bytes || after.segment_age < before.segment_age ||
         after.segment_jitter > before.segment_jitter ||
         (changed.options.compacted && after.max_compaction_lag_ms < before.max_compaction_lag_ms);
}

void add_lowered(const metadata::TopicPtr& topic, const metadata::TopicInfo& changed, PlannedDeletions& to) {
  const metadata::TopicOptions& after = changed.options;
  const bool compacts_sooner = changed.effective.min_compaction_lag_ms < topic->effective.min_compaction_lag_ms;
  const auto lowered = [&](std::uint64_t metadata::TopicOptions::* limit) {
    const bool is_lower = topic->options.*limit == 0 || after.*limit < topic->options.*limit;
    return is_lower || seals_sooner(*topic, changed) ? after.*limit : 0;
  };
  const PlannedDeletion deletion{
      .topic = topic,
      .limits = {.retention_ms = lowered(&metadata::TopicOptions::retention_ms),
                 .retention_bytes = lowered(&metadata::TopicOptions::retention_bytes),
                 .retention_records = lowered(&metadata::TopicOptions::retention_records)},
      .begins_compaction = after.compacted && (!topic->options.compacted || compacts_sooner)};
  if (!deletion.limits.retains_all() || deletion.begins_compaction) to.push_back(deletion);
}

void add_trim(const metadata::View& view, const metadata::PartitionInfo& partition, const metadata::TrimTopic& trim,
              bool follows_checkpoint, PlannedDeletions& to) {
  Offset before(trim.before());
  if (const metadata::SegmentInfo* const kept = partition.segment_at(before); kept != nullptr && !trim.exact()) {
    before = kept->base;
  }
  to.push_back({.topic = partition.topic,
                .partition = partition.index,
                .before = before,
                .skips_backup = !follows_checkpoint && !metadata::checkpoint_has_records(view, partition, before)});
}

Status add_deletions(const metadata::View& view, const metadata::Command& command, bool follows_checkpoint,
                     PlannedDeletions& to) {
  if (const auto topic = view.find_topic(PartitionId(command.set_topic_options().topic_id()))) {
    WALRUS_ASSIGN(const metadata::TopicInfo after, metadata::after_topic_options(*topic, command.set_topic_options()));
    if (!metadata::has_unconfirmed_configs(view, *topic)) {
      add_lowered(topic, after, to);
    } else if (!after.options.retains_all() || after.options.compacted) {
      to.push_back({.topic = topic, .limits = after.options, .begins_compaction = after.options.compacted});
    }
  }
  if (const auto topic = view.find_topic(PartitionId(command.delete_topic().topic_id()))) {
    to.push_back(
        {.topic = topic, .before = Offset(UINT64_MAX), .skips_backup = !command.delete_topic().after_checkpoint()});
  }
  if (const auto partition = view.find_partition(PartitionId(command.trim_topic().topic_id()))) {
    add_trim(view, *partition, command.trim_topic(), follows_checkpoint, to);
  }
  if (!command.has_set_cluster_defaults()) return {};
  for (const auto& [name, partition] : view.partitions()) {
    if (partition->index != 0) continue;
    WALRUS_ASSIGN(const metadata::TopicInfo after,
                  metadata::after_cluster_defaults(*partition->topic, command.set_cluster_defaults()));
    add_lowered(partition->topic, after, to);
  }
  return {};
}

bool awaits_unavailable_partition(const metadata::View& view, const PlannedDeletion& deletion) {
  if (deletion.partition || deletion.before == Offset()) return false;  // the topic stays
  for (std::uint32_t index = 0; index < deletion.topic->partitions; ++index) {
    const metadata::PartitionPtr partition = view.find_partition(*deletion.topic, index);
    if (partition && !metadata::is_available(view, *partition)) return true;
  }
  return false;
}

}  // namespace

Result<PlannedDeletions> deletions_by(const metadata::View& view, std::span<const metadata::Command> commands) {
  PlannedDeletions all;
  bool follows_checkpoint = false;
  for (const metadata::Command& command : commands) {
    WALRUS_TRY(add_deletions(view, command, follows_checkpoint, all));
    follows_checkpoint = follows_checkpoint || command.change_backup().request_checkpoint();
  }
  return all;
}

TopicRole role_of(const metadata::View& view, const metadata::TopicInfo& topic) {
  if (!topic.mirror.empty()) return TopicRole::kMirrored;
  for (const auto& [name, partition] : view.partitions()) {
    for (const auto& [group, stored] : *view.groups(*partition)) {
      if (!stored.queue) continue;
      const auto settings = metadata::effective_settings(view, partition->topic->name, group, stored.queue->settings);
      const metadata::PartitionPtr dead = view.find_partition(settings.dead_topic);
      if (dead && dead->topic->id == topic.id) return TopicRole::kDeadLetters;
    }
  }
  return TopicRole::kNone;
}

std::string backup_warning(const metadata::View& view, std::span<const PlannedDeletion> deletions) {
  if (deletions.empty() || !metadata::has_bucket(view)) return {};
  const std::string_view cause = metadata::why_nothing_waits(view);
  if (!cause.empty() || std::ranges::any_of(deletions, &PlannedDeletion::skips_backup)) {
    return fmt::format(
        "This does not wait for the bucket{}{}. For records that were written after the last checkpoint, it cannot be "
        "undone. walrus-cli bucket checkpoint takes one.",
        cause.empty() ? "" : ", since ", cause);
  }
  if (std::ranges::any_of(deletions, [&](const auto& one) { return awaits_unavailable_partition(view, one); })) {
    return "A partition is unavailable, and the deletion waits until the bucket has its records, too. If you then give "
           "them up with --no-backup, that cannot be undone.";
  }
  return {};
}

}  // namespace walrus::admin
