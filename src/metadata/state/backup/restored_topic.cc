#include "metadata/state/backup/restored_topic.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <memory>

#include "base/limits.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_group_store.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/cursor_table.h"
#include "metadata/state/partitions/segment_table.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/transactions/transaction_index.h"

namespace walrus::metadata {
namespace {

/// The new id of each partition, by its id in the checkpoint; 0 for an unknown one.
using NewIds = std::map<std::uint64_t, std::uint64_t>;

/// Pins the restored objects. Existing checkpoints may not list them, and so cannot prove that nobody needs them.
void pin_uploads(Draft& draft, Version index, Snapshot& content) {
  std::map<std::uint64_t, Version> folders;  // with the oldest shared object that each needs
  for (Snapshot::Topic& partition : *content.mutable_topics()) {
    for (Snapshot::Segment& segment : *partition.mutable_segments()) {
      if (!segment.has_upload()) continue;
      segment.mutable_upload()->set_recorded(index);
      const Upload& upload = segment.upload();
      Version& shared_from = folders[upload.partition()];
      if (upload.has_shared() && (shared_from == 0 || upload.version() < shared_from)) shared_from = upload.version();
    }
  }
  for (const auto& [folder, shared_from] : folders) {
    BackupState::Pin& pin = *draft.backup_for_writing().state.add_pins();
    pin.set_partition(folder);
    pin.set_until(index);
    pin.set_shared_from(shared_from);
  }
}

/// A cursor that still stands at the former start goes back to its offset in the checkpoint. Its generation stays, so
/// that a leader at which it has just read on can still store it. A work queue would forget which records are done.
void rewind_cursors(Draft& draft, const PartitionInfo& before, Offset start, const Snapshot::Topic& from) {
  if (!draft.has(Feature::kRestoredSharedCursor)) return;
  std::map<std::string, Offset> targets{{std::string(kSharedGroup), Offset(from.shared_cursor())}};
  for (const Snapshot::Group& then : from.groups()) targets[then.name()] = Offset(then.offset());
  for (const auto& [name, target] : targets) {
    if (!draft.groups(before)->contains(name)) continue;
    GroupInfo cursor = draft.groups(before)->get(name);
    if (cursor.queue || cursor.mirrored || cursor.offset > before.start()) continue;
    cursor.offset = std::min(cursor.offset, std::max(target, start));
    put_cursor(draft, before, name, std::move(cursor));
  }
}

Status undo_trim(Draft& draft, Version index, const Snapshot::Topic& from, const Snapshot& content) {
  const PartitionPtr before = draft.find_partition(PartitionId(from.id()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (!before->segments.cleaned().empty() || before->cleaning->pass) {
    return fail(ErrorCode::kConflict, "it is being compacted");
  }
  std::vector<SegmentInfo> segments;
  for (const Snapshot::Segment& segment : from.segments()) {
    WALRUS_ASSIGN(segments.emplace_back(), read_segment(segment));
    if (segments.back().lost()) ++draft.lost_segments_for_writing();
  }
  segments.insert(segments.end(), before->segments.begin(), before->segments.end());
  auto partition = std::make_shared<PartitionInfo>(*before);
  partition->segments = SegmentList(std::move(segments));
  partition->first_kept = std::min(before->first_kept, Offset(from.first_kept()));
  partition->last_eviction = index;
  rewind_cursors(draft, *before, partition->start(), from);
  if (shared_cursor_follows_start(draft, *before, before->start())) {
    GroupInfo shared = draft.groups(*before)->get(kSharedGroup);
    shared.offset = partition->start();
    put_cursor(draft, *before, std::string(kSharedGroup), std::move(shared));
  }
  draft.put_partition(std::move(partition));
  for (const Snapshot::PartitionAborts& aborts : content.aborts()) {
    if (aborts.partition() != from.id()) continue;
    AbortEntries& entries = draft.for_writing(partition_transactions_for_writing(draft, before->id).aborts);
    for (const AbortEntryMessage& entry : aborts.entries()) {
      if (Offset(entry.marker()) < before->segments.front().base) entries.push_back(AbortEntry::read(entry));
    }
  }
  return {};
}

Result<NewIds> create_partitions(Draft& draft, Version index, const std::string& name, const Snapshot& content) {
  const auto count = static_cast<std::size_t>(content.topics_size());
  if (name.empty() || name.size() > limits::kMaxTopicNameBytes) return fail(ErrorCode::kInvalidTopicName);
  if (count > limits::kMaxPartitions || draft.partition_count() + count > max_cluster_partitions(draft)) {
    return fail(ErrorCode::kRefused, "the cluster would have too many partitions");
  }
  NewIds ids;
  SegmentsLed led;
  for (const Snapshot::Topic& from : content.topics()) {
    const auto number = static_cast<std::uint32_t>(ids.size());
    Snapshot one;
    Snapshot::Topic& partition = *one.add_topics() = from;
    partition.set_id(ids[from.id()] = make_partition_id(index, number).value());
    partition.set_name(partition_name(name, number));
    partition.clear_mirror();
    partition.set_head(number == 0 ? 0 : index);
    if (draft.find_partition(partition.name())) return fail(ErrorCode::kExists, "there is a topic " + partition.name());
    if (partition.segments().empty()) return fail(ErrorCode::kInvalidArgument, "a partition has no segment");
    Snapshot::Segment& last = *partition.mutable_segments()->rbegin();
    WALRUS_ASSIGN(SegmentInfo open, first_segment(draft, index, std::max(1U, from.replicas_wanted()), led));
    open.id = SegmentId(last.id());
    open.base = open.end = Offset(last.base());
    if (last.has_upload()) open.upload = std::make_shared<const Upload>(last.upload());
    last.Clear();
    write_segment(open, last);
    WALRUS_TRY(restore_topics(draft, one));
  }
  return ids;
}

/// Transactions without their markers get a transactional id of their own, under which the new leaders write the
/// markers.
Status adopt_transactions(Draft& draft, Version index, NewIds& ids, Snapshot& content) {
  for (Snapshot::PartitionAborts& aborts : *content.mutable_aborts()) aborts.set_partition(ids[aborts.partition()]);
  for (Snapshot::TransactionalId& id : *content.mutable_transactional_ids()) {
    const auto live = draft.transactions().ids.find(id.producer().transactional_id());
    id.mutable_producer()->set_transactional_id(fmt::format("restored-{}-{}", index, id.producer().id()));
    id.set_changed(index);
    for (Snapshot::Transaction& transaction : *id.mutable_unfinished()) {
      if (live && live->open() != nullptr && live->serial == transaction.serial()) {
        return fail(ErrorCode::kRefused,
                    fmt::format("the transaction of {} is still open: try again when it has ended. To include its "
                                "records, first run walrus-cli bucket checkpoint",
                                *live->name));
      }
      for (std::uint64_t& partition : *transaction.mutable_partitions()) partition = ids[partition];
    }
  }
  return restore_transactions(draft, content);
}

Status adopt_offsets(Draft& draft, Version index, NewIds& ids, const Snapshot::ConsumerGroup& from) {
  const ConsumerGroupPtr before = find_consumer_group(draft, from.name());
  ConsumerGroup group = before ? *before : ConsumerGroup{.epoch = Epoch(index), .protocol_type = from.protocol_type()};
  for (const Snapshot::ConsumerPosition& one : from.positions()) {
    const ConsumerPositions::Change change{.position = {.partition = PartitionId(ids[one.log()]),
                                                        .offset = Offset(one.offset()),
                                                        .metadata = one.metadata(),
                                                        .committed_ms = one.committed_ms()}};
    group.positions.apply({&change, 1});
  }
  group.changed = index;
  find_topics(draft, group);
  put_consumer_group(draft, from.name(), std::make_shared<const ConsumerGroup>(std::move(group)));
  if (draft.has(Feature::kBudget) || draft.consumer_weight <= kFormerMaxPositions) return {};
  return fail(ErrorCode::kRefused, "the cluster would have too many committed offsets");
}

}  // namespace

bool shared_cursor_follows_start(const View& view, const PartitionInfo& partition, Offset start) {
  const GroupInfo shared = view.groups(partition)->get(kSharedGroup);
  return view.has(Feature::kRestoredSharedCursor) && shared.active_minutes == 0 && shared.offset <= start;
}

Status stage_restored_piece(Draft& draft, const ChangeBackup::RestorePiece& piece) {
  const BackupState& before = draft.backup().state;
  const bool continues = piece.id() == before.staged_id() && piece.position() == before.staged().size();
  if (piece.position() != 0 && !continues) return fail(ErrorCode::kConflict, "another restore has begun meanwhile");
  if (piece.position() + piece.bytes().size() > kMaxRestoredTopicBytes) {
    return fail(ErrorCode::kRefused, "the topic has too many segments");
  }
  BackupState& state = draft.backup_for_writing().state;
  state.set_staged_id(piece.id());
  state.mutable_staged()->erase(piece.position()).append(piece.bytes());
  return {};
}

Status restore_topic(Draft& draft, Version index, const std::string& bytes) {
  RestoredTopic topic;
  if (!topic.ParseFromString(bytes)) return fail(ErrorCode::kInvalidArgument, "the pieces are no topic");
  if (topic.timeline() != draft.backup().state.timeline() || topic.checkpoint() < draft.backup().state.kept_from()) {
    return fail(ErrorCode::kRefused, "the checkpoint has expired");
  }
  Snapshot& content = *topic.mutable_content();
  pin_uploads(draft, index, content);
  if (topic.in_place()) {
    for (const Snapshot::Topic& partition : content.topics()) WALRUS_TRY(undo_trim(draft, index, partition, content));
    return {};
  }
  WALRUS_ASSIGN(NewIds ids, create_partitions(draft, index, topic.name(), content));
  for (const Snapshot::ConsumerGroup& group : content.consumer_groups()) {
    WALRUS_TRY(adopt_offsets(draft, index, ids, group));
  }
  return adopt_transactions(draft, index, ids, content);
}

}  // namespace walrus::metadata
