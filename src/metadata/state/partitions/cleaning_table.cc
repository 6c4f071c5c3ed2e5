#include "metadata/state/partitions/cleaning_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "base/limits.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/compaction.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

Cleaning& cleaning_for_writing(PartitionInfo& partition) {
  const auto copy = std::make_shared<Cleaning>(*partition.cleaning);
  partition.cleaning = copy;
  return *copy;
}

/// Moves on to the next id. A segment that was written under the present id is listed by now, or never will be.
void use_next_id(Cleaning& cleaning) {
  cleaning.next_id = SegmentId(cleaning.next_id.value() + 1);
  if (cleaning.pass) cleaning.pass->staged.reset();
}

/// A copy of the partition, if its pass is at the cleaned segment that the command names.
Result<std::shared_ptr<PartitionInfo>> partition_in_pass(const Draft& draft, const auto& command) {
  const PartitionPtr partition = draft.find_partition(PartitionId(command.topic_id()));
  if (partition == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (!partition->cleaning->pass || partition->cleaning->next_id != SegmentId(command.segment_id())) {
    return fail(ErrorCode::kConflict, "the pass has ended or moved on");
  }
  return std::make_shared<PartitionInfo>(*partition);
}

/// The segments that a cleaned segment replaces, as a range of positions in the partition's list.
struct CleanedInputs {
  std::size_t first;
  std::size_t end;
};

/// The segments that `cleaned` would replace. They are sealed, and only cleaned segments come before them.
std::optional<CleanedInputs> inputs_of(const SegmentList& segments, const SegmentInfo& cleaned) {
  const auto first = std::ranges::find(segments, cleaned.epoch, &SegmentInfo::opened);
  const auto last = std::ranges::find(first, segments.end(), cleaned.last_input, &SegmentInfo::number);
  if (last == segments.end() || last + 1 == segments.end()) return std::nullopt;
  const CleanedInputs inputs{.first = static_cast<std::size_t>(first - segments.begin()),
                             .end = static_cast<std::size_t>(last - segments.begin()) + 1};
  const bool same_offsets = first->base == cleaned.base && last->end == cleaned.end && cleaned.end > cleaned.base;
  return same_offsets && inputs.first <= segments.cleaned().size() ? std::optional(inputs) : std::nullopt;
}

Checkpoint read_checkpoint(const OffsetAtIndex& from) {
  return {.offset = Offset(from.offset()), .index = from.index()};
}

void write_checkpoint(const Checkpoint& from, OffsetAtIndex& to) {
  to.set_offset(from.offset.value());
  to.set_index(from.index);
}

CleaningPass read_pass(Version began, const CleaningPlan& plan) {
  CleaningPass pass{.began = began,
                    .cleaner = NodeId(plan.cleaner()),
                    .dirty_end = Offset(plan.dirty_end()),
                    .tombstones_before = Offset(plan.tombstones_before())};
  for (const std::uint64_t offset : plan.boundaries()) pass.boundaries.emplace_back(offset);
  return pass;
}

}  // namespace

Status begin_cleaning(Draft& draft, Version index, const BeginCleaning& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (before->cleaning->pass || before->cleaning->next_id != SegmentId(command.segment_id()) ||
      before->topic->options_version != command.options_version()) {
    return fail(ErrorCode::kConflict, "another pass has begun, or the topic's options have changed");
  }
  if (!before->topic->options.compacted) return fail(ErrorCode::kRefused, "the topic is not compacted");
  CleaningPass pass = read_pass(index, command.plan());
  const Checkpoint producers_from = read_checkpoint(command.producers_from());
  if (pass.dirty_end > cleanable_end(draft, *before) || pass.tombstones_before > before->cleaning->clean_end ||
      pass.dirty_end < before->cleaning->clean_end || producers_from.offset > pass.dirty_end) {
    return fail(ErrorCode::kInvalidArgument, "the pass does not fit the part that can be cleaned");
  }
  auto partition = std::make_shared<PartitionInfo>(*before);
  Cleaning& cleaning = cleaning_for_writing(*partition);
  cleaning.pass = std::move(pass);
  if (producers_from.offset > cleaning.producers_from.offset) cleaning.producers_from = producers_from;
  if (cleaning.next_producers_from.offset <= cleaning.producers_from.offset) {
    cleaning.next_producers_from = {.offset = before->last().base, .index = before->last().opened().value()};
  }
  draft.put_partition(std::move(partition));
  return {};
}

Status take_over_cleaning(Draft& draft, const TakeOverCleaning& command) {
  WALRUS_ASSIGN(auto partition, partition_in_pass(draft, command));
  use_next_id(cleaning_for_writing(*partition));
  draft.put_partition(std::move(partition));
  return {};
}

Status stage_cleaned(Draft& draft, const StageCleaned& command) {
  WALRUS_ASSIGN(auto partition, partition_in_pass(draft, command));
  CleaningPass& pass = *cleaning_for_writing(*partition).pass;
  if (pass.staged) return {};
  const NodeInfo* node = draft.find_node(pass.cleaner);
  if (node == nullptr || node->state == NodeState::kRemoved || node->incarnation != command.incarnation()) {
    return fail(ErrorCode::kConflict, "another disk by now");
  }
  const SegmentInfo* first = partition->segments.find(SegmentId(command.first_input()));
  const SegmentInfo* last = partition->segments.find(SegmentId(command.last_input()));
  if (first == nullptr || last == nullptr) return fail(ErrorCode::kConflict, "its inputs were trimmed meanwhile");
  pass.staged = SegmentInfo{.id = SegmentId(command.segment_id()),
                            .base = first->base,
                            .end = last->end,
                            .epoch = first->opened(),
                            .state = SegmentState::kSealed,
                            .leader = last->leader,
                            .replicas = {pass.cleaner},
                            .hash = command.hash(),
                            .bytes = command.bytes(),
                            .latest_ms = command.latest_ms(),
                            .last_input = last->number()};
  if (last->end > pass.dirty_end || !inputs_of(partition->segments, *pass.staged)) {
    return fail(ErrorCode::kInvalidArgument, "these segments cannot be replaced in this pass");
  }
  draft.put_partition(std::move(partition));
  return {};
}

Status swap_cleaned(Draft& draft, const SwapCleaned& command) {
  WALRUS_ASSIGN(auto partition, partition_in_pass(draft, command));
  const SegmentInfo* staged = partition->cleaning->staged();
  const auto inputs = staged != nullptr ? inputs_of(partition->segments, *staged) : std::nullopt;
  if (!inputs) return fail(ErrorCode::kConflict, "no cleaned segment is staged");
  const std::size_t quorum = fewest_replicas(draft.nodes(), partition->topic->replicas_wanted);
  if (staged->replicas.size() < quorum) {
    return fail(ErrorCode::kUnavailable,
                fmt::format("{} nodes hold the cleaned segment, which needs {}", staged->replicas.size(), quorum));
  }
  for (std::size_t i = inputs->first; i < inputs->end; ++i) {
    if (partition->segments[i].lost()) --draft.lost_segments_for_writing();  // lost after the cleaner had read it
  }
  if (draft.backup().frozen) draft.backup_for_writing().replaced.push_back(draft.find_partition(partition->id));
  partition->segments.replace(inputs->first, inputs->end, *staged);
  forget_old_aborts(draft, *partition);
  use_next_id(cleaning_for_writing(*partition));
  draft.put_partition(std::move(partition));
  return {};
}

Status end_cleaning(Draft& draft, Version index, const EndCleaning& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  const std::optional<CleaningPass>& pass = before->cleaning->pass;
  if (!pass || pass->began != command.began()) return fail(ErrorCode::kConflict, "the pass has ended");
  auto partition = std::make_shared<PartitionInfo>(*before);
  cancel_cleaning(*partition);
  Cleaning& cleaning = cleaning_for_writing(*partition);
  cleaning.ended = index;
  cleaning.failures = command.has_clean_end() ? 0 : cleaning.failures + 1;
  if (command.has_clean_end()) {
    const Offset clean_end(command.clean_end());
    if (clean_end < cleaning.clean_end || clean_end > before->segments.first_uncleaned().base) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("the partition is not cleaned up to {}", clean_end));
    }
    cleaning.clean_end = clean_end;
    std::erase_if(cleaning.tombstones, [&](const Checkpoint& each) { return each.offset <= pass->tombstones_before; });
    if (command.found_tombstones()) {
      // The older checkpoints stay as they are, so tombstones expire however often passes run.
      if (cleaning.tombstones.size() >= limits::kMaxTombstoneCheckpoints) cleaning.tombstones.pop_back();
      cleaning.tombstones.push_back({.offset = clean_end, .index = index});
    }
  }
  draft.put_partition(std::move(partition));
  return {};
}

void cancel_cleaning(PartitionInfo& partition) {
  if (!partition.cleaning->pass) return;
  Cleaning& cleaning = cleaning_for_writing(partition);
  cleaning.pass.reset();
  use_next_id(cleaning);
}

SegmentInfo& segment_for_writing(PartitionInfo& partition, SegmentId id) {
  const std::optional<std::size_t> position = partition.segments.position_of(id);
  return position ? partition.segments.change(*position) : *cleaning_for_writing(partition).pass->staged;
}

void write_cleaning(const PartitionInfo& from, Snapshot::Topic& to) {
  if (from.cleaning == never_cleaned()) return;
  const Cleaning& cleaning = *from.cleaning;
  Snapshot::Cleaning& written = *to.mutable_cleaning();
  written.set_clean_end(cleaning.clean_end.value());
  written.set_next_id(cleaning.next_id.value());
  for (const Checkpoint& each : cleaning.tombstones) write_checkpoint(each, *written.add_tombstones());
  write_checkpoint(cleaning.producers_from, *written.mutable_producers_from());
  write_checkpoint(cleaning.next_producers_from, *written.mutable_next_producers_from());
  written.set_ended(cleaning.ended);
  written.set_failures(cleaning.failures);
  if (!cleaning.pass) return;
  written.set_began(cleaning.pass->began);
  CleaningPlan& plan = *written.mutable_plan();
  plan.set_cleaner(cleaning.pass->cleaner.value());
  plan.set_dirty_end(cleaning.pass->dirty_end.value());
  plan.set_tombstones_before(cleaning.pass->tombstones_before.value());
  for (const Offset offset : cleaning.pass->boundaries) plan.add_boundaries(offset.value());
  if (cleaning.pass->staged) write_segment(*cleaning.pass->staged, *written.mutable_staged());
}

Status restore_cleaning(PartitionInfo& partition, const Snapshot::Topic& from) {
  if (!from.has_cleaning()) return {};
  const Snapshot::Cleaning& read = from.cleaning();
  Cleaning& cleaning = cleaning_for_writing(partition);
  cleaning = {.clean_end = Offset(read.clean_end()),
              .next_id = SegmentId(read.next_id()),
              .producers_from = read_checkpoint(read.producers_from()),
              .next_producers_from = read_checkpoint(read.next_producers_from()),
              .ended = read.ended(),
              .failures = read.failures()};
  for (const OffsetAtIndex& each : read.tombstones()) cleaning.tombstones.push_back(read_checkpoint(each));
  if (!read.has_plan()) return {};
  cleaning.pass = read_pass(read.began(), read.plan());
  if (read.has_staged()) {
    WALRUS_ASSIGN(cleaning.pass->staged, read_segment(read.staged()));
  }
  return {};
}

std::string broken_cleaning(const Draft&, const PartitionInfo& partition) {
  const Cleaning& cleaning = *partition.cleaning;
  const auto is_too_new = [&](const SegmentInfo& segment) { return segment.id >= cleaning.next_id; };
  if (cleaning.next_id < kFirstCleanedId || std::ranges::any_of(partition.segments.cleaned(), is_too_new)) {
    return fmt::format("{} would give the id of a segment again", partition.name);
  }
  if (cleaning.clean_end > partition.segments.first_uncleaned().base) {
    return fmt::format("K3: {} counts a segment as clean that was never cleaned", partition.name);
  }
  const SegmentInfo* staged = cleaning.staged();
  if (staged != nullptr && (staged->id != cleaning.next_id || !staged->sealed() || staged->replicas.empty() ||
                            !inputs_of(partition.segments, *staged))) {
    return fmt::format("{} has a staged segment that cannot replace any", partition.name);
  }
  return {};
}

}  // namespace walrus::metadata
