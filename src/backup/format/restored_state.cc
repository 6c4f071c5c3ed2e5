#include "backup/format/restored_state.h"

#include <algorithm>
#include <map>

#include "base/code_probe.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/leader_epochs.h"
#include "metadata/state/partitions/segment_table.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;
using KeptRange = metadata::StoredCheckpoint::Range;
using PartitionsById = std::map<std::uint64_t, const Snapshot::Topic*>;

Result<Snapshot> settled(const metadata::StoredCheckpoint& checkpoint) {
  metadata::ClusterState state;
  WALRUS_TRY(state.restore(checkpoint.state().SerializeAsString()));
  if (state.version() >> (kCreationIndexBits - 1) != 0) {
    return fail(ErrorCode::kCorrupt, "the checkpoint's version is too high");
  }
  for (const KeptRange& range : checkpoint.ranges()) {
    if (!range.deleted() || !state.view()->find_topic(PartitionId(range.partition()))) continue;
    metadata::Command command;
    command.mutable_delete_topic()->set_topic_id(range.partition());
    WALRUS_TRY(state.apply(state.version() + 1, command));
  }
  for (const Snapshot::TransactionalId& id : checkpoint.state().transactional_ids()) {
    code_probe<"a checkpoint is restored with an unfinished transaction">(id.unfinished_size() > 0);
    metadata::Command command;
    auto& change = *command.mutable_change_transactions()->add_changes();
    *change.mutable_producer() = id.producer();
    change.mutable_abort()->set_serial(id.serial());  // no effect unless the transaction is open
    WALRUS_TRY(state.apply(state.version() + 1, command));
  }
  Snapshot snapshot;
  snapshot.ParseFromString(state.snapshot());
  return snapshot;
}

/// The segment up to `end`, with no replica.
Result<metadata::SegmentInfo> in_bucket(const Snapshot::Segment& from, Offset end) {
  WALRUS_ASSIGN(const metadata::SegmentInfo old, metadata::read_segment(from));
  metadata::SegmentInfo segment{.id = old.id,
                                .base = old.base,
                                .end = end,
                                .epoch = old.epoch,
                                .state = metadata::SegmentState::kSealed,
                                .leader = old.leader,
                                .last_input = old.last_input};
  segment.evicted = !old.lost();
  if (end == old.base || old.lost()) return segment;
  if (end < old.base || old.uploaded_end() < end) {
    return fail(ErrorCode::kCorrupt, "the checkpoint lacks a segment's upload");
  }
  auto upload = std::make_shared<metadata::Upload>(*old.upload);
  upload->set_end(end.value());
  segment.hash = upload->hash();
  segment.bytes = upload->bytes();
  segment.latest_ms = upload->latest_ms();
  segment.upload = std::move(upload);
  return segment;
}

Status cut_segments(Snapshot::Topic& partition, const KeptRange& range) {
  const auto segments = partition.segments();
  partition.clear_segments();
  std::uint64_t next_id = segments.rbegin()->id() + 1;
  for (const Snapshot::Segment& old : segments) {
    const std::uint64_t end = &old == &*segments.rbegin() ? range.end() : std::min(old.end(), range.end());
    if (end <= range.start() || old.base() >= range.end()) continue;
    WALRUS_ASSIGN(const metadata::SegmentInfo segment, in_bucket(old, Offset(end)));
    metadata::write_segment(segment, *partition.add_segments());
    next_id = segment.number().value() + 1;
  }
  Snapshot::Segment& open = *partition.add_segments();
  open.set_id(next_id);
  open.set_base(range.end());
  open.set_end(range.end());
  // If no record of the open segment is restored, its upload may still be needed for its producer snapshot.
  const metadata::Upload& last = segments.rbegin()->upload();
  const bool has_only_producers = last.end() == range.end() && last.end() == segments.rbegin()->base();
  if ((partition.segments_size() == 1 || has_only_producers) && range.end() > 0 && last.producers_bytes() > 0 &&
      last.end() >= range.end()) {
    *open.mutable_upload() = last;
    open.mutable_upload()->set_end(range.end());
    open.mutable_upload()->clear_bytes();
  }
  partition.set_first_kept(range.start());
  return {};
}

Status cut_partition(Snapshot::Topic& partition, const KeptRange& range, std::int64_t now_ms) {
  if (range.start() > range.end()) return fail(ErrorCode::kCorrupt, "a partition ends before its start");
  metadata::end_all_epochs(partition, Offset(range.end()), now_ms);
  if (range.has_earlier()) {
    code_probe<"a partition is restored as an earlier checkpoint had it">();
    if (range.earlier().segments().empty()) return fail(ErrorCode::kCorrupt, "a partition has no segment");
    *partition.mutable_segments() = range.earlier().segments();
    partition.clear_cleaning();
    if (range.earlier().has_cleaning()) *partition.mutable_cleaning() = range.earlier().cleaning();
  }
  WALRUS_TRY(cut_segments(partition, range));
  if (partition.has_cleaning()) {
    partition.mutable_cleaning()->clear_plan();
    partition.mutable_cleaning()->clear_staged();
  }
  for (Snapshot::Group& group : *partition.mutable_groups()) {
    const std::uint64_t offset = std::clamp(group.offset(), range.start(), range.end());
    if (group.has_queue()) group.mutable_queue()->clear_leases();
    if (group.has_queue() && (offset != group.offset() || range.behind())) {
      group.mutable_queue()->clear_done();
      group.mutable_queue()->clear_failures();
    }
    group.set_offset(offset);
  }
  return {};
}

void fit_consumer_group(Snapshot::ConsumerGroup& group, const PartitionsById& partitions) {
  group.clear_coordinator();
  group.clear_members();
  group.clear_members_pieces();
  for (Snapshot::ConsumerPosition& position : *group.mutable_positions()) {
    position.set_leader_epoch(-1);
    if (static_cast<std::int64_t>(position.offset()) < 0) continue;
    position.set_offset(std::min(position.offset(), partitions.at(position.log())->restored_end()));
  }
}

void fit_transaction(Snapshot::Transaction& transaction, const PartitionsById& partitions) {
  for (int i = 0; i < transaction.partitions_size(); ++i) {
    const Snapshot::Topic& partition = *partitions.at(transaction.partitions(i));
    transaction.set_from_segments(i, first_segment_from(partition, transaction.from_segments(i)));
  }
}

}  // namespace

std::uint64_t first_segment_from(const Snapshot::Topic& partition, std::uint64_t began) {
  const auto& segments = partition.segments();
  const auto first = std::find_if(segments.begin(), segments.end() - 1, [began](const Snapshot::Segment& each) {
    return SegmentId(each.id()) < metadata::kFirstCleanedId && each.id() >= began;
  });
  return first->id();
}

Result<Snapshot> restored_state(const metadata::StoredCheckpoint& checkpoint, std::int64_t now_ms) {
  WALRUS_ASSIGN(Snapshot snapshot, settled(checkpoint));
  std::map<std::uint64_t, const KeptRange*> ranges;
  for (const KeptRange& range : checkpoint.ranges()) ranges[range.partition()] = &range;
  PartitionsById partitions;
  for (Snapshot::Topic& partition : *snapshot.mutable_topics()) {
    if (!ranges.contains(partition.id())) {
      return fail(ErrorCode::kCorrupt, "the checkpoint has no end for " + partition.name());
    }
    WALRUS_TRY(cut_partition(partition, *ranges[partition.id()], now_ms));
    partition.clear_deleted_at();
    partitions[partition.id()] = &partition;
  }
  for (Snapshot::PartitionAborts& aborts : *snapshot.mutable_aborts()) {
    const KeptRange& range = *ranges.at(aborts.partition());
    if (range.has_earlier()) *aborts.mutable_entries() = range.earlier_aborts().entries();
  }
  for (Snapshot::ConsumerGroup& group : *snapshot.mutable_consumer_groups()) fit_consumer_group(group, partitions);
  for (Snapshot::TransactionalId& id : *snapshot.mutable_transactional_ids()) {
    for (Snapshot::Transaction& transaction : *id.mutable_unfinished()) fit_transaction(transaction, partitions);
  }
  metadata::pause_restored_mirrors(snapshot);
  snapshot.clear_nodes();
  snapshot.clear_deleted_topics();
  return snapshot;
}

}  // namespace walrus::backup
