#include "backup/service/timeline.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <vector>

#include "backup/format/catalog.h"
#include "backup/format/upload_index.h"
#include "base/log.h"
#include "base/text_encoding.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxReportedHolds = 4;
constexpr std::size_t kMaxHoldNameBytes = 64;

/// Of the segments that no node holds.
std::vector<const metadata::Upload*> only_copies(const metadata::View& view) {
  std::vector<const metadata::Upload*> uploads;
  for (const metadata::PartitionPtr& partition : all_partitions(view)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (segment.remote() && segment.upload) uploads.push_back(segment.upload.get());
    }
  }
  return uploads;
}

metadata::ChangeBackup timeline_change(const Context& context, Timeline timeline, Timeline previous) {
  metadata::ChangeBackup change;
  change.mutable_begin_timeline()->set_location(context.options.location);
  change.mutable_begin_timeline()->set_timeline(timeline);
  change.mutable_begin_timeline()->set_previous(previous);
  return change;
}

}  // namespace

io::Flow<Status> begin_timeline(const Context& context, Timeline timeline) {
  const metadata::ViewPtr view = context.metadata.view();
  std::set<Timeline> needed;
  for (const metadata::Upload* upload : only_copies(*view)) {
    needed.insert(upload->timeline());
    const auto index = co_await download_index(context.bucket, *upload);
    if (!index) {
      co_return fail(index.error().code,
                     "copy the former bucket here, since no node has some of its records: " + index.error().message());
    }
  }
  const metadata::BackupState& state = view->backup().state;
  const Origin origin{state.last_begun(), context.loop.wall_ms()};
  WALRUS_CO_TRY(co_await create_timeline(context.bucket, timeline, state, origin, needed));
  WALRUS_CO_TRY(co_await context.propose(timeline_change(context, timeline, state.timeline())));
  log::info("bucket: timeline {} begins in {}", timeline_name(timeline), context.options.location);
  co_return Status();
}

/// It does not wait for objects that are missing: they will not come back, and the other records need a backup.
io::Flow<Status> fork_timeline(const Context& context, Timeline timeline, metadata::Fork fork) {
  // On a node that lags, the holds would be for a timeline that never begins.
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::BackupState& state = view->backup().state;
  if (state.timeline() != fork.left() || (fork.copied() && !metadata::runs_on_copies(*view))) {
    co_return fail(ErrorCode::kConflict);
  }
  std::set<Timeline> needed{fork.left()};
  for (const metadata::Upload* upload : only_copies(*view)) needed.insert(upload->timeline());
  // The Raft indexes of a writer that has been seen say nothing about ours, and it may have run since our last
  // checkpoint.
  const Origin origin =
      fork.copied() ? Origin{state.last_begun(), fork.time_ms()} : Origin{0, state.recovery_point_ms()};
  WALRUS_CO_TRY(co_await create_timeline(context.bucket, timeline, state, origin, needed));
  metadata::ChangeBackup change = timeline_change(context, timeline, fork.left());
  if (view->level() >= metadata::kClaimLevel) *change.mutable_begin_timeline()->mutable_fork() = fork;
  WALRUS_CO_TRY(co_await context.propose(change));
  co_return Status();
}

io::Flow<Status> report_others(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  if (view->level() < metadata::kClaimLevel) co_return Status();
  const metadata::BackupState& state = view->backup().state;
  metadata::ChangeBackup change;
  metadata::ChangeBackup::ReportOthers& others = *change.mutable_others();
  others.set_timeline(state.timeline());
  const std::string folder = holds_of(state.timeline());
  WALRUS_CO_ASSIGN(const auto holds, co_await context.bucket.list(folder));
  for (const std::string& key : holds | std::views::take(kMaxReportedHolds)) {
    others.add_holds(printable(key.substr(folder.size(), kMaxHoldNameBytes)));
  }
  if (state.has_fork()) {
    const auto marker = co_await context.bucket.get(marker_key(state.fork().left()));
    others.set_left_is_gone(!marker && marker.error().code == ErrorCode::kNotFound);
  }
  if (others.left_is_gone() || !std::ranges::equal(others.holds(), state.holds())) {
    WALRUS_CO_TRY(co_await context.propose(change));
  }
  co_return Status();
}

}  // namespace walrus::backup
