#include "metadata/state/backup/saved_deletions.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::metadata {

std::string_view why_nothing_waits(const View& view) {
  const BackupState& state = view.backup().state;
  if (!has_bucket(view)) return "there is none";
  if (state.drill()) return "this is a drill";
  if (!view.has(Feature::kSavedDeletions)) return "the metadata level is too low";
  if (any_disk_is_full(view)) return "a disk is full";
  return claim_is_stuck(state) ? "it takes no writes" : "";
}

bool retention_awaits_checkpoints(const View& view, const TopicInfo& topic) {
  return topic.options_version > topic.id.value() && topic.options_version >= view.backup().state.kept_from() &&
         why_nothing_waits(view).empty();
}

bool is_newer_than_checkpoint(const View& view, const PartitionInfo& partition, const SegmentInfo& sealed) {
  return partition.after(sealed).opened().value() > view.backup().state.last_complete();
}

DeletionHold hold_on_deletion(const View& view, const TopicInfo& topic) {
  DeletionHold hold{.checkpoint_after = topic.deleted_at};
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    const PartitionTransactionsPtr own = view.transactions().partitions.find(view.find_partition(topic, index)->id);
    if (!own) continue;
    hold.checkpoint_after = std::max(hold.checkpoint_after, own->settled);
    for (const ListedTransaction& each : own->listed) {
      // A transaction that began later cannot have written to the topic.
      if (each.open() && view.transactions().ids.find(*each.transactional_id)->begun < topic.deleted_at) {
        hold.open_transaction = *each.transactional_id;
      }
    }
  }
  return hold;
}

bool deletion_awaits_checkpoint(const View& view, const TopicInfo& topic) {
  if (topic.deleted_at != 0) {
    const DeletionHold hold = hold_on_deletion(view, topic);
    if (!hold.open_transaction && view.backup().state.last_complete() > hold.checkpoint_after) return false;
  }
  return why_nothing_waits(view).empty();
}

bool checkpoint_has_records(const View& view, const PartitionInfo& partition, Offset before) {
  if (before <= partition.start()) return true;
  const SegmentInfo* const last = partition.segment_at(Offset(before.value() - 1));
  return last != nullptr && last->sealed() && !is_newer_than_checkpoint(view, partition, *last);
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
