#include "metadata/state/mirrors/reversal_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/limits.h"
#include "metadata/state/mirrors/copied_offsets.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/mirrors/promotion_table.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/partitions/truncation.h"

namespace walrus::metadata {
namespace {

using ReverseStep = ChangeMirror::Reverse;

PartitionPtr partition_at(const Draft& draft, const TopicInfo& topic, int index) {
  return draft.find_partition(topic, static_cast<std::uint32_t>(index));
}

/// True if compaction may have read past `cut`. It may then have removed an older value for the sake of a record that
/// the source does not have. A pass that has failed, or that a change of options has ended, leaves no trace of how far
/// it has read.
bool may_be_cleaned_past(const PartitionInfo& partition, Offset cut) {
  const SegmentInfo* const segment = partition.segment_at(cut);
  if (partition.segments.cleaned().empty() || segment == nullptr || !segment->sealed()) return false;
  const Cleaning& cleaning = *partition.cleaning;
  return segment->cleaned() || cleaning.clean_end > cut || (cleaning.pass && cleaning.pass->dirty_end > cut) ||
         cleaning.failures > 0 || partition.topic->options_version > partition.after(*segment).opened().value();
}

/// Finds where the two sites diverge. That is before the source's cut if this site has lost records that the source had
/// copied.
Status find_parting(const Draft& draft, const PartitionInfo& partition, Reversal::Partition& plan) {
  if (draft.transaction_floor(partition)) {
    return fail(ErrorCode::kConflict, fmt::format("partition {} has an open transaction", partition.index));
  }
  if (plan.source_epoch() >= 0) {
    const auto end = epoch_end(draft, partition, SegmentId(static_cast<std::uint64_t>(plan.source_epoch())));
    if (!end && end.error().code == ErrorCode::kUnavailable) {
      return fail(ErrorCode::kConflict, fmt::format("partition {} has no leader", partition.index));
    }
    if (end) plan.set_cut(std::min(plan.cut(), end->value()));
  }
  plan.set_copied_anew(may_be_cleaned_past(partition, Offset(plan.cut())));
  return {};
}

Status begin_reversal(Draft& draft, Version index, const std::string& name, const TopicInfo& before,
                      const ReverseStep::Begin& command) {
  Reversal reversal = command.reversal();
  if (!before.mirror.empty() || std::cmp_not_equal(reversal.partitions_size(), before.partitions)) {
    return fail(ErrorCode::kRefused, "the topic has changed meanwhile");
  }
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    WALRUS_TRY(find_parting(draft, *partition_at(draft, before, i), *reversal.mutable_partitions(i)));
  }
  MirrorInfo& mirror = mirror_for_writing(draft, name);
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    const PartitionPtr partition = partition_at(draft, before, i);
    MirrorProgress progress;
    progress.set_partition(partition->id.value());
    progress.set_source_topic_id(command.source_topic_id());
    progress.set_end(reversal.partitions(i).cut());
    progress.set_source_end(reversal.partitions(i).source_end());
    progress.set_complete_ms(reversal.promoted_ms());
    progress.set_reversing(true);
    progress.set_problem(std::string(kReversingProblem));
    put_progress(mirror, std::move(progress));
  }
  reversal.set_topic_id(before.id.value());
  reversal.set_name(before.name);
  reversal.set_began(index);
  mirror.reversals[before.id] = std::make_shared<const Reversal>(std::move(reversal));
  mirror.promoted.erase(before.name);
  auto topic = std::make_shared<TopicInfo>(before);
  topic->mirror = name;
  // Inherited options become configs, so that the mirror notices them and replaces them by its source's.
  for (const auto& config : configs_of_options(before.options)) {
    if (before.inherited && before.inherited->contains(config.first)) topic->configs.insert(config);
  }
  inherit_defaults(*topic, nullptr);
  topic->options_version = index;  // ends the passes of compaction
  replace_topic(draft, topic, topic->partitions);
  return {};
}

/// The open segment is empty, and since it was opened after the reversal began, no client has appended to it.
Status check_sealed_end(const PartitionInfo& partition, const Reversal& reversal, const Reversal::Partition& plan) {
  if (has_sealed_end(partition, reversal, Offset(plan.former_end()))) return {};
  return fail(ErrorCode::kConflict, fmt::format("the extra records of partition {} are not sealed", partition.index));
}

/// The new topic has the same partitions and offsets as the topic whose records it gets, and keeps the records for
/// ever.
Status create_set_aside(Draft& draft, Version index, const TopicInfo& topic, Reversal& reversal) {
  const std::string suffix = fmt::format(".set-aside-{}", index);
  SetPartitions command;
  command.set_name(topic.name.substr(0, limits::kMaxTopicNameBytes - suffix.size()) + suffix);
  command.set_count(static_cast<std::uint32_t>(reversal.partitions_size()));
  command.set_replicas(topic.replicas_wanted);
  command.mutable_settings()->set_fsync(TopicSettings::ALWAYS);
  write_configs({{"retention.bytes", "-1"}, {"retention.ms", "-1"}}, *command.mutable_configs());
  MirroredPartitions& mirrored = *command.mutable_mirrored();
  mirrored.set_mirror(topic.mirror);
  mirrored.set_time_ms(reversal.promoted_ms());
  for (const Reversal::Partition& plan : reversal.partitions()) {
    mirrored.add_starts(plan.set_aside_start());
    mirrored.add_ends(plan.former_end());
  }
  WALRUS_TRY(set_partitions(draft, index, command));
  const TopicPtr created = draft.find_topic(command.name());
  MirrorInfo& mirror = mirror_for_writing(draft, topic.mirror);
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    MirrorProgress progress = *mirror.partitions.get(partition_at(draft, *created, i)->id);
    progress.set_set_aside_from(partition_at(draft, topic, i)->id.value());
    progress.set_caught_up(progress.end() == progress.source_end());
    put_progress(mirror, std::move(progress));
  }
  reversal.set_set_aside_id(created->id.value());
  reversal.set_set_aside_name(created->name);
  return {};
}

Status set_aside(Draft& draft, Version index, const TopicInfo& topic, const Reversal& before,
                 const ReverseStep::SetAside& command) {
  MirrorInfo& mirror = mirror_for_writing(draft, topic.mirror);
  const TopicPtr outdated = find_set_aside(draft, mirror, before);
  const bool is_planned = before.has_ends() && (outdated || before.set_aside_id() == 0);
  if (is_planned || command.cuts_size() != before.partitions_size() || command.ends_size() != command.cuts_size() ||
      command.bytes_past_cuts_size() != command.cuts_size()) {
    return fail(ErrorCode::kConflict, "the reversal has moved on");
  }
  Reversal reversal = before;
  reversal.set_has_ends(true);
  reversal.clear_set_aside_id();
  reversal.clear_set_aside_name();
  bool has_records = false;
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    const PartitionPtr partition = partition_at(draft, topic, i);
    Reversal::Partition& plan = *reversal.mutable_partitions(i);
    plan.set_cut(std::min({plan.cut(), command.cuts(i), command.ends(i)}));
    plan.set_former_end(command.ends(i));
    plan.set_bytes_past_cut(command.bytes_past_cuts(i));
    if (has_extra_records(plan)) WALRUS_TRY(check_sealed_end(*partition, reversal, plan));
    plan.set_copied_anew(has_extra_records(plan) && (plan.copied_anew() || Offset(plan.cut()) <= partition->start()));
    plan.set_set_aside_start(plan.copied_anew() ? std::min(partition->start().value(), plan.former_end()) : plan.cut());
    has_records |= plan.set_aside_start() < plan.former_end();
  }
  if (has_records) WALRUS_TRY(create_set_aside(draft, index, topic, reversal));
  if (outdated) release_topic(draft, index, mirror, *outdated);
  mirror.reversals[topic.id] = std::make_shared<const Reversal>(std::move(reversal));
  return {};
}

Status check_all_set_aside(const Draft& draft, const MirrorInfo& mirror, const Reversal& reversal) {
  if (reversal.set_aside_id() == 0) return {};
  const TopicPtr topic = find_set_aside(draft, mirror, reversal);
  if (!topic) return fail(ErrorCode::kConflict, "the topic with the extra records is gone");
  if (is_set_aside_complete(draft, mirror, *topic)) return {};
  return fail(ErrorCode::kConflict, "the extra records are still being set aside");
}

/// The next open segment of each partition that is to be truncated, by the partition's index.
Result<std::map<int, SegmentInfo>> plan_truncations(const Draft& draft, Version index, const TopicInfo& topic,
                                                    const Reversal& reversal) {
  std::map<int, SegmentInfo> next_segments;
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    const PartitionPtr partition = partition_at(draft, topic, i);
    // A promotion has asked for the ends of halted partitions.
    if (find_progress(draft, *partition)->halted()) return fail(ErrorCode::kConflict, std::string(kHaltedProblem));
    const Reversal::Partition& plan = reversal.partitions(i);
    if (!has_extra_records(plan)) continue;
    WALRUS_TRY(check_sealed_end(*partition, reversal, plan));
    const Offset cut(plan.cut());
    if (!plan.copied_anew() && (cut <= partition->start() || partition->segment_at(cut)->cleaned())) {
      return fail(ErrorCode::kRefused, fmt::format("partition {} was trimmed or compacted past its cut", i));
    }
    const Offset end(plan.copied_anew() ? plan.source_start() : plan.cut());
    WALRUS_ASSIGN(next_segments[i], next_segment(draft, index, *partition, end));
  }
  return next_segments;
}

/// The tombstones that the copy needs are those that the source got after its promotion.
MirrorProgress progress_after(const Draft& draft, const PartitionInfo& partition, const Reversal& reversal) {
  const Reversal::Partition& plan = reversal.partitions(static_cast<int>(partition.index));
  MirrorProgress progress = *find_progress(draft, partition);
  progress.clear_reversing();
  progress.clear_problem();
  progress.set_end(plan.copied_anew() ? partition.start().value() : plan.cut());
  progress.set_source_start(plan.source_start());
  if (partition.start().value() > plan.source_start()) progress.set_chosen_start(partition.start().value());
  if (Offset(progress.end()) > partition.start()) progress.set_tombstones_ms(reversal.promoted_ms());
  return progress;
}

Status finish_reversal(Draft& draft, Version index, const TopicPtr& topic, Reversal reversal,
                       const ReverseStep::Finish& command) {
  MirrorInfo& mirror = mirror_for_writing(draft, topic->mirror);
  if (!reversal.has_ends() || command.set_aside_id() != reversal.set_aside_id()) {
    return fail(ErrorCode::kConflict, "the reversal has moved on");
  }
  WALRUS_TRY(check_all_set_aside(draft, mirror, reversal));
  WALRUS_ASSIGN(auto next_segments, plan_truncations(draft, index, *topic, reversal));
  std::map<int, AbortEntries> aborts;
  for (const ReverseStep::Finish::Aborts& some : command.aborts()) {
    AbortEntries& entries = aborts[static_cast<int>(some.partition())];
    for (const AbortEntryMessage& entry : some.entries()) entries.push_back(AbortEntry::read(entry));
  }
  for (auto& [i, next] : next_segments) {
    const PartitionPtr partition = partition_at(draft, *topic, i);
    if (reversal.partitions(i).copied_anew()) {
      empty_partition(draft, *partition, std::move(next));
    } else {
      truncate_partition(draft, index, *partition, std::move(next), reversal.partitions(i).bytes_past_cut(), aborts[i]);
    }
  }
  for (int i = 0; i < reversal.partitions_size(); ++i) {
    put_progress(mirror, progress_after(draft, *partition_at(draft, *topic, i), reversal));
  }
  mark_offsets_as_copied(draft, index, *topic);
  replace_topic(draft, std::make_shared<const TopicInfo>(*topic), topic->partitions);  // so the leaders see a change
  end_reversal(draft, index, mirror, topic->id);
  PromotionRecord record;
  record.set_version(index);
  record.set_mirror(topic->mirror);
  record.set_source_cluster(mirror.config.source_cluster());
  record.set_time_ms(command.time_ms());
  *record.mutable_reversal() = std::move(reversal);
  keep_promotion(draft, std::move(record));
  return {};
}

void note_reversal_problem(MirrorInfo& mirror, PartitionId topic, const std::string& problem) {
  MirrorProgress progress = *mirror.partitions.get(topic);
  if (progress.halted()) return;
  progress.set_problem(problem.empty() ? std::string(kReversingProblem) : problem);
  put_progress(mirror, std::move(progress));
}

}  // namespace

Status reverse_topic(Draft& draft, Version index, const std::string& mirror, const ChangeMirror::Reverse& command) {
  const TopicPtr topic = draft.find_topic(PartitionId(command.topic_id()));
  if (!topic) return fail(ErrorCode::kTopicNotFound);
  if (command.has_begin()) {
    return topic->mirror == mirror ? Status() : begin_reversal(draft, index, mirror, *topic, command.begin());
  }
  const ReversalPtr reversal = find_mirror(draft, mirror)->reversals.get(topic->id);
  if (!reversal) return fail(ErrorCode::kConflict, "the reversal has ended");
  if (command.has_set_aside()) return set_aside(draft, index, *topic, *reversal, command.set_aside());
  if (command.has_finish()) return finish_reversal(draft, index, topic, *reversal, command.finish());
  note_reversal_problem(mirror_for_writing(draft, mirror), topic->id, command.problem());
  return {};
}

void end_reversal(Draft& draft, Version index, MirrorInfo& mirror, PartitionId topic) {
  const ReversalPtr reversal = mirror.reversals.get(topic);
  if (!reversal) return;
  mirror.reversals.erase(topic);
  if (const TopicPtr extra = find_set_aside(draft, mirror, *reversal)) release_topic(draft, index, mirror, *extra);
}

}  // namespace walrus::metadata
