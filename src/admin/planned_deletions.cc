#include "admin/planned_deletions.h"

#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::admin {
namespace {

using PlannedDeletions = std::vector<PlannedDeletion>;

void add_lowered(const metadata::TopicPtr& topic, const metadata::TopicInfo& changed, PlannedDeletions& to) {
  const metadata::TopicOptions& after = changed.options;
  const bool compacts_sooner = changed.effective.min_compaction_lag_ms < topic->effective.min_compaction_lag_ms;
  const auto lowered = [&](std::uint64_t metadata::TopicOptions::* limit) {
    return topic->options.*limit == 0 || after.*limit < topic->options.*limit ? after.*limit : 0;
  };
  const PlannedDeletion deletion{
      .topic = topic,
      .limits = {.retention_ms = lowered(&metadata::TopicOptions::retention_ms),
                 .retention_bytes = lowered(&metadata::TopicOptions::retention_bytes),
                 .retention_records = lowered(&metadata::TopicOptions::retention_records)},
      .begins_compaction = after.compacted && (!topic->options.compacted || compacts_sooner)};
  if (!deletion.limits.retains_all() || deletion.begins_compaction) to.push_back(deletion);
}

void add_trim(const metadata::PartitionInfo& partition, const metadata::TrimTopic& trim, PlannedDeletions& to) {
  Offset before(trim.before());
  if (const metadata::SegmentInfo* const kept = partition.segment_at(before); kept != nullptr && !trim.exact()) {
    before = kept->base;
  }
  to.push_back({.topic = partition.topic, .partition = partition.index, .before = before});
}

Status add_deletions(const metadata::View& view, const metadata::Command& command, PlannedDeletions& to) {
  if (const auto topic = view.find_topic(PartitionId(command.set_topic_options().topic_id()))) {
    WALRUS_ASSIGN(const metadata::TopicInfo after, metadata::after_topic_options(*topic, command.set_topic_options()));
    add_lowered(topic, after, to);
  }
  if (const auto topic = view.find_topic(PartitionId(command.delete_topic().topic_id()))) {
    to.push_back({.topic = topic, .before = Offset(UINT64_MAX)});
  }
  if (const auto partition = view.find_partition(PartitionId(command.trim_topic().topic_id()))) {
    add_trim(*partition, command.trim_topic(), to);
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

}  // namespace

Result<PlannedDeletions> deletions_by(const metadata::View& view, std::span<const metadata::Command> commands) {
  PlannedDeletions all;
  for (const metadata::Command& command : commands) WALRUS_TRY(add_deletions(view, command, all));
  return all;
}

}  // namespace walrus::admin
