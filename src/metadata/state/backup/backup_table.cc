#include "metadata/state/backup/backup_table.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::metadata {
namespace {

constexpr int kMaxAncestors = 256;

void drop_checkpoint(Backup& backup) {
  backup.state.clear_in_flight();
  backup.state.clear_cuts();
  backup.frozen.reset();
  backup.replaced.clear();
}

Status report_node_bucket(Draft& draft, const NodeBucket& report) {
  const NodeInfo* const node = draft.find_node(NodeId(report.node_id()));
  if (node == nullptr || node->incarnation != report.incarnation()) {
    return fail(ErrorCode::kConflict, "another disk by now");
  }
  Backup& backup = draft.backup_for_writing();
  auto& nodes = *backup.state.mutable_nodes();
  const auto found = std::find_if(nodes.begin(), nodes.end(),
                                  [&](const NodeBucket& each) { return each.node_id() == report.node_id(); });
  (found != nodes.end() ? *found : *nodes.Add()) = report;
  if (!bucket_is_usable(draft)) drop_checkpoint(backup);
  return {};
}

/// Segments that a node holds are uploaded again. The other segments stay in their old timeline until they are copied.
void forget_held_uploads(Draft& draft) {
  std::vector<PartitionPtr> partitions;
  for (const View::Stripe& stripe : draft.stripes()) {
    for (const auto& [name, partition] : stripe.partitions) partitions.push_back(partition);
  }
  for (const PartitionPtr& before : partitions) {
    auto partition = std::make_shared<PartitionInfo>(*before);
    std::vector<SegmentInfo> segments(before->segments.begin(), before->segments.end());
    for (SegmentInfo& segment : segments) {
      if (!segment.remote()) segment.upload.reset();
    }
    partition->segments = SegmentList(std::move(segments));
    draft.put_partition(std::move(partition));
  }
}

/// Records that the cluster, with its present directories, is the original one of its timeline.
void accept_directories(BackupState& state) {
  for (NodeDirectory& directory : *state.mutable_directories()) {
    directory.clear_copied();
    directory.set_known(true);
  }
}

Status begin_timeline(Draft& draft, const ChangeBackup::BeginTimeline& command) {
  const BackupState before = draft.backup().state;
  const bool agreed = command.location().empty() || all_nodes_name(draft, command.location());
  if (before.timeline() != command.previous() || !agreed) return fail(ErrorCode::kConflict, "the bucket has changed");
  Backup& backup = draft.backup_for_writing();
  drop_checkpoint(backup);
  backup.state.set_location(command.location());
  if (command.location().empty()) return {};
  backup.state.set_timeline(command.timeline());
  backup.state.clear_recovery_point_ms();
  backup.state.clear_kept_from();
  backup.state.clear_pins();
  backup.state.clear_claim();
  backup.state.clear_copies();
  backup.state.clear_holds();
  backup.state.clear_successors();
  backup.state.clear_unrelated();
  backup.state.clear_last_complete();
  backup.state.clear_only_writer();
  backup.state.clear_fork();
  if (command.has_fork()) *backup.state.mutable_fork() = command.fork();
  accept_directories(backup.state);
  if (before.timeline() == 0) return {};
  auto& ancestors = *backup.state.mutable_ancestors();
  if (ancestors.size() >= kMaxAncestors) ancestors.erase(ancestors.begin());
  ancestors.Add(before.timeline());
  forget_held_uploads(draft);
  return {};
}

/// Another writer's sweep may delete an upload until a later claim is confirmed, so until then the upload does not
/// replace the only copy of a segment.
Status stage_copy(Draft& draft, const Upload& upload) {
  if (draft.backup().state.copies_size() >= kMaxUnconfirmedCopies) {
    return fail(ErrorCode::kConflict, "too many copies wait for a claim");
  }
  *draft.backup_for_writing().state.add_copies() = upload;
  return {};
}

Status record_upload(Draft& draft, Version index, const Upload& upload, bool confirmed) {
  const PartitionPtr before = draft.find_partition(PartitionId(upload.partition()));
  const auto position = before ? before->segments.position_of(SegmentId(upload.segment())) : std::nullopt;
  if (!position) return fail(ErrorCode::kConflict, "the segment is gone");
  const SegmentInfo& old = before->segments[*position];
  if (upload.timeline() != draft.backup().state.timeline() ||
      (old.upload && old.upload->recorded() > upload.version())) {
    return fail(ErrorCode::kConflict, "another upload was recorded since this one began");
  }
  if (old.sealed() && Offset(upload.end()) == old.base && upload.producers_bytes() > 0) {
    return fail(ErrorCode::kConflict, "only an open segment has an upload without records");
  }
  // With this refusal, a checkpoint that does not list an older shared object proves that no later checkpoint lists it.
  if (upload.has_shared() && upload.version() < draft.backup().state.last_begun()) {
    return fail(ErrorCode::kConflict, "another checkpoint has begun since the upload");
  }
  auto recorded = std::make_shared<Upload>(upload);
  recorded->set_recorded(index);
  auto partition = std::make_shared<PartitionInfo>(*before);
  SegmentInfo& segment = partition->segments.change(*position);
  segment.upload = std::move(recorded);
  if (old.remote() && !segment.fully_uploaded()) return fail(ErrorCode::kConflict, "the bucket has the only copy");
  if (old.remote() && !confirmed) return stage_copy(draft, *segment.upload);
  if (old.lost() && !segment.lost()) --draft.lost_segments_for_writing();
  if (upload.objects() == 0 && draft.has(Feature::kCheckedUploads)) {
    Backup& backup = draft.backup_for_writing();
    drop_checkpoint(backup);  // it may have the damaged upload
    backup.state.set_upload_given_up(index);
    backup.state.set_last_requested(index);
  }
  draft.put_partition(std::move(partition));
  return {};
}

Status evict_segments(Draft& draft, Version index, const ChangeBackup::Evict& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.partition()));
  if (before == nullptr) return fail(ErrorCode::kTopicNotFound);
  if (!bucket_is_usable(draft)) return fail(ErrorCode::kUnavailable, "not all nodes reach the bucket");
  auto partition = std::make_shared<PartitionInfo>(*before);
  for (const std::uint64_t id : command.segments()) {
    const auto position = partition->segments.position_of(SegmentId(id));
    if (!position || !partition->segments[*position].evictable()) {
      return fail(ErrorCode::kConflict, "a segment is not in the bucket");
    }
    const auto& upload = partition->segments[*position].upload;
    if (draft.has(Feature::kBucketClaims) && upload && upload->recorded() > draft.backup().state.confirmed()) continue;
    if (command.read_back() != 0 && upload && upload->recorded() > command.read_back()) continue;
    partition->segments.evict(*position);
  }
  partition->last_eviction = index;
  draft.put_partition(std::move(partition));
  return {};
}

Status recall_segment(Draft& draft, Version index, const ChangeBackup::Recall& command) {
  const PartitionPtr before = draft.find_partition(PartitionId(command.partition()));
  const auto position = before ? before->segments.position_of(SegmentId(command.segment())) : std::nullopt;
  if (!position || !before->segments[*position].evicted) return fail(ErrorCode::kConflict, "it is not evicted");
  auto partition = std::make_shared<PartitionInfo>(*before);
  partition->segments.recall(*position);
  SegmentInfo& segment = partition->segments.change(*position);
  segment.discarded = index;  // the files of a copy from before the eviction may be deleted
  if (segment.upload && segment.hash != command.hash()) {
    auto upload = std::make_shared<Upload>(*segment.upload);
    upload->set_hash(command.hash());
    upload->set_recorded(index);  // an upload in flight has the other hash
    segment.hash = command.hash();
    segment.upload = std::move(upload);
  }
  draft.put_partition(std::move(partition));
  return {};
}

Status begin_checkpoint(Draft& draft, Version index, const ChangeBackup::BeginCheckpoint& command) {
  if (!bucket_is_usable(draft) || draft.backup().state.last_begun() != command.previous()) {
    return fail(ErrorCode::kConflict, "another checkpoint has begun, or not all nodes reach the bucket");
  }
  Backup& backup = draft.backup_for_writing();
  drop_checkpoint(backup);
  backup.state.set_in_flight(index);
  backup.state.set_last_begun(index);
  backup.state.set_passed_ms(backup.state.passed_ms() + command.passed_ms());
  return {};
}

Status report_cuts(Draft& draft, const ChangeBackup::ReportCuts& command) {
  const BackupState& state = draft.backup().state;
  if (state.in_flight() == 0 || state.in_flight() != command.checkpoint()) {
    return fail(ErrorCode::kConflict, "the checkpoint has ended");
  }
  if (std::cmp_greater(state.cuts_size(), 4 * draft.partition_count())) {
    return fail(ErrorCode::kConflict, "too many cuts");
  }
  draft.backup_for_writing().state.mutable_cuts()->MergeFrom(command.cuts());
  return {};
}

Status end_checkpoint(Draft& draft, const ChangeBackup::EndCheckpoint& command) {
  if (draft.backup().state.in_flight() != command.checkpoint()) {
    return fail(ErrorCode::kConflict, "the checkpoint has ended");
  }
  Backup& backup = draft.backup_for_writing();
  drop_checkpoint(backup);
  if (command.recovery_point_ms() == 0) return {};
  // Deletions may still rely on a checkpoint that needs lost records: it has all that the nodes have.
  if (all_lost_records(draft).empty()) backup.state.set_recovery_point_ms(command.recovery_point_ms());
  if (draft.has(Feature::kBucketClaims)) backup.state.set_last_complete(command.checkpoint());
  return {};
}

Status expire_checkpoints(Draft& draft, Version before) {
  BackupState& state = draft.backup_for_writing().state;
  state.set_kept_from(std::max(state.kept_from(), before));
  auto& pins = *state.mutable_pins();
  pins.erase(
      std::remove_if(pins.begin(), pins.end(), [&](const BackupState::Pin& pin) { return pin.until() < before; }),
      pins.end());
  return {};
}

Status begin_claim(Draft& draft, Version index, const ChangeBackup::BeginClaim& command) {
  const BackupState& state = draft.backup().state;
  if (state.timeline() != command.timeline() || state.claim().token() != command.previous() || claim_in_flight(state)) {
    return fail(ErrorCode::kConflict, "another claim has begun");
  }
  BackupState::Claim& claim = *draft.backup_for_writing().state.mutable_claim();
  claim.set_number(claim.number() + 1);
  claim.set_token(command.token());
  claim.set_index(index);
  return {};
}

Status confirm_claim(Draft& draft, Version index, std::uint64_t token) {
  if (!claim_in_flight(draft.backup().state) || draft.backup().state.claim().token() != token) {
    return fail(ErrorCode::kConflict, "the claim has ended");
  }
  BackupState& state = draft.backup_for_writing().state;
  state.set_confirmed(state.claim().index());
  std::vector<Upload> covered;
  for (const Upload& copy : std::exchange(*state.mutable_copies(), {})) {
    if (copy.recorded() < state.confirmed()) {
      covered.push_back(copy);
    } else {
      *state.add_copies() = copy;
    }
  }
  for (const Upload& copy : covered) (void)record_upload(draft, index, copy, true);  // its segment may be gone
  return {};
}

/// A witness that is still in its place shows that this is the original cluster: the other directories were only moved,
/// or added.
Status report_directory(Draft& draft, const NodeDirectory& report) {
  const NodeInfo* const node = draft.find_node(NodeId(report.node_id()));
  if (node == nullptr || node->incarnation != report.incarnation()) {
    return fail(ErrorCode::kConflict, "another disk by now");
  }
  BackupState& state = draft.backup_for_writing().state;
  auto& all = *state.mutable_directories();
  const bool is_first =
      std::ranges::none_of(all, [](const NodeDirectory& each) { return is_witness(each) || each.copied(); });
  const auto found = std::find_if(all.begin(), all.end(),
                                  [&](const NodeDirectory& each) { return each.node_id() == report.node_id(); });
  NodeDirectory& own = found != all.end() ? *found : *all.Add();
  if (own.node_id() == 0 || own.incarnation() != report.incarnation()) {
    own = report;
    own.set_known(is_first);
  } else if (own.born_ns() != report.born_ns()) {
    own.set_copied(own.copied() || (own.born_ns() != 0 && report.born_ns() != 0));
    own.set_known(is_first);
    own.set_born_ns(report.born_ns());
  } else if (is_witness(own)) {
    accept_directories(state);
  }
  return {};
}

Status report_others(Draft& draft, const ChangeBackup::ReportOthers& command) {
  if (draft.backup().state.timeline() != command.timeline()) return fail(ErrorCode::kConflict, "another timeline");
  BackupState& state = draft.backup_for_writing().state;
  *state.mutable_holds() = command.holds();
  *state.mutable_successors() = command.successors();
  *state.mutable_unrelated() = command.unrelated();
  if (command.left_is_gone()) state.clear_fork();
  return {};
}

}  // namespace

Status change_backup(Draft& draft, Version index, const ChangeBackup& command) {
  switch (command.kind_case()) {
    case ChangeBackup::kNode:
      return report_node_bucket(draft, command.node());
    case ChangeBackup::kBeginTimeline:
      return begin_timeline(draft, command.begin_timeline());
    case ChangeBackup::kUpload:
      return record_upload(draft, index, command.upload(), !draft.has(Feature::kBucketClaims));
    case ChangeBackup::kSharedUploads:
      // If an upload is refused, its uploader notices that at its next scan.
      for (const Upload& upload : command.shared_uploads().uploads()) (void)record_upload(draft, index, upload, false);
      return {};
    case ChangeBackup::kRecall:
      return recall_segment(draft, index, command.recall());
    case ChangeBackup::kEvict:
      return evict_segments(draft, index, command.evict());
    case ChangeBackup::kBeginCheckpoint:
      return begin_checkpoint(draft, index, command.begin_checkpoint());
    case ChangeBackup::kCuts:
      return report_cuts(draft, command.cuts());
    case ChangeBackup::kEndCheckpoint:
      return end_checkpoint(draft, command.end_checkpoint());
    case ChangeBackup::kExpireBefore:
      return expire_checkpoints(draft, command.expire_before());
    case ChangeBackup::kBeginClaim:
      return begin_claim(draft, index, command.begin_claim());
    case ChangeBackup::kConfirmClaim:
      return confirm_claim(draft, index, command.confirm_claim());
    case ChangeBackup::kDirectory:
      return report_directory(draft, command.directory());
    case ChangeBackup::kOthers:
      return report_others(draft, command.others());
    case ChangeBackup::kRequestCheckpoint:
      draft.backup_for_writing().state.set_last_requested(index);
      return {};
    case ChangeBackup::kWatchMs:
      draft.backup_for_writing().state.set_watch_ms(command.watch_ms());
      return {};
    case ChangeBackup::kOnlyWriter:
      draft.backup_for_writing().state.set_only_writer(index);
      return {};
    case ChangeBackup::kLost:
      return add_lost_records(draft, index, command.lost());
    case ChangeBackup::kFound:
      return narrow_lost_records(draft, index, command.found());
    case ChangeBackup::kScrub:
      *draft.backup_for_writing().state.mutable_scrub() = command.scrub();
      return {};
    case ChangeBackup::kRequestScrub:
      draft.backup_for_writing().state.set_scrub_requested(index);
      return {};
    case ChangeBackup::kUnrivalled:
      draft.backup_for_writing().state.set_unrivalled(
          std::max(draft.backup().state.unrivalled(), command.unrivalled()));
      return {};
    case ChangeBackup::kRestore:
    case ChangeBackup::KIND_NOT_SET:
      break;
  }
  return fail(ErrorCode::kInvalidArgument, "an empty change");
}

void abandon_checkpoint(Draft& draft) {
  if (draft.backup().state.in_flight() != 0) drop_checkpoint(draft.backup_for_writing());
}

std::string broken_backup(const Draft&, const PartitionInfo& partition) {
  for (const SegmentInfo& segment : partition.segments) {
    if (!segment.evicted || (segment.evictable() && segment.replicas.empty())) continue;
    return fmt::format("S1: {} segment {} is evicted, but not in the bucket alone", partition.name, segment.id);
  }
  return {};
}

}  // namespace walrus::metadata
