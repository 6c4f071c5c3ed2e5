#include "metadata/state/partitions/segment_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/code_probe.h"
#include "base/limits.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/nodes/racks.h"
#include "metadata/state/partitions/cleaning_table.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

struct Seal {
  Offset end;
  std::uint64_t hash;
  std::vector<NodeId> holders;
  std::vector<NodeId> avoid;  // nodes to leave out of the next segment
  std::uint64_t bytes;
  std::int64_t latest_ms;
};

std::vector<NodeId> node_ids(const google::protobuf::RepeatedField<std::uint64_t>& numbers) {
  std::vector<NodeId> ids;
  for (const std::uint64_t number : numbers) ids.emplace_back(number);
  return ids;
}

/// A new open segment. replicas_from() picks its replicas from `candidates`; the first replica is its leader.
Result<SegmentInfo> new_segment(const Draft& draft, Version index, SegmentId id, Offset base,
                                std::vector<NodeId> candidates, std::uint32_t wanted) {
  WALRUS_ASSIGN(std::vector<NodeId> order, replicas_from(draft.nodes(), std::move(candidates), wanted));
  const NodeId leader = order.front();
  return SegmentInfo{.id = id,
                     .base = base,
                     .end = base,
                     .epoch = Epoch(index),
                     .state = SegmentState::kOpen,
                     .leader = leader,
                     .replicas = std::move(order)};
}

/// As seal_last(), but the holders are already checked. There are none when all records of the segment are lost.
Result<std::shared_ptr<PartitionInfo>> open_next(const Draft& draft, Version index, const PartitionInfo& before,
                                                 Seal seal) {
  WALRUS_ASSIGN(SegmentInfo next, next_segment(draft, index, before, seal.end, seal.avoid));
  auto partition = std::make_shared<PartitionInfo>(before);
  partition->first_kept = std::min(partition->first_kept, seal.end);      // even deleted records may have been lost
  partition->restored_end = std::min(partition->restored_end, seal.end);  // see end_all_epochs()
  SegmentInfo& sealed = partition->segments.change_back();
  sealed.state = SegmentState::kSealed;
  sealed.end = seal.end;
  sealed.hash = seal.hash;
  sealed.bytes = seal.bytes;
  sealed.latest_ms = seal.latest_ms;
  sealed.replicas = std::move(seal.holders);
  sealed.seal_epoch = Epoch();
  sealed.recoverer = NodeId();
  sealed.lose_data = false;
  // An empty segment is never uploaded again, so it must not keep objects alive. The next one gets the producers.
  if (sealed.end == sealed.base && sealed.upload && sealed.upload->producers_bytes() > 0) sealed.upload.reset();
  partition->segments.push_back(std::move(next));
  return partition;
}

/// Seals the last segment of `before` and opens the next one with `index` as its epoch.
Result<std::shared_ptr<PartitionInfo>> seal_last(const Draft& draft, Version index, const PartitionInfo& before,
                                                 Seal seal) {
  const SegmentInfo& last = before.last();
  if (seal.end < last.base) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("end {} is before the segment's base {}", seal.end, last.base));
  }
  if (seal.holders.empty()) return fail(ErrorCode::kInvalidArgument, "the seal names no holder");
  const bool may_have_spare = last.state == SegmentState::kSealing && draft.has(Feature::kSpareHolders);
  for (const NodeId holder : seal.holders) {
    if (!last.has_replica(holder) && !may_have_spare) {
      return fail(ErrorCode::kInvalidArgument, fmt::format("node {} is named as a holder, but is no replica", holder));
    }
  }
  // A disk that was replaced or removed since the segment opened no longer holds the segment.
  std::erase_if(seal.holders, [&](NodeId holder) {
    return !draft.original(last, holder) || draft.find_node(holder)->state == NodeState::kRemoved;
  });
  if (seal.holders.empty()) return fail(ErrorCode::kConflict, "the disks of all holders are gone");
  return open_next(draft, index, before, std::move(seal));
}

/// Gives the open segment to the replica that leads the fewest segments, with `index` as its epoch. Null if the segment
/// has to be sealed instead.
std::shared_ptr<PartitionInfo> transfer_last(const Draft& draft, Version index, const PartitionInfo& before,
                                             const Seal& seal) {
  const SegmentInfo& last = before.last();
  const auto holds = [&](NodeId node) {
    return std::ranges::count(seal.holders, node) > 0 && !disk_is_gone(draft, last, node);
  };
  if (seal.end < last.base || !std::ranges::all_of(last.replicas, holds)) return nullptr;
  std::vector<NodeId> passed_over = seal.avoid;
  for (const auto& [id, node] : draft.nodes()) {
    if (id == last.leader || !last.has_replica(id) || !node.serves()) passed_over.push_back(id);
  }
  const NodeId leader = least_loaded(draft.nodes(), draft.segments_led(), passed_over);
  if (leader == NodeId()) return nullptr;
  auto partition = std::make_shared<PartitionInfo>(before);
  SegmentInfo& open = partition->segments.change_back();
  code_probe<"an idle segment is transferred">();
  open.first_epoch = last.opened();
  open.epoch = Epoch(index);
  open.transferred_end = seal.end;
  open.leader = leader;
  std::ranges::rotate(open.replicas, std::ranges::find(open.replicas, leader));
  return partition;
}

/// Seals the last segment of `before`, of which no disk is left, at an end past all offsets that it can have had.
Status seal_as_lost(Draft& draft, Version index, const PartitionInfo& before) {
  const SegmentInfo& last = before.last();
  for (const NodeId replica : last.replicas) {
    if (!disk_is_gone(draft, last, replica)) {
      return fail(ErrorCode::kRefused, fmt::format("node {} has what is left", replica));
    }
  }
  Offset end = last.base + limits::kMaxSegmentEntriesSetting;  // no leader can have had a higher limit
  for (const auto& [name, group] : *draft.groups(before)) end = std::max(end, group.offset);
  WALRUS_ASSIGN(auto partition, open_next(draft, index, before, {.end = end, .hash = 0, .bytes = 0, .latest_ms = 0}));
  ++draft.lost_segments_for_writing();
  move_groups_past_loss(draft, *partition, last.base, end);
  draft.put_partition(std::move(partition));
  return {};
}

}  // namespace

Status seal_and_open(Draft& draft, Version index, const SealAndOpen& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  const SegmentInfo& last = before->last();
  if (last.id != SegmentId(command.segment_id()) || last.epoch != Epoch(command.epoch()) ||
      last.state != SegmentState::kOpen) {
    return fail(ErrorCode::kConflict, fmt::format("segment {} of {} is not open with epoch {}", command.segment_id(),
                                                  before->name, command.epoch()));
  }
  const Offset end(command.end());
  const Offset cursor = std::max(Offset(command.shared_cursor()), cursor_past(draft, *before, end).value_or(end));
  if (cursor > end) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("cursor {} is past the segment's end {}", cursor, end));
  }
  Seal seal{.end = end,
            .hash = command.hash(),
            .holders = node_ids(command.holders()),
            .avoid = node_ids(command.avoid()),
            .bytes = command.bytes(),
            .latest_ms = command.latest_ms()};
  auto partition = command.prefer_transfer() ? transfer_last(draft, index, *before, seal) : nullptr;
  if (!partition) {
    WALRUS_ASSIGN(partition, seal_last(draft, index, *before, std::move(seal)));
  }
  advance_shared_cursor(draft, *partition, Offset(command.shared_cursor()));
  draft.put_partition(std::move(partition));
  return {};
}

Status begin_seal(Draft& draft, Version index, const BeginSeal& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  const SegmentInfo& last = before->last();
  if (last.id != SegmentId(command.segment_id()) || last.epoch != Epoch(command.epoch()) || last.sealed() ||
      last.seal_epoch != Epoch(command.expected_seal_epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("segment {} of {} has changed meanwhile", last.id, before->name));
  }
  if (command.lose_data() && end_can_be_found(draft, last) && !only_damage_can_hide_end(draft, last)) {
    return fail(ErrorCode::kRefused, "nothing is given up while the end can be found, now or when nodes come back");
  }
  const NodeId recoverer(command.recoverer());
  if (command.lose_data() && recoverer == NodeId()) return seal_as_lost(draft, index, *before);
  if (!last.has_replica(recoverer)) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("node {} cannot find the end: it is no replica", recoverer));
  }
  if (!draft.original(last, recoverer)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("node {} cannot find the end: its disk was replaced", recoverer));
  }
  auto partition = std::make_shared<PartitionInfo>(*before);
  SegmentInfo& sealing = partition->segments.change_back();
  sealing.state = SegmentState::kSealing;
  sealing.seal_epoch = Epoch(index);
  sealing.recoverer = recoverer;
  sealing.lose_data |= command.lose_data();
  draft.put_partition(std::move(partition));
  return {};
}

Status complete_seal_and_open(Draft& draft, Version index, const CompleteSealAndOpen& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  const SegmentInfo& last = before->last();
  if (last.id != SegmentId(command.segment_id()) || last.state != SegmentState::kSealing ||
      last.seal_epoch != Epoch(command.seal_epoch())) {
    return fail(ErrorCode::kConflict, fmt::format("segment {} of {} is not being sealed with epoch {}",
                                                  command.segment_id(), before->name, command.seal_epoch()));
  }
  const Offset end(command.end());
  const bool may_lose = last.lose_data || command.weaker_fsync() ||
                        (before->topic->options.fsync && !before->topic->options.fsync->always());
  if (const auto cursor = cursor_past(draft, *before, end); cursor && !may_lose) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("end {} is before cursor {}", end, *cursor));
  }
  WALRUS_ASSIGN(auto partition, seal_last(draft, index, *before,
                                          {.end = end,
                                           .hash = command.hash(),
                                           .holders = node_ids(command.holders()),
                                           .avoid = std::vector(command.avoid_leader() ? 1 : 0, last.leader),
                                           .bytes = command.bytes(),
                                           .latest_ms = command.latest_ms()}));
  if (may_lose) rewind_groups_to(draft, *partition, end);
  if ((may_lose || command.unconfirmed()) && draft.has(Feature::kTruncations)) record_truncation(*partition);
  if (last.lose_data) cut_aborts(draft, partition->id, end);
  draft.put_partition(std::move(partition));
  return {};
}

Status trim_topic(Draft& draft, const TrimTopic& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (const MirrorProgressPtr copy = find_progress(draft, *before); copy && copy->reversing()) {
    return fail(ErrorCode::kRefused, "the topic's extra records are being set aside: wait for its reversal");
  }
  const Offset limit(command.before());
  const std::optional<SegmentId> floor = draft.transaction_floor(*before);
  const auto kept = std::ranges::find_if(before->segments, [&](const SegmentInfo& segment) {
    return !segment.sealed() || segment.end > limit || segment.id == floor;
  });
  const bool cuts = command.exact() && limit > before->start();
  if (kept == before->segments.begin() && !cuts) return {};
  draft.lost_segments_for_writing() -=
      static_cast<std::uint64_t>(std::ranges::count_if(before->segments.begin(), kept, &SegmentInfo::lost));
  auto partition = std::make_shared<PartitionInfo>(*before);
  partition->segments.drop_front(static_cast<std::size_t>(kept - before->segments.begin()));
  if (cuts) partition->first_kept = limit;
  const SegmentInfo* staged = partition->cleaning->staged();
  if (staged != nullptr && staged->epoch < partition->segments.front().opened()) cancel_cleaning(*partition);
  forget_old_aborts(draft, *partition);
  advance_shared_cursor(draft, *partition, Offset(0));  // creates GET's cursor, so that it moves to the new start
  advance_groups_to_start(draft, *partition);
  draft.put_partition(std::move(partition));
  return {};
}

Status fence_topic(Draft& draft, const FenceTopic& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.topic_id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (command.token() < before->token) return fail(ErrorCode::kTokenFenced, fmt::format("at least {}", before->token));
  if (command.token() == before->token) return {};
  auto partition = std::make_shared<PartitionInfo>(*before);
  partition->token = command.token();
  draft.put_partition(std::move(partition));
  return {};
}

Result<SegmentInfo> first_segment(const Draft& draft, Version index, std::uint32_t wanted, SegmentsLed& led_in_topic) {
  SegmentsLed load = draft.segments_led();
  if (draft.has(Feature::kTopicSpread)) {
    for (const auto& [node, count] : led_in_topic) load[node] += count << 32;  // outweighs all other topics
  }
  std::vector<NodeId> order = placement_order(draft.nodes(), least_loaded(draft.nodes(), load));
  if (!order.empty()) std::ranges::rotate(order, order.end() - 1);  // the least loaded node itself leads
  spread_over_racks(draft.nodes(), order);
  order_followers(draft, order, wanted);
  add_draining_nodes(draft, order);
  Result<SegmentInfo> segment = new_segment(draft, index, SegmentId(0), Offset(0), std::move(order), wanted);
  if (segment) ++led_in_topic[segment->leader];
  return segment;
}

Result<SegmentInfo> next_segment(const Draft& draft, Version index, const PartitionInfo& partition, Offset base,
                                 const std::vector<NodeId>& avoid) {
  return new_segment(draft, index, SegmentId(partition.last().id.value() + 1), base,
                     next_candidates(draft, partition, avoid), partition.topic->replicas_wanted);
}

void write_segment(const SegmentInfo& segment, Snapshot::Segment& written) {
  written.set_id(segment.id.value());
  written.set_base(segment.base.value());
  written.set_end(segment.end.value());
  written.set_epoch(segment.epoch.value());
  written.set_first_epoch(segment.first_epoch.value());
  written.set_transferred_end(segment.transferred_end.value());
  written.set_state(static_cast<std::uint32_t>(segment.state));
  written.set_leader(segment.leader.value());
  for (const NodeId replica : segment.replicas) written.add_replicas(replica.value());
  written.set_seal_epoch(segment.seal_epoch.value());
  written.set_recoverer(segment.recoverer.value());
  written.set_lose_data(segment.lose_data);
  written.set_hash(segment.hash);
  written.set_bytes(segment.bytes);
  written.set_latest_ms(segment.latest_ms);
  if (segment.upload) *written.mutable_upload() = *segment.upload;
  written.set_evicted(segment.evicted);
  for (const Discard& discard : segment.discards) {
    Snapshot::Discard& to_discard = *written.add_discards();
    to_discard.set_node_id(discard.node.value());
    to_discard.set_version(discard.version);
  }
  written.set_discarded(segment.discarded);
  written.set_last_input(segment.last_input.value());
}

Result<SegmentInfo> read_segment(const Snapshot::Segment& from) {
  if (from.state() > static_cast<std::uint32_t>(SegmentState::kSealed)) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("snapshot: segment {} has the unknown state {}", from.id(), from.state()));
  }
  SegmentInfo segment{.id = SegmentId(from.id()),
                      .base = Offset(from.base()),
                      .end = Offset(from.end()),
                      .epoch = Epoch(from.epoch()),
                      .state = static_cast<SegmentState>(from.state()),
                      .leader = NodeId(from.leader()),
                      .seal_epoch = Epoch(from.seal_epoch()),
                      .recoverer = NodeId(from.recoverer()),
                      .lose_data = from.lose_data(),
                      .hash = from.hash(),
                      .bytes = from.bytes(),
                      .latest_ms = from.latest_ms(),
                      .discarded = from.discarded(),
                      .last_input = SegmentId(from.last_input())};
  for (const Snapshot::Discard& discard : from.discards()) {
    segment.discards.push_back({.node = NodeId(discard.node_id()), .version = discard.version()});
  }
  segment.first_epoch = Epoch(from.first_epoch());
  segment.transferred_end = Offset(from.transferred_end());
  for (const std::uint64_t replica : from.replicas()) segment.replicas.emplace_back(replica);
  if (from.has_upload()) segment.upload = std::make_shared<const Upload>(from.upload());
  segment.evicted = from.evicted();
  return segment;
}

Result<SegmentList> restore_segments(Draft& draft, const Snapshot::Topic& from) {
  std::vector<SegmentInfo> segments;
  for (const Snapshot::Segment& segment : from.segments()) {
    WALRUS_ASSIGN(segments.emplace_back(), read_segment(segment));
    if (segments.back().lost()) ++draft.lost_segments_for_writing();
  }
  return SegmentList(std::move(segments));
}

std::string broken_segments(const Draft& draft, const PartitionInfo& partition) {
  if (partition.segments.empty()) return fmt::format("topic {} has no segment", partition.name);
  for (std::size_t i = 0; i < partition.segments.size(); ++i) {
    const SegmentInfo& segment = partition.segments[i];
    const bool is_last = i + 1 == partition.segments.size();
    if (!is_last && !segment.sealed()) return fmt::format("I7: {} has a segment after an open one", partition.name);
    if (segment.sealed() && segment.end < segment.base) {
      return fmt::format("I2: {} ends before its base", partition.name);
    }
    if (segment.epoch.value() > draft.version()) return fmt::format("{} has an epoch from the future", partition.name);
    if ((segment.state == SegmentState::kSealing) != (segment.seal_epoch != Epoch())) {
      return fmt::format("{}: a seal epoch without a seal under way, or the reverse", partition.name);
    }
    for (const Discard& discard : segment.discards) {
      if (segment.has_replica(discard.node)) {
        return fmt::format("I8: {} lists a holder whose copy is to be discarded", partition.name);
      }
    }
    if (segment.replicas.empty() && !segment.sealed()) {
      return fmt::format("{} is open without replicas", partition.name);
    }
    if (segment.cleaned() != (i < partition.segments.cleaned().size())) {
      return fmt::format("{} has a cleaned segment that is not at its front", partition.name);
    }
    if (is_last) break;
    const SegmentInfo& next = partition.segments[i + 1];
    if (next.base != segment.end) return fmt::format("I6: {} has a gap or an overlap", partition.name);
    if (next.number() <= segment.number() || (!next.cleaned() && next.id.value() != segment.number().value() + 1)) {
      return fmt::format("{} misses a segment", partition.name);
    }
    if (next.epoch <= segment.epoch) return fmt::format("{}: an epoch does not grow", partition.name);
  }
  return {};
}

}  // namespace walrus::metadata
