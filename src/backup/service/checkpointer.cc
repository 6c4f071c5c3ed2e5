#include "backup/service/checkpointer.h"

#include <fmt/core.h>

#include <memory>
#include <string>

#include "backup/format/catalog.h"
#include "backup/service/checkpoint_plan.h"
#include "backup/service/claim.h"
#include "metadata/scan.h"
#include "metadata/state/cluster_state.h"

namespace walrus::backup {
namespace {

constexpr auto kProgressPoll = std::chrono::milliseconds(100);
constexpr auto kCutTimeout = std::chrono::seconds(5);
constexpr auto kMinUploadTimeout = std::chrono::seconds(60);
constexpr int kPollPauseFactor = 10;
/// Until so many claims, a copy from before the upgrade may still turn up. Later only the sweep looks for one.
constexpr std::uint64_t kClaimsWithListing = 1'000;

/// In steps, so that the admin port goes on responding.
io::Flow<> read_state(io::Loop& loop, std::shared_ptr<const metadata::ClusterState> frozen, metadata::Snapshot& to) {
  raft::SnapshotSteps next_step = metadata::ClusterState::snapshot_of(frozen);
  std::string bytes;
  while (!next_step(bytes)) co_await io::delay(loop, metadata::kScanPause);
  to.ParseFromString(bytes);
}

io::Flow<Status> complete_checkpoint(const Context& context, metadata::Version version, std::int64_t began_ms) {
  const io::TimePoint began = context.loop.now();
  const io::Duration timeout = std::max<io::Duration>(context.options.interval, kMinUploadTimeout);
  metadata::StoredCheckpoint checkpoint;
  checkpoint.set_began_ms(began_ms);
  CheckpointProgress progress;
  for (;;) {
    const io::TimePoint now = context.loop.now();
    const metadata::ViewPtr view = context.metadata.view();
    if (view->backup().state.in_flight() != version || !view->backup().frozen) co_return fail(ErrorCode::kConflict);
    if (!checkpoint.has_state()) {
      co_await read_state(context.loop, view->backup().frozen, *checkpoint.mutable_state());
      continue;
    }
    progress = update_checkpoint(checkpoint, *view);
    if (progress.behind == 0 || now - began >= (progress.hopeful > 0 ? timeout : kCutTimeout)) break;
    co_await io::delay(context.loop, kProgressPoll + kPollPauseFactor * (context.loop.now() - now));
  }
  metadata::BackupState& state = *checkpoint.mutable_state()->mutable_backup();
  state.clear_staged();
  // So the checkpoints of a timeline are of one history.
  if (!progress.torn) {
    WALRUS_CO_TRY(co_await claim_timeline(context, state.timeline(), context.metadata.view()->version()));
  }
  const CheckpointName name{.timeline = state.timeline(),
                            .version = version,
                            .time_ms = context.loop.wall_ms(),
                            .passed_ms = state.passed_ms(),
                            .complete = progress.behind == 0};
  if (!progress.torn) WALRUS_CO_TRY(co_await context.bucket.put(name.key(), encode_checkpoint(checkpoint)));
  if (name.complete) co_return Status();
  co_return fail(ErrorCode::kUnavailable, fmt::format("{} partitions are not uploaded yet, such as the one with id {}",
                                                      progress.behind, progress.example));
}

}  // namespace

io::Flow<Status> take_checkpoint(const Context& context, metadata::Version previous, io::Duration passed) {
  const metadata::ViewPtr view = context.metadata.view();
  if (const metadata::BackupState& state = view->backup().state; state.claim().number() < kClaimsWithListing) {
    WALRUS_CO_TRY(co_await expect_own_checkpoints(context, state.timeline()));
  }
  const std::int64_t began_ms = context.loop.wall_ms();
  metadata::ChangeBackup change;
  change.mutable_begin_checkpoint()->set_previous(previous);
  change.mutable_begin_checkpoint()->set_passed_ms(static_cast<std::uint64_t>(passed / std::chrono::milliseconds(1)));
  WALRUS_CO_ASSIGN(const metadata::Version version, co_await context.propose(change));
  const Status completed = co_await complete_checkpoint(context, version, began_ms);
  change.mutable_end_checkpoint()->set_checkpoint(version);
  change.mutable_end_checkpoint()->set_recovery_point_ms(completed ? began_ms : 0);
  const auto ended = co_await context.propose(change);
  co_return completed && !ended ? fail(ended.error()) : completed;
}

}  // namespace walrus::backup
