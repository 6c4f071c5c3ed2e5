#include "metadata/state/backup/saved_deletions.h"

#include <fmt/core.h>

#include <cstdint>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/nodes/health.h"

namespace walrus::metadata {
namespace {

bool can_wait_for_checkpoints(const View& view) {
  const BackupState& state = view.backup().state;
  return view.has(Feature::kSavedDeletions) && !state.drill() && !state.location().empty() && has_bucket(view) &&
         !any_disk_is_full(view) && !claim_is_stuck(state);
}

}  // namespace

bool retention_awaits_checkpoints(const View& view, const TopicInfo& topic) {
  return topic.options_version > topic.id.value() && topic.options_version >= view.backup().state.kept_from() &&
         can_wait_for_checkpoints(view);
}

bool is_newer_than_checkpoint(const View& view, const PartitionInfo& partition, const SegmentInfo& sealed) {
  return partition.after(sealed).opened().value() > view.backup().state.last_complete();
}

bool deletion_awaits_checkpoint(const View& view, const TopicInfo& topic) {
  if (topic.deleted_at != 0 && view.backup().state.last_complete() > topic.deleted_at) return false;
  if (!can_wait_for_checkpoints(view)) return false;
  for (std::uint32_t index = 0; topic.deleted_at == 0 && index < topic.partitions; ++index) {
    if (!is_available(view, *view.find_partition(topic, index))) return false;
  }
  return true;
}

Command completed_deletion(const View& view, PartitionId topic, Version deleted_at) {
  Command command;
  command.mutable_delete_topic()->set_topic_id(topic.value());
  if (view.has(Feature::kCancelledDeletions)) command.mutable_delete_topic()->set_waiting_since(deleted_at);
  return command;
}

std::string deletion_text(std::string_view topic) {
  return fmt::format("topic {}: deleted, with all its records", topic);
}

}  // namespace walrus::metadata
