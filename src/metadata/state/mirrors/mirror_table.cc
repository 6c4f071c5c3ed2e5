#include "metadata/state/mirrors/mirror_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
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

/// The next revision of `before`, which the partition's leader takes over.
MirrorProgress revised_by_operator(MirrorProgress before) {
  before.set_revision(before.revision() + 1);
  before.clear_writer();
  return before;
}

void restart_stopped(const Draft& draft, MirrorInfo& mirror, const ChangeMirror::Restart& command) {
  const auto before = mirror.partitions;
  for (const auto& [id, progress] : before) {
    if (!progress->stopped() || progress->diverged() || (progress->needs_skip() && !command.skip())) continue;
    if (command.topic_id() != 0 && draft.find_partition(id)->topic->id != PartitionId(command.topic_id())) continue;
    MirrorProgress after = revised_by_operator(*progress);
    after.clear_stopped();
    after.clear_needs_skip();
    after.set_problem("it has not been tried again yet");
    after.set_may_skip(command.skip());
    put_progress(mirror, std::move(after));
  }
}

void halt_topics(const Draft& draft, MirrorInfo& mirror, const ChangeMirror::Halt& command) {
  for (const std::uint64_t id : command.topic_ids()) {
    const TopicPtr topic = draft.find_topic(PartitionId(id));
    if (!topic || !mirror.partitions.contains(topic->id)) continue;
    for (std::uint32_t i = 0; i < topic->partitions; ++i) {
      const MirrorProgressPtr before = mirror.partitions.get(draft.find_partition(*topic, i)->id);
      if (before->stopped()) continue;
      MirrorProgress after = revised_by_operator(*before);
      after.set_stopped(true);
      after.set_problem(std::string(kHaltedProblem));
      put_progress(mirror, std::move(after));
    }
  }
}

void note_refresh(MirrorInfo& mirror, const ChangeMirror::NoteRefresh& command) {
  if (command.topics_ms() != 0) mirror.topics_ms = command.topics_ms();
  mirror.configs_read_after = std::max(mirror.configs_read_after, command.configs_read_after());
}

Status copy_group(Draft& draft, Version index, const MirrorInfo& mirror, const ChangeMirror::CopyOffsets::Group& from,
                  std::int64_t time_ms) {
  if (from.name().empty() || from.name().size() > kMaxConsumerGroupBytes) return fail(ErrorCode::kInvalidArgument);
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

void keep_promotion(Draft& draft, PromotionRecord record) {
  Mirrors& mirrors = draft.mirrors_for_writing();
  mirrors.promotion_bytes += record.ByteSizeLong();
  const Version version = record.version();
  mirrors.promotions[version] = std::make_shared<const PromotionRecord>(std::move(record));
  while (mirrors.promotion_bytes > limits::kMaxPromotionBytes && !mirrors.promotions.empty()) {
    const auto [oldest, dropped] = *mirrors.promotions.begin();
    mirrors.promotion_bytes -= dropped->ByteSizeLong();
    mirrors.promotions.erase(oldest);
  }
}

/// Before the topics are promoted. A partition that the mirror has added after the halt gets its last report as the
/// cut.
void record_promotion(Draft& draft, Version index, const MirrorInfo& mirror, const PromotionRecord& proposed) {
  PromotionRecord record = proposed;
  record.set_version(index);
  record.clear_topics();
  for (const PromotionRecord::Topic& entry : proposed.topics()) {
    const TopicPtr topic = draft.find_topic(PartitionId(entry.id()));
    if (!topic || !mirror.partitions.contains(topic->id) || entry.cuts_size() != entry.source_ends_size()) continue;
    PromotionRecord::Topic& kept = *record.add_topics() = entry;
    for (auto i = static_cast<std::uint32_t>(entry.cuts_size()); i < topic->partitions; ++i) {
      const MirrorProgressPtr progress = mirror.partitions.get(draft.find_partition(*topic, i)->id);
      kept.add_cuts(progress->end());
      kept.add_source_ends(progress->source_end());
      kept.add_uncertain_cuts(i);
    }
  }
  if (!record.topics().empty()) keep_promotion(draft, std::move(record));
}

void promote_topics(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::Promote& command) {
  if (command.has_record()) record_promotion(draft, index, mirror, command.record());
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
  if (command.has_note_refresh()) note_refresh(mirror, command.note_refresh());
  if (command.has_halt()) halt_topics(draft, mirror, command.halt());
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

void add_mirrored(Draft& draft, const PartitionInfo& partition, const MirroredPartitions& mirrored, int position) {
  MirrorProgress progress;
  progress.set_partition(partition.id.value());
  progress.set_source_topic_id(mirrored.source_topic_id());
  progress.set_end(partition.start().value());
  progress.set_source_end(position < mirrored.ends_size() ? mirrored.ends(position) : partition.start().value());
  if (mirrored.starts_are_chosen()) progress.set_chosen_start(partition.start().value());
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
      stored.set_topics_ms(mirror.topics_ms);
      stored.set_configs_read_after(mirror.configs_read_after);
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

raft::SnapshotSteps write_promotions(const Draft& draft) {
  constexpr std::size_t kStepBytes = 64 * limits::kKiB;
  const auto& promotions = draft.mirrors().promotions;
  return [&promotions, next = promotions.begin()](std::string& out) mutable {
    Snapshot part;
    for (std::size_t bytes = 0; next != promotions.end() && bytes < kStepBytes; ++next) {
      bytes += (*part.add_promotions() = *next->second).ByteSizeLong();
    }
    part.AppendToString(&out);
    return next == promotions.end();
  };
}

Status restore_mirrors(Draft& draft, const Snapshot& from) {
  for (const PromotionRecord& record : from.promotions()) {
    const auto is_whole = [](const auto& topic) { return topic.cuts_size() == topic.source_ends_size(); };
    if (draft.mirrors().promotions.contains(record.version()) || !std::ranges::all_of(record.topics(), is_whole)) {
      return fail(ErrorCode::kCorrupt, "snapshot: the record of a promotion is there twice, or incomplete");
    }
    keep_promotion(draft, record);
  }
  for (const StoredMirror& stored : from.mirrors()) {
    if (stored.name().empty()) return fail(ErrorCode::kCorrupt, "snapshot: a mirror has no name");
    MirrorInfo& mirror = mirror_for_writing(draft, stored.name());
    if (stored.has_config()) {
      mirror.config = stored.config();
      mirror.version = stored.version();
      mirror.offsets_read_after = stored.offsets_read_after();
      mirror.topics_ms = stored.topics_ms();
      mirror.configs_read_after = stored.configs_read_after();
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
