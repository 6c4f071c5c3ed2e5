#include "backup/service/checkpointer.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "backup/format/catalog.h"
#include "backup/service/checkpoint_plan.h"
#include "backup/service/claim.h"
#include "backup/service/missing_uploads.h"
#include "backup/service/upload_repair.h"
#include "base/log.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/cluster_state.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::backup {
namespace {

constexpr auto kProgressPoll = std::chrono::milliseconds(100);
constexpr auto kCutTimeout = std::chrono::seconds(5);
constexpr auto kMinUploadTimeout = std::chrono::seconds(60);
/// A trim waits for its checkpoint, so the listing of a large bucket is cut short.
constexpr auto kListingTime = std::chrono::seconds(3);
/// So is the download of a large topic, whose deletion a client waits for.
constexpr auto kReadBackTime = std::chrono::seconds(3);
constexpr int kPollPauseFactor = 10;
/// Until the timeline has had this many claims, each checkpoint first looks for checkpoints written by a copy of this
/// cluster from before the upgrade. Later only the sweep looks for them.
constexpr std::uint64_t kClaimsWithListing = 1'000;

/// Only one thread at a time uses the checkpoint: the flow's, or that of the work that the flow waits for.
using CheckpointPtr = std::shared_ptr<metadata::StoredCheckpoint>;

std::string name_of(const Context& context, PartitionId id) {
  const metadata::PartitionPtr partition = context.metadata.view()->find_partition(id);
  return partition ? partition->name : fmt::format("the deleted partition {}", id);
}

/// Waits until the bucket has all that the checkpoint needs, or until waiting longer would not help.
io::Flow<Result<CheckpointProgress>> await_uploads(const Context& context, metadata::Version version,
                                                   CheckpointPtr checkpoint) {
  const io::TimePoint began = context.loop.now();
  const io::Duration timeout = std::max<io::Duration>(context.options.interval, kMinUploadTimeout);
  for (;;) {
    const io::TimePoint now = context.loop.now();
    const metadata::ViewPtr view = context.metadata.view();
    if (view->backup().state.in_flight() != version || !view->backup().frozen) co_return fail(ErrorCode::kConflict);
    if (!checkpoint->has_state()) {
      co_await context.bucket.compute([checkpoint, frozen = view->backup().frozen] {
        return checkpoint->mutable_state()->ParseFromString(frozen->snapshot());
      });
      continue;
    }
    CheckpointProgress progress =
        co_await context.bucket.compute([checkpoint, view] { return update_checkpoint(*checkpoint, *view); });
    const bool has_all = progress.behind == 0 && !progress.awaits_producers;
    if (has_all || now - began >= (progress.hopeful > 0 ? timeout : kCutTimeout)) co_return progress;
    co_await io::delay(context.loop, kProgressPoll + kPollPauseFactor * (context.loop.now() - now));
  }
}

/// Lets the `torn` partitions fall back to the last complete checkpoint. That is safe: no sweep deletes it, or what it
/// needs, before a later complete checkpoint has expired the one that is written here.
io::Flow<Status> mend_torn(const Context& context, CheckpointPtr checkpoint, std::set<PartitionId> torn) {
  WALRUS_CO_ASSIGN(auto names, co_await list_checkpoints(context.bucket, checkpoint->state().backup().timeline()));
  std::erase_if(names, [&](const CheckpointName& name) {
    return !name.complete || name.version >= checkpoint->state().version();
  });
  metadata::StoredCheckpoint last_complete;
  if (!names.empty()) {
    WALRUS_CO_ASSIGN(last_complete, co_await read_checkpoint(context.bucket, names.back()));
  }
  const auto mended = co_await context.bucket.compute(
      [checkpoint, torn, earlier = std::move(last_complete)] { return fall_back(*checkpoint, torn, earlier); });
  if (mended) co_return Status();
  co_return fail(
      ErrorCode::kUnavailable,
      fmt::format("none is written while {} is not uploaded, since transactions may tie other partitions to it",
                  name_of(context, mended.error())));
}

using SavedDeletions = std::vector<std::pair<std::string, metadata::Command>>;

/// As DeletionHold::open_transaction, for the `state` of a checkpoint.
bool had_open_transaction(const metadata::Snapshot& state, const metadata::View& view,
                          const metadata::Snapshot::Topic& topic) {
  const auto is_of_topic = [&](std::uint64_t id) {
    const metadata::PartitionPtr partition = view.find_partition(PartitionId(id));
    return partition && partition->topic->id.value() == topic.id();
  };
  return std::ranges::any_of(state.transactional_ids(), [&](const metadata::Snapshot::TransactionalId& id) {
    if (id.unfinished().empty() || id.begun() > topic.deleted_at()) return false;
    const metadata::Snapshot::Transaction& last = *id.unfinished().rbegin();
    return last.outcome() == std::to_underlying(metadata::Outcome::kNone) &&
           std::ranges::any_of(last.partitions(), is_of_topic);
  });
}

/// The deletions that this checkpoint has all records of, but that the controller would not complete: it waits for a
/// complete checkpoint, after which no transaction has ended in the topic.
SavedDeletions deletions_saved_by(const metadata::StoredCheckpoint& checkpoint, bool is_complete,
                                  const metadata::View& view) {
  SavedDeletions saved;
  for (const metadata::Snapshot::Topic& topic : checkpoint.state().topics()) {
    if (topic.deleted_at() == 0 || is_behind_in(checkpoint, topic.id())) continue;
    const metadata::TopicPtr live = view.find_topic(PartitionId(topic.id()));
    if (!live || had_open_transaction(checkpoint.state(), view, topic)) continue;
    if (is_complete && metadata::hold_on_deletion(view, *live).checkpoint_after == topic.deleted_at()) continue;
    saved.emplace_back(topic.name(), metadata::completed_deletion(view, live->id, topic.deleted_at()));
  }
  return saved;
}

/// Repairs the uploads of the topics that are being deleted, while the nodes still have their records.
io::Flow<Status> read_back_deleted_topics(const Context& context, metadata::ViewPtr view) {
  for (const metadata::PartitionPtr& partition : all_partitions(*view)) {
    if (partition->topic->deleted_at == 0) continue;
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (segment.remote()) continue;
      const auto verdict = co_await check_upload(context, partition->id, segment);
      if (!verdict && verdict.error().code != ErrorCode::kConflict) co_return fail(verdict.error());
    }
  }
  co_return Status();
}

io::Flow<Status> complete_checkpoint(const Context& context, metadata::Version version, std::int64_t began_ms) {
  auto checkpoint = std::make_shared<metadata::StoredCheckpoint>();
  checkpoint->set_began_ms(began_ms);
  // Deletions and trims request a checkpoint, and then remove the replicas from which an object could be repaired.
  const metadata::ViewPtr view = context.metadata.view();
  if (view->backup().state.last_requested() > view->backup().state.last_complete()) {
    (void)co_await expect_all_uploads(context, context.loop.now() + kListingTime);
    (void)co_await io::with_timeout(context.loop, kReadBackTime, read_back_deleted_topics(context, view));
  }
  WALRUS_CO_ASSIGN(const CheckpointProgress progress, co_await await_uploads(context, version, checkpoint));
  if (!progress.torn.empty()) WALRUS_CO_TRY(co_await mend_torn(context, checkpoint, progress.torn));
  metadata::BackupState& state = *checkpoint->mutable_state()->mutable_backup();
  state.clear_staged();
  // The claim ensures that all checkpoints of a timeline belong to one history.
  WALRUS_CO_TRY(co_await claim_timeline(context, state.timeline(), context.metadata.view()->version()));
  // Otherwise a node that loses its last second of writes would not notice, and go on with less than the bucket has.
  if (context.flush_witnesses) co_await context.flush_witnesses();
  checkpoint->set_finished_ms(context.loop.wall_ms());
  const CheckpointName name{.timeline = state.timeline(),
                            .version = version,
                            .time_ms = began_ms,
                            .passed_ms = state.passed_ms(),
                            .complete = progress.behind == 0};
  const SavedDeletions saved = deletions_saved_by(*checkpoint, name.complete, *context.metadata.view());
  std::string bytes =
      co_await context.bucket.compute([last = std::move(checkpoint)] { return encode_checkpoint(*last); });
  WALRUS_CO_TRY(co_await context.bucket.put(name.key(), std::move(bytes)));
  for (const auto& [topic, deletion] : saved) {
    if (co_await metadata::await_proposal(context.metadata, deletion)) log::info("{}", metadata::deletion_text(topic));
  }
  if (name.complete) co_return Status();
  co_return fail(ErrorCode::kTimedOut, fmt::format("it is partial: {} partitions are not uploaded yet, such as {}",
                                                   progress.behind, name_of(context, progress.example)));
}

}  // namespace

io::Flow<Status> take_checkpoint(const Context& context, metadata::Version& last, io::Duration passed) {
  const metadata::ViewPtr view = context.metadata.view();
  if (const metadata::BackupState& state = view->backup().state; state.claim().number() < kClaimsWithListing) {
    WALRUS_CO_TRY(co_await expect_own_checkpoints(context, state.timeline()));
  }
  const std::int64_t began_ms = context.loop.wall_ms();
  metadata::ChangeBackup change;
  change.mutable_begin_checkpoint()->set_previous(last);
  change.mutable_begin_checkpoint()->set_passed_ms(static_cast<std::uint64_t>(passed / std::chrono::milliseconds(1)));
  WALRUS_CO_ASSIGN(const metadata::Version version, co_await context.propose(change));
  last = version;
  const Status completed = co_await complete_checkpoint(context, version, began_ms);
  change.mutable_end_checkpoint()->set_checkpoint(version);
  change.mutable_end_checkpoint()->set_recovery_point_ms(completed ? began_ms : 0);
  const auto ended = co_await context.propose(change);
  co_return completed && !ended ? fail(ended.error()) : completed;
}

}  // namespace walrus::backup
