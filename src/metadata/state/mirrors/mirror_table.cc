#include "metadata/state/mirrors/mirror_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::metadata {
namespace {

constexpr int kStoredMirrorEntries = 2'000;

MirrorInfo& mirror_for_writing(Draft& draft, const std::string& name) {
  return draft.for_writing(draft.mirrors_for_writing().by_name[name]);
}

void put_progress(MirrorInfo& mirror, MirrorProgress progress) {
  const PartitionId id(progress.partition());
  mirror.partitions[id] = std::make_shared<const MirrorProgress>(std::move(progress));
}

Status configure_mirror(Draft& draft, Version index, const std::string& name, const ChangeMirror::Configure& command) {
  const MirrorPtr before = find_mirror(draft, name);
  if (name.empty()) return fail(ErrorCode::kInvalidArgument, "a mirror needs a name");
  if ((before ? before->version : 0) != command.expected_version()) {
    return fail(ErrorCode::kConflict, fmt::format("mirror {} was changed meanwhile", name));
  }
  if (!before && draft.mirrors().by_name.size() >= limits::kMaxMirrors) {
    return fail(ErrorCode::kRefused, fmt::format("a cluster can have {} mirrors", limits::kMaxMirrors));
  }
  MirrorInfo& mirror = mirror_for_writing(draft, name);
  mirror.config = command.config();
  mirror.version = index;
  return {};
}

Status remove_mirror(Draft& draft, const std::string& name, const MirrorInfo& mirror) {
  if (!mirror.partitions.empty()) {
    return fail(ErrorCode::kRefused,
                fmt::format("mirror {} still has topics: promote them, or pause it and delete them", name));
  }
  draft.mirrors_for_writing().by_name.erase(name);
  return {};
}

void take_reports(Draft& draft, MirrorInfo& mirror, const ChangeMirror::Report& command) {
  for (const MirrorProgress& progress : command.partitions()) {
    const PartitionId id(progress.partition());
    const MirrorProgressPtr before = mirror.partitions.get(id);
    if (!before || progress.revision() != before->revision() + 1) continue;
    const PartitionPtr partition = draft.find_partition(id);
    if (partition->last().leader != NodeId(command.node_id())) continue;
    put_progress(mirror, progress);
    TrimTopic trim;
    trim.set_topic_id(id.value());
    trim.set_before(std::min(progress.source_start(), progress.end()));
    trim.set_exact(true);
    const bool follows = !mirror.config.keeps_deleted() && !mirror.config.paused() && !progress.stopped();
    if (follows && Offset(trim.before()) > partition->start()) (void)trim_topic(draft, trim);  // it exists
  }
}

void restart_stopped(const Draft& draft, MirrorInfo& mirror, const ChangeMirror::Restart& command) {
  const auto before = mirror.partitions;
  for (const auto& [id, progress] : before) {
    if (!progress->stopped() || progress->diverged()) continue;
    if (command.topic_id() != 0 && draft.find_partition(id)->topic->id != PartitionId(command.topic_id())) continue;
    MirrorProgress after = *progress;
    after.set_revision(after.revision() + 1);
    after.clear_writer();
    after.clear_stopped();
    after.set_problem("it has not been tried again yet");
    after.set_may_skip(command.skip());
    put_progress(mirror, std::move(after));
  }
}

Status copy_group(Draft& draft, Version index, const MirrorInfo& mirror, const ChangeMirror::CopyOffsets::Group& from,
                  std::int64_t time_ms) {
  if (from.name().empty() || from.name().size() > kMaxConsumerGroupBytes) return fail(ErrorCode::kInvalidArgument);
  const ConsumerGroupPtr before = find_consumer_group(draft, from.name());
  std::map<PartitionId, ConsumerPosition> positions;
  for (const ChangeMirror::CopyOffsets::Position& one : from.positions()) {
    const PartitionId id(one.partition());
    const MirrorProgressPtr progress = mirror.partitions.get(id);
    const auto offset = progress ? copied_offset(before.get(), *progress, Offset(one.offset())) : std::nullopt;
    if (one.metadata().size() > kMaxPositionMetadataBytes) return fail(ErrorCode::kTooLarge);
    if (!offset) continue;
    positions[id] = {
        .partition = id, .offset = *offset, .mirrored = true, .metadata = one.metadata(), .committed_ms = time_ms};
  }
  if (positions.empty()) return {};
  std::vector<ConsumerPositions::Change> changes;
  changes.reserve(positions.size());
  for (auto& [id, position] : positions) changes.push_back({.position = std::move(position)});
  ConsumerGroup group = before ? *before : ConsumerGroup{.epoch = Epoch(index)};
  if (group.protocol_type.empty() && from.has_consumers()) group.protocol_type = "consumer";
  if (!before) WALRUS_TRY(check_growth(draft, cost_of(from.name(), group).bytes));
  WALRUS_TRY(admit_positions(draft, from.name(), changes, group));
  group.positions.apply(changes);
  group.changed = index;
  put_consumer_group(draft, from.name(), std::make_shared<const ConsumerGroup>(std::move(group)));
  return {};
}

/// Each group separately; the first refusal is reported.
Status copy_offsets(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::CopyOffsets& command) {
  if (!command.for_promotion() && (command.read_after() < mirror.offsets_read_after || mirror.config.paused())) {
    return {};
  }
  if (command.for_promotion()) mirror.offsets_read_after = std::max(mirror.offsets_read_after, command.read_after());
  Status result;
  for (const ChangeMirror::CopyOffsets::Group& group : command.groups()) {
    Status one = copy_group(draft, index, mirror, group, command.time_ms());
    if (!one && result) result = std::move(one);
  }
  return result;
}

void promote_topics(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::Promote& command) {
  for (const std::uint64_t id : command.topic_ids()) {
    const TopicPtr before = draft.find_topic(PartitionId(id));
    if (!before || !mirror.partitions.contains(before->id)) continue;
    for (std::uint32_t i = 0; i < before->partitions; ++i) {
      mirror.partitions.erase(draft.find_partition(*before, i)->id);
    }
    if (mirror.promoted.size() < limits::kMaxClusterPartitions) mirror.promoted[before->name];
    std::erase_if(mirror.notices, [&](const MirrorNotice& notice) { return notice.topic() == before->name; });
    auto topic = std::make_shared<TopicInfo>(*before);
    topic->mirror.clear();
    topic->options_version = index;  // so that configs which the mirror is just copying are refused
    replace_topic(draft, topic, topic->partitions);
  }
}

}  // namespace

Status change_mirror(Draft& draft, Version index, const ChangeMirror& command) {
  if (command.has_configure()) return configure_mirror(draft, index, command.name(), command.configure());
  const MirrorPtr before = find_mirror(draft, command.name());
  if (!before) return fail(ErrorCode::kNotFound, "no mirror " + command.name());
  if (command.has_remove()) return remove_mirror(draft, command.name(), *before);
  MirrorInfo& mirror = mirror_for_writing(draft, command.name());
  if (command.has_copy_offsets()) return copy_offsets(draft, index, mirror, command.copy_offsets());
  if (command.has_report()) take_reports(draft, mirror, command.report());
  if (command.has_restart()) restart_stopped(draft, mirror, command.restart());
  if (command.has_promote()) promote_topics(draft, index, mirror, command.promote());
  if (command.has_set_notices()) {
    mirror.notices.assign(command.set_notices().notices().begin(), command.set_notices().notices().end());
  }
  return {};
}

Status check_mirrored(const Draft& draft, const TopicInfo& topic, const SetPartitions& command) {
  if (topic.mirror != command.mirrored().mirror()) return fail(wrong_writer(topic));
  if (topic.mirror.empty()) return {};
  const MirrorPtr mirror = find_mirror(draft, topic.mirror);
  const auto& starts = command.mirrored().starts();
  if (!mirror || mirror->config.paused() || mirror->promoted.contains(topic.name) ||
      std::cmp_not_equal(starts.size(), command.count() - topic.partitions)) {
    return fail(ErrorCode::kConflict, "the mirror or the topic has changed");
  }
  if (std::ranges::all_of(starts, [](std::uint64_t start) { return start <= INT64_MAX / 2; })) return {};
  return fail(ErrorCode::kInvalidArgument, "a start offset is too high");
}

void add_mirrored(Draft& draft, const PartitionInfo& partition, const MirroredPartitions& mirrored) {
  MirrorProgress progress;
  progress.set_partition(partition.id.value());
  progress.set_source_topic_id(mirrored.source_topic_id());
  progress.set_end(partition.start().value());
  progress.set_source_end(partition.start().value());
  progress.set_reported_ms(mirrored.time_ms());
  progress.set_complete_ms(mirrored.time_ms());
  put_progress(mirror_for_writing(draft, mirrored.mirror()), std::move(progress));
  if (partition.start() != Offset(0)) advance_shared_cursor(draft, partition, partition.start());
}

void forget_mirrored(Draft& draft, const PartitionInfo& partition) {
  if (!partition.topic->mirror.empty()) {
    mirror_for_writing(draft, partition.topic->mirror).partitions.erase(partition.id);
  }
}

std::optional<Offset> copied_offset(const ConsumerGroup* group, const MirrorProgress& progress, Offset at_source) {
  const PartitionId id(progress.partition());
  if (group != nullptr) {
    const ConsumerPosition* const known = group->positions.find(id);
    if (group->type == GroupType::kShare || group->is_pending(id) || (known != nullptr && !known->mirrored)) return {};
  }
  return std::min(at_source, Offset(progress.end()));
}

raft::SnapshotSteps write_mirrors(const Draft& draft) {
  const auto& mirrors = draft.mirrors().by_name;
  return [&mirrors, next = mirrors.begin(), from = PartitionId()](std::string& out) mutable {
    if (next == mirrors.end()) return true;
    const MirrorInfo& mirror = *next->second;
    Snapshot part;
    StoredMirror& stored = *part.add_mirrors();
    stored.set_name(next->first);
    if (from == PartitionId()) {
      *stored.mutable_config() = mirror.config;
      stored.set_version(mirror.version);
      stored.set_offsets_read_after(mirror.offsets_read_after);
      stored.mutable_notices()->Add(mirror.notices.begin(), mirror.notices.end());
      for (const auto& [topic, nothing] : mirror.promoted) stored.add_promoted(topic);
    }
    auto entry = mirror.partitions.lower_bound(from);
    for (; entry != mirror.partitions.end() && stored.partitions_size() < kStoredMirrorEntries; ++entry) {
      *stored.add_partitions() = *entry->second;
    }
    from = entry == mirror.partitions.end() ? PartitionId() : entry->first;
    if (from == PartitionId()) ++next;
    part.AppendToString(&out);
    return next == mirrors.end();
  };
}

Status restore_mirrors(Draft& draft, const Snapshot& from) {
  for (const StoredMirror& stored : from.mirrors()) {
    if (stored.name().empty()) return fail(ErrorCode::kCorrupt, "snapshot: a mirror has no name");
    MirrorInfo& mirror = mirror_for_writing(draft, stored.name());
    if (stored.has_config()) {
      mirror.config = stored.config();
      mirror.version = stored.version();
      mirror.offsets_read_after = stored.offsets_read_after();
      mirror.notices.assign(stored.notices().begin(), stored.notices().end());
    }
    for (const std::string& topic : stored.promoted()) mirror.promoted[topic];
    for (const MirrorProgress& progress : stored.partitions()) {
      const PartitionPtr partition = draft.find_partition(PartitionId(progress.partition()));
      if (!partition || partition->topic->mirror != stored.name()) {
        return fail(ErrorCode::kCorrupt, fmt::format("snapshot: mirror {} lists a foreign partition", stored.name()));
      }
      put_progress(mirror, progress);
    }
  }
  return {};
}

std::string broken_mirror(const Draft& draft, const PartitionInfo& partition) {
  if (partition.topic->mirror.empty() || find_progress(draft, partition)) return {};
  return fmt::format("mirror {} does not list {}", partition.topic->mirror, partition.name);
}

}  // namespace walrus::metadata
