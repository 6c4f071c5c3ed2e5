#include "cursors/kafka_groups.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <utility>

#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/inherited_cursors.h"

namespace walrus::cursors {

void add_kafka_groups(const metadata::View& view, PartitionId partition, Offset end, GroupList& rows,
                      metadata::Inactivity inactivity) {
  const metadata::PartitionPtr found = view.find_partition(partition);
  if (!found) return;
  for (const std::string& name : metadata::groups_in_topic(view, found->topic->id)) {
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
    const metadata::ConsumerPosition* position = group->positions.find(partition);
    const bool has_offset = position != nullptr && position->has_offset();
    if (!has_offset && !group->reads_all_partitions_of(found->topic->id)) continue;
    const metadata::GroupInfo* const cursor = has_offset ? nullptr : metadata::inherited_cursor(view, *found, name);
    Offset offset = has_offset ? position->offset : found->start();
    if (cursor != nullptr) {
      offset = std::max(offset, cursor->offset);
      std::erase_if(rows, [&](const GroupRow& row) { return row.name == name; });
    }
    rows.push_back({.name = name,
                    .offset = std::max(offset, found->start()),  // deleted records are no lag
                    .committed = offset,
                    .end = end,
                    .of_kafka = true,
                    .type = group->type != metadata::GroupType::kClassic ? name_of(group->type) : "",
                    .members = group->members,
                    .has_offset = has_offset || cursor != nullptr,
                    .inactive = inactivity.covers(*group, found->topic->id, position)});
  }
}

void add_queue_type(const metadata::View& view, const metadata::PartitionInfo& partition,
                    metadata::Inactivity inactivity, GroupRow& row) {
  const metadata::GroupInfo* const state = metadata::find_queue(view, partition, row.name);
  if (state == nullptr) return;
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, row.name);
  const bool is_share = group && group->type == metadata::GroupType::kShare && state->queue->settings.of_share_group;
  row.type = is_share ? "share" : "queue";
  if (!is_share) return;
  row.members = group->members;
  row.inactive = inactivity.covers(*group, *state);
}

bool is_for_kafka_group(const metadata::View& view, PartitionId partition, const GroupCall& call) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, call.group);
  if (group == nullptr) return false;
  if (group->positions.find(partition) != nullptr) return true;
  const metadata::PartitionPtr found = view.find_partition(partition);
  return found && group->type != metadata::GroupType::kShare &&
         std::ranges::binary_search(*group->topics, found->topic->id);
}

std::uint32_t share_members(const metadata::View& view, const metadata::PartitionInfo& partition,
                            const std::string& group) {
  const metadata::ConsumerGroupPtr found = metadata::find_consumer_group(view, group);
  if (!found || found->type != metadata::GroupType::kShare || group == metadata::kSharedGroup) return 0;
  const metadata::GroupInfo stored = view.groups(partition)->get(group);
  // The members make a queue of their own of anything but a cursor that has readers.
  const bool will_be_theirs = found->subscribes_to(partition.topic->id) && (stored.queue || stored.is_unread());
  return stored.of_share_group() || will_be_theirs ? found->members : 0;
}

Error has_members(std::string_view group, std::uint32_t members) {
  return {ErrorCode::kRefused,
          fmt::format("group {} has {} member{}: stop its consumers first", group, members, members == 1 ? "" : "s")};
}

Status check_no_share_members(const metadata::View& view, const metadata::PartitionInfo& partition,
                              const GroupCall& call) {
  if (!call.is<verbs::Seek, verbs::Forget, verbs::EndQueue>()) return {};
  const std::uint32_t members = share_members(view, partition, call.group);
  return members == 0 ? Status() : fail(has_members(call.group, members));
}

Status check_no_heirs(const metadata::View& view, const metadata::PartitionInfo& partition, const GroupCall& call) {
  const metadata::GroupInfo* const cursor = metadata::inherited_cursor(view, partition, call.group);
  const bool moves = call.is<verbs::Seek, verbs::Forget>();
  // A cursor that had readers before the consumers joined stays theirs. One that was only positioned gets none.
  if (cursor == nullptr || (!moves && !cursor->is_unread())) return {};
  const std::uint32_t members = metadata::find_consumer_group(view, call.group)->members;
  if (members == 0) return {};
  return fail(ErrorCode::kRefused, fmt::format("group {} has {} members{}", call.group, members,
                                               moves ? "" : ": only these Kafka clients read with it"));
}

std::optional<Offset> offset_needed_by_twin(const metadata::View& view, const metadata::PartitionInfo& partition,
                                            const GroupCall& call) {
  if (call.of_kafka != false || !call.is<verbs::Forget>() || !view.has(metadata::Feature::kOneGroupName)) {
    return std::nullopt;
  }
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, call.group);
  const metadata::GroupInfo* const cursor = view.groups(partition)->find(call.group);
  if (!group || cursor == nullptr || cursor->of_share_group() || group->positions.find(partition.id) != nullptr) {
    return std::nullopt;
  }
  return std::ranges::count(*group->topics, partition.topic->id) > 0 ? std::optional(cursor->offset) : std::nullopt;
}

Status check_kind(const metadata::View& view, const GroupCall& call) {
  if (!call.of_kafka.value_or(false) || view.has(metadata::Feature::kOneGroupName)) return {};
  return fail(ErrorCode::kUnsupported, "the kind of a group can be chosen once all nodes are upgraded");
}

void change_kafka_group(metadata::MetadataClient& metadata, io::Loop& loop, const metadata::PartitionInfo& partition,
                        Offset end, const GroupCall& call, GroupDone done) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(*metadata.view(), call.group);
  const bool forget = call.is<verbs::Forget>();
  if (group == nullptr) return done(fail(ErrorCode::kNotFound, "no group of Kafka clients has this name"));
  if (!call.is<verbs::Seek, verbs::Forget>()) {
    return done(fail(ErrorCode::kRefused, fmt::format("{} is a group of Kafka clients: only they read with it, SEEK "
                                                      "and FORGET work while it has no members",
                                                      call.group)));
  }
  const Offset offset = forget ? Offset() : std::max(call.as<verbs::Seek>()->offset, partition.start());
  if (offset > end) return done(fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", end)));
  metadata::Command command;
  metadata::CommitOffsets::Change& change = *command.mutable_commit_offsets()->add_changes();
  change.set_group(call.group);
  change.set_epoch(group->epoch.value());
  change.set_if_empty(true);
  change.set_time_ms(loop.wall_ms());
  metadata::CommitOffsets::Position& position = *change.add_positions();
  position.set_log(partition.id.value());
  position.set_offset(offset.value());
  position.set_leader_epoch(-1);
  position.set_forget(forget);
  metadata.propose(std::move(command),
                   [offset, done = std::move(done)](const Result<metadata::Applied>& applied) mutable {
                     const Status outcome = metadata::outcome_of(applied);
                     if (!outcome) return done(fail(outcome.error()));
                     done(GroupResponse{.first = offset});
                   });
}

}  // namespace walrus::cursors
