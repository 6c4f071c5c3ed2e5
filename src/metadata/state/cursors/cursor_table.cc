#include "metadata/state/cursors/cursor_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/queue_message.h"

namespace walrus::metadata {
namespace {

/// Moves the group up to `start`, because the records before it were trimmed.
void advance_to_start(GroupInfo& group, Offset start) {
  if (group.offset >= start) return;
  group.offset = start;
  if (group.queue == nullptr) return;
  QueueInfo queue = *group.queue;
  std::erase_if(queue.done, [start](const OffsetRange& range) { return range.end <= start; });
  if (!queue.done.empty() && queue.done.front().begin <= start) {
    group.offset = queue.done.front().end;
    queue.done.erase(queue.done.begin());
  }
  std::erase_if(queue.failures, [at = group.offset](const QueueFailure& one) { return one.offset < at; });
  group.queue = std::make_shared<const QueueInfo>(std::move(queue));
}

Groups& groups_for_writing(Draft& draft, const PartitionInfo& partition) {
  return draft.for_writing(draft.stripe_for_writing(partition.name).groups, partition.id);
}

/// Keeps the usage and the index of share queues in step. Either state may be null.
void account(Draft& draft, const PartitionInfo& partition, const std::string& name, const GroupInfo* before,
             const GroupInfo* after) {
  draft.count(Table::kCursors, before != nullptr ? cost_of(name, *before) : TableUse(),
              after != nullptr ? cost_of(name, *after) : TableUse());
  const bool is_shared = after != nullptr && after->of_share_group();
  if (is_shared == (before != nullptr && before->of_share_group())) return;
  auto& index = draft.stripe_for_writing(name).share_queues;
  std::size_t& count = groups_for_writing(draft, partition).of_share_groups;
  if (is_shared) {
    index[{name, partition.id}];
    ++count;
  } else {
    index.erase({name, partition.id});
    --count;
  }
}

/// Applies `change` to each group of the partition. `change` must not alter GroupInfo::of_share_group().
void change_cursors(Draft& draft, const PartitionInfo& partition, const auto& change) {
  if (draft.groups(partition)->empty()) return;
  groups_for_writing(draft, partition).change_each([&](const std::string& name, GroupInfo& group) {
    const TableUse before = cost_of(name, group);
    change(group);
    draft.count(Table::kCursors, before, cost_of(name, group));
  });
}

Result<GroupInfo> read_group(const Snapshot::Group& from) {
  GroupInfo group{.offset = Offset(from.offset()),
                  .generation = from.generation(),
                  .revision = from.revision(),
                  .queue = nullptr,
                  .reads = from.reads(),
                  .changed = from.changed(),
                  .mirrored = from.mirrored(),
                  .active_minutes = static_cast<std::uint8_t>(from.active_minutes())};
  if (from.has_queue()) {
    WALRUS_ASSIGN(QueueInfo queue, queue_from(from.queue(), group.offset));
    group.queue = std::make_shared<const QueueInfo>(std::move(queue));
  }
  return group;
}

Status commit_cursor(Draft& draft, const CommitCursors::Position& position) {
  const PartitionPtr partition = draft.find_partition(PartitionId(position.topic_id()));
  if (partition == nullptr) return fail(ErrorCode::kTopicNotFound);
  const SegmentInfo& last = partition->last();
  if (last.epoch != Epoch(position.epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("{} is led with epoch {} now", partition->name, last.epoch));
  }
  const Offset offset(position.offset());
  if (last.sealed() && offset > last.end) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("cursor {} is past the topic's end {}", offset, last.end));
  }
  const std::string name = position.group().empty() ? std::string(kSharedGroup) : position.group();
  const std::shared_ptr<const Groups> groups = draft.groups(*partition);
  const bool known = groups->contains(name);
  const GroupInfo before = groups->get(name);
  if (position.forget()) {
    // A group of the same name that was created after this proposal stays.
    const bool meant = known && name != kSharedGroup && position.revision() > before.revision;
    if (meant) erase_cursor(draft, *partition, name);
    return {};
  }
  if (!known && is_taken_over(draft, *partition, name)) return {};
  // The last proposal of one owner wins, in whatever order the proposals arrive. Without a revision, the highest offset
  // wins.
  const bool newer = position.revision() != 0 ? position.revision() > before.revision : offset > before.offset;
  if (!newer || position.generation() < before.generation) return {};
  // A mirror may have moved the cursor after its leader had read it.
  if (position.generation() == before.generation && offset < before.offset && !before.mirrored) return {};
  // The partition's leader checks the budget, because it could not tell a refusal here from the loss of its leadership.
  const bool budgeted = draft.has(Feature::kBudget) && position.queue().settings().of_share_group();
  if (!known && !budgeted && count_limited_groups(draft, *groups) > limits::kMaxGroups) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a topic has at most {} groups", limits::kMaxGroups));
  }
  GroupInfo after{.offset = offset,
                  .generation = position.generation(),
                  .revision = std::max(position.revision(), before.revision),
                  .queue = nullptr,
                  .reads = position.reads(),
                  .changed = budgeted ? draft.version() : 0,
                  .active_minutes = static_cast<std::uint8_t>(position.active_minutes())};
  if (position.has_queue()) {
    WALRUS_ASSIGN(QueueInfo queue, queue_from(position.queue(), offset));
    after.queue = std::make_shared<const QueueInfo>(std::move(queue));
  }
  advance_to_start(after, partition->start());  // a trim may have come first
  put_cursor(draft, *partition, name, std::move(after));
  return {};
}

}  // namespace

void put_cursor(Draft& draft, const PartitionInfo& partition, const std::string& name, GroupInfo after) {
  Groups& groups = groups_for_writing(draft, partition);
  account(draft, partition, name, groups.find(name), &after);
  groups[name] = std::move(after);
}

Status commit_cursors(Draft& draft, const CommitCursors& command) {
  // A stale position must not stop the others of the batch: each is checked separately, and the first refusal is
  // reported.
  Status result;
  for (const CommitCursors::Position& position : command.positions()) {
    Status one = commit_cursor(draft, position);
    if (!one && result) result = std::move(one);
  }
  return result;
}

std::size_t count_limited_groups(const View& view, const Groups& groups) {
  return groups.size() - (view.has(Feature::kBudget) ? groups.of_share_groups : 0);
}

void advance_shared_cursor(Draft& draft, const PartitionInfo& partition, Offset offset) {
  GroupInfo shared = draft.groups(partition)->get(kSharedGroup);
  shared.offset = std::max(shared.offset, offset);
  put_cursor(draft, partition, std::string(kSharedGroup), std::move(shared));
}

void erase_cursor(Draft& draft, const PartitionInfo& partition, const std::string& name) {
  Groups& groups = groups_for_writing(draft, partition);
  account(draft, partition, name, groups.find(name), nullptr);
  groups.erase(name);
}

bool is_taken_over(const View& view, const PartitionInfo& partition, const std::string& name) {
  if (!view.has(Feature::kOneGroupName) || view.groups(partition)->contains(name)) return false;
  const ConsumerGroupPtr group = name != kSharedGroup ? find_consumer_group(view, name) : nullptr;
  return group && group->type != GroupType::kShare && group->positions.find(partition.id) != nullptr;
}

void forget_cursors(Draft& draft, const PartitionInfo& partition) {
  const Groups groups = *draft.groups(partition);
  for (const auto& [name, group] : groups) account(draft, partition, name, &group, nullptr);
  draft.stripe_for_writing(partition.name).groups.erase(partition.id);
}

std::optional<Offset> cursor_past(const Draft& draft, const PartitionInfo& partition, Offset end) {
  Offset furthest = end;
  for (const auto& [name, group] : *draft.groups(partition)) furthest = std::max(furthest, group.offset);
  return furthest > end ? std::optional(furthest) : std::nullopt;
}

void advance_groups_to_start(Draft& draft, const PartitionInfo& partition) {
  const Offset start = partition.start();
  const std::shared_ptr<const Groups> groups = draft.groups(partition);
  if (std::ranges::none_of(*groups, [start](const auto& group) { return group.second.offset < start; })) return;
  change_cursors(draft, partition, [start](GroupInfo& group) { advance_to_start(group, start); });
}

void rewind_groups_to(Draft& draft, const PartitionInfo& partition, Offset end) {
  change_cursors(draft, partition, [end](GroupInfo& group) {
    if (group.offset > end) ++group.generation;  // as a SEEK does
    group.offset = std::min(group.offset, end);
    if (group.queue == nullptr) return;
    QueueInfo queue = *group.queue;
    std::erase_if(queue.done, [end](const OffsetRange& range) { return range.begin >= end; });
    if (!queue.done.empty()) queue.done.back().end = std::min(queue.done.back().end, end);
    std::erase_if(queue.failures, [end](const QueueFailure& one) { return one.offset >= end; });
    std::erase_if(queue.leases, [end](const QueueLease& one) { return one.first + one.count > end; });
    group.queue = std::make_shared<const QueueInfo>(std::move(queue));
  });
}

void move_groups_past_loss(Draft& draft, const PartitionInfo& partition, Offset base, Offset end) {
  rewind_groups_to(draft, partition, base);  // also forgets what work queues noted about lost records
  change_cursors(draft, partition, [base, end](GroupInfo& group) {
    if (group.offset == base) group.offset = end;
  });
}

void write_cursor(const std::string& name, const GroupInfo& from, Snapshot::Group& to) {
  to.set_name(name);
  to.set_offset(from.offset.value());
  to.set_generation(from.generation);
  to.set_revision(from.revision);
  to.set_reads(from.reads);
  to.set_changed(from.changed);
  to.set_mirrored(from.mirrored);
  to.set_active_minutes(from.active_minutes);
  if (from.queue) *to.mutable_queue() = to_message(*from.queue);
}

Status restore_cursors(Draft& draft, const PartitionInfo& partition, const Snapshot::Topic& from) {
  if (from.shared_cursor() != 0) advance_shared_cursor(draft, partition, Offset(from.shared_cursor()));
  for (const Snapshot::Group& read : from.groups()) {
    WALRUS_ASSIGN(GroupInfo group, read_group(read));
    put_cursor(draft, partition, read.name(), std::move(group));
  }
  return {};
}

std::string broken_cursors(const Draft& draft, const PartitionInfo& partition) {
  for (const auto& [name, group] : *draft.groups(partition)) {
    if (group.offset < partition.start()) {
      return fmt::format("{}'s group {} is before the start of the topic", partition.name, name);
    }
    const bool too_far = partition.last().sealed() && group.offset > partition.last().end;
    if (too_far) return fmt::format("I11: {}'s group {} is past the end", partition.name, name);
  }
  return {};
}

}  // namespace walrus::metadata
