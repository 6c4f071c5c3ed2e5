#include "metadata/state/mirrors/copied_offsets.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/group_names.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/partitions/leader_epochs.h"

namespace walrus::metadata {
namespace {

Status copy_group(Draft& draft, Version index, const MirrorInfo& mirror, const ChangeMirror::CopyOffsets::Group& from,
                  std::int64_t time_ms) {
  if (!valid_consumer_group(from.name(), draft.level())) return fail(ErrorCode::kInvalidArgument);
  const ConsumerGroupPtr before = find_consumer_group(draft, from.name());
  std::map<PartitionId, ConsumerPositions::Change> positions;
  for (const ChangeMirror::CopyOffsets::Position& one : from.positions()) {
    const PartitionId id(one.partition());
    const MirrorProgressPtr progress = mirror.partitions.get(id);
    const auto offset = progress ? copied_offset(before.get(), *progress, Offset(one.offset())) : std::nullopt;
    if (one.metadata().size() > kMaxPositionMetadataBytes) return fail(ErrorCode::kTooLarge);
    if (!offset || (one.deleted() && (!before || before->positions.find(id) == nullptr))) continue;
    positions[id] = {.position = {.partition = id,
                                  .offset = *offset,
                                  .mirrored = true,
                                  .metadata = one.metadata(),
                                  .committed_ms = time_ms},
                     .forget = one.deleted()};
  }
  if (positions.empty()) return {};
  std::vector<ConsumerPositions::Change> changes;
  changes.reserve(positions.size());
  for (auto& [id, change] : positions) changes.push_back(std::move(change));
  ConsumerGroup group = before ? *before : ConsumerGroup{.epoch = Epoch(index)};
  if (group.protocol_type.empty() && from.has_consumers()) group.protocol_type = "consumer";
  if (!before) WALRUS_TRY(check_growth(draft, cost_of(from.name(), group).bytes));
  WALRUS_TRY(admit_positions(draft, from.name(), changes, group));
  group.positions.apply(changes);
  if (std::ranges::any_of(changes, &ConsumerPositions::Change::forget)) find_topics(draft, group);
  if (group.positions.size() == 0 && group.coordinator == NodeId()) {
    delete_consumer_group(draft, from.name());
    return {};
  }
  group.changed = index;
  put_consumer_group(draft, from.name(), std::make_shared<const ConsumerGroup>(std::move(group)));
  return {};
}

Status copy_share_group(Draft& draft, Version index, const MirrorInfo& mirror,
                        const ChangeMirror::CopyOffsets::Group& from) {
  const std::string& name = from.name();
  if (name.empty() || name.size() > kMaxConsumerGroupBytes) return fail(ErrorCode::kInvalidArgument);
  for (const ChangeMirror::CopyOffsets::Position& one : from.positions()) {
    const MirrorProgressPtr progress = mirror.partitions.get(PartitionId(one.partition()));
    const auto offset = progress ? copied_share_offset(draft, name, *progress, Offset(one.offset())) : std::nullopt;
    if (!offset) continue;
    if (!find_consumer_group(draft, name)) {
      auto group = std::make_shared<const ConsumerGroup>(
          ConsumerGroup{.epoch = Epoch(index), .protocol_type = "share", .changed = index, .type = GroupType::kShare});
      WALRUS_TRY(check_growth(draft, cost_of(name, *group).bytes));
      put_consumer_group(draft, name, std::move(group));
    }
    const PartitionPtr partition = draft.find_partition(PartitionId(one.partition()));
    GroupInfo cursor = draft.groups(*partition)->get(name);
    if (!cursor.queue) WALRUS_TRY(check_budget(draft, cost_of(name, cursor).bytes));
    cursor.queue = std::make_shared<const QueueInfo>(
        QueueInfo{.settings = cursor.queue ? cursor.queue->settings : share_queue_settings()});
    cursor.offset = *offset;
    cursor.changed = index;
    cursor.mirrored = true;
    put_cursor(draft, *partition, name, std::move(cursor));
  }
  return {};
}

/// The position has a leader epoch, and the record that it follows is still in the log.
bool is_in_its_epoch(const View& view, const PartitionInfo& partition, const ConsumerPosition& position) {
  if (position.leader_epoch < 0) return false;
  const SegmentId epoch(static_cast<std::uint64_t>(position.leader_epoch));
  if (epoch >= partition.first_intact_epoch()) return true;
  const Result<Offset> end = epoch_end(view, partition, epoch);
  return end && position.offset <= *end;
}

/// The partition's cut, if the reversal has set aside the record before `offset`. Sarama commits the same leader epoch
/// for ever; the upper bound lets its groups advance.
std::optional<Offset> cut_in(const Reversal& reversal, const PartitionInfo& partition, Offset offset) {
  if (reversal.topic_id() != partition.topic->id.value() ||
      std::cmp_greater_equal(partition.index, reversal.partitions_size())) {
    return std::nullopt;
  }
  const Reversal::Partition& reversed = reversal.partitions(static_cast<int>(partition.index));
  if (offset <= Offset(reversed.cut()) || offset > Offset(reversed.former_end())) return std::nullopt;
  return Offset(reversed.cut());
}

/// Lowers each offset to its partition's end, and drops its leader epoch.
void lower_offsets(const std::map<PartitionId, Offset>& ends, bool as_copied, ConsumerPositions& positions) {
  std::vector<ConsumerPositions::Change> changes;
  for (const auto& [id, end] : ends) {
    const ConsumerPosition* const known = positions.find(id);
    if (known == nullptr) continue;
    ConsumerPosition& position = changes.emplace_back(ConsumerPositions::Change{.position = *known}).position;
    if (position.has_offset()) position.offset = std::min(position.offset, end);
    position.leader_epoch = -1;
    position.mirrored = as_copied;
  }
  positions.apply(changes);
}

}  // namespace

Status copy_offsets(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::CopyOffsets& command) {
  if (!command.for_promotion() && (command.read_after() < mirror.offsets_read_after || mirror.config.paused())) {
    return {};
  }
  if (command.for_promotion()) mirror.offsets_read_after = std::max(mirror.offsets_read_after, command.read_after());
  Status result;
  for (const ChangeMirror::CopyOffsets::Group& group : command.groups()) {
    Status one = group.is_share_group() ? copy_share_group(draft, index, mirror, group)
                                        : copy_group(draft, index, mirror, group, command.time_ms());
    if (!one && result) result = std::move(one);
  }
  return result;
}

std::optional<Offset> copied_offset(const ConsumerGroup* group, const MirrorProgress& progress, Offset at_source) {
  const PartitionId id(progress.partition());
  if (group != nullptr) {
    const ConsumerPosition* const known = group->positions.find(id);
    if (group->type == GroupType::kShare || group->is_pending(id) || (known != nullptr && !known->mirrored)) return {};
  }
  return std::min(at_source, Offset(progress.end()));
}

std::optional<Offset> copied_share_offset(const View& view, std::string_view group, const MirrorProgress& progress,
                                          Offset at_source) {
  const PartitionPtr partition = view.find_partition(PartitionId(progress.partition()));
  const ConsumerGroupPtr known = find_consumer_group(view, group);
  const GroupInfo* const cursor = view.groups(*partition)->find(group);
  if (group == kSharedGroup || (known && known->type != GroupType::kShare) ||
      (cursor != nullptr && !cursor->mirrored)) {
    return {};
  }
  return std::max(std::min(at_source, Offset(progress.end())), partition->start());
}

void mark_offsets_as_copied(Draft& draft, Version index, const TopicInfo& topic) {
  std::map<PartitionId, Offset> ends;
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const PartitionPtr partition = draft.find_partition(topic, i);
    ends[partition->id] = Offset(find_progress(draft, *partition)->end());
    const Groups cursors = *draft.groups(*partition);
    for (const auto& [name, before] : cursors) {
      if (!before.of_share_group()) continue;
      GroupInfo cursor = before;
      cursor.mirrored = true;
      put_cursor(draft, *partition, name, std::move(cursor));
    }
  }
  for (const std::string& name : groups_in_topic(draft, topic.id)) {
    auto group = std::make_shared<ConsumerGroup>(*find_consumer_group(draft, name));
    lower_offsets(ends, /*as_copied=*/true, group->positions);
    for (PendingPositions& pending : group->pending) lower_offsets(ends, /*as_copied=*/false, pending.positions);
    group->changed = index;
    put_consumer_group(draft, name, std::move(group));
  }
}

PromotionPtr find_finished_reversal(const View& view, const TopicInfo& topic) {
  if (topic.mirror.empty()) return nullptr;
  PromotionPtr last = view.mirrors().promotions.get(view.mirrors().last_promotions.get(topic.id));
  return last && last->has_reversal() ? last : nullptr;
}

bool is_from_before_reversal(const View& view, const ConsumerPosition& position) {
  const PartitionPtr partition = view.find_partition(position.partition);
  const PromotionPtr reversal = partition ? find_finished_reversal(view, *partition->topic) : nullptr;
  return reversal && position.committed_ms <= reversal->time_ms();
}

std::optional<Offset> cut_before(const View& view, const PartitionInfo& partition, const ConsumerPosition& position) {
  const PromotionPtr last = view.mirrors().promotions.get(view.mirrors().last_set_asides.get(partition.topic->id));
  if (!last || position.mirrored || is_in_its_epoch(view, partition, position)) return std::nullopt;
  if (position.leader_epoch < 0) return cut_in(last->reversal(), partition, position.offset);
  // The consumer may have been idle during several reversals. One that has cut before the end of its epoch is older.
  const SegmentId epoch(static_cast<std::uint64_t>(position.leader_epoch));
  const Offset intact_end = epoch_end(view, partition, epoch).value_or(Offset(0));
  std::optional<Offset> lowest;
  for (const auto& [version, record] : view.mirrors().promotions) {
    const std::optional<Offset> cut = cut_in(record->reversal(), partition, position.offset);
    if (cut && std::max(*cut, partition.start()) >= intact_end) lowest = std::min(*cut, lowest.value_or(*cut));
  }
  return lowest.transform([&](Offset cut) { return std::min(std::max(cut, partition.start()), position.offset); });
}

void lower_to_cut(const View& view, const PartitionInfo& partition, ConsumerPosition& position) {
  if (position.leader_epoch < 0) return;
  if (const std::optional<Offset> cut = cut_before(view, partition, position)) {
    position.offset = *cut;
    position.leader_epoch = -1;
  }
}

}  // namespace walrus::metadata
