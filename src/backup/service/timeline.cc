#include "backup/service/timeline.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <vector>

#include "backup/format/catalog.h"
#include "base/log.h"
#include "base/text_encoding.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr std::size_t kMaxReported = 4;  // holds, and timelines of each kind
constexpr std::size_t kMaxHoldNameBytes = 64;

/// The timelines that have the uploads of segments that no node holds.
std::set<Timeline> timelines_of_only_copies(const metadata::View& view) {
  std::set<Timeline> timelines;
  for (const metadata::PartitionPtr& partition : all_partitions(view)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (segment.remote() && segment.upload) timelines.insert(segment.upload->timeline());
    }
  }
  return timelines;
}

/// Makes `known` list the other timelines whose markers the bucket has now. Each marker is read once.
io::Flow<Status> read_ancestries(const Context& context, Timeline own, Ancestries& known) {
  WALRUS_CO_ASSIGN(const auto markers, co_await context.bucket.list(kMarkers));
  Ancestries listed;
  for (const std::string& key : markers) {
    const Timeline other = parse_timeline(key.substr(kMarkers.size())).value_or(own);
    if (other == own) continue;
    if (!known.contains(other)) {
      WALRUS_CO_ASSIGN(const SharedBytes text, co_await context.bucket.get(key));
      known[other] = parse_marker(text.view()).ancestors;
    }
    listed[other] = known[other];
  }
  known = std::move(listed);
  co_return Status();
}

std::vector<Timeline> successors_of(Timeline own, const Ancestries& others) {
  std::vector<Timeline> successors;
  for (const auto& [other, ancestors] : others) {
    if (std::ranges::count(ancestors, own) > 0 && successors.size() < kMaxReported) successors.push_back(other);
  }
  return successors;
}

/// Goes by the folders, since a marker may be lost. Leaves out timelines without checkpoints, which a failed attempt of
/// this cluster may have begun.
io::Flow<Result<std::vector<Timeline>>> find_unrelated(const Context& context, const metadata::BackupState& state,
                                                       const Ancestries& others) {
  const auto is_own = [&state](Timeline timeline) {
    return timeline == state.timeline() || std::ranges::count(state.ancestors(), timeline) > 0;
  };
  WALRUS_CO_ASSIGN(const auto folders, co_await context.bucket.top_folders());
  std::vector<Timeline> unrelated;
  for (const std::string& folder : folders) {
    if (unrelated.size() == kMaxReported) break;
    const Timeline other = parse_timeline(folder).value_or(state.timeline());
    if (is_own(other) || (others.contains(other) && std::ranges::any_of(others.at(other), is_own))) continue;
    WALRUS_CO_ASSIGN(const auto checkpoints, co_await list_checkpoints(context.bucket, other));
    if (!checkpoints.empty()) unrelated.push_back(other);
  }
  co_return unrelated;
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
  const std::set<Timeline> needed = co_await context.bucket.compute([view] { return timelines_of_only_copies(*view); });
  const metadata::BackupState& state = view->backup().state;
  const Origin origin{state.last_begun(), context.loop.wall_ms()};
  WALRUS_CO_TRY(co_await create_timeline(context.bucket, timeline, state, origin, needed));
  WALRUS_CO_TRY(co_await context.propose(timeline_change(context, timeline, state.timeline())));
  log::info("bucket: timeline {} begins in {}", timeline_name(timeline), context.options.location);
  co_return Status();
}

io::Flow<Status> fork_timeline(const Context& context, Timeline timeline, metadata::Fork fork) {
  // On a node that lags, the holds would be for a timeline that never begins.
  WALRUS_CO_TRY(co_await context.barrier());
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::BackupState& state = view->backup().state;
  if (state.timeline() != fork.left() || (fork.copied() && !metadata::runs_on_copies(*view))) {
    co_return fail(ErrorCode::kConflict);
  }
  std::set<Timeline> needed = co_await context.bucket.compute([view] { return timelines_of_only_copies(*view); });
  needed.insert(fork.left());
  // If another writer was seen, its Raft indexes say nothing about ours, and it may have run since our last checkpoint.
  const Origin origin =
      fork.copied() ? Origin{state.last_begun(), fork.time_ms()} : Origin{0, state.recovery_point_ms()};
  WALRUS_CO_TRY(co_await create_timeline(context.bucket, timeline, state, origin, needed));
  metadata::ChangeBackup change = timeline_change(context, timeline, fork.left());
  if (view->has(metadata::Feature::kBucketClaims)) *change.mutable_begin_timeline()->mutable_fork() = fork;
  WALRUS_CO_TRY(co_await context.propose(change));
  co_return Status();
}

io::Flow<Status> report_others(const Context& context, Ancestries& known) {
  const metadata::ViewPtr view = context.metadata.view();
  if (!view->has(metadata::Feature::kBucketClaims)) co_return Status();
  const metadata::BackupState& state = view->backup().state;
  metadata::ChangeBackup change;
  metadata::ChangeBackup::ReportOthers& others = *change.mutable_others();
  others.set_timeline(state.timeline());
  const std::string folder = holds_of(state.timeline());
  WALRUS_CO_ASSIGN(const auto holds, co_await context.bucket.list(folder));
  for (const std::string& key : holds | std::views::take(kMaxReported)) {
    others.add_holds(printable(key.substr(folder.size(), kMaxHoldNameBytes)));
  }
  if (state.has_fork()) {
    const auto marker = co_await context.bucket.get(marker_key(state.fork().left()));
    others.set_left_is_gone(!marker && marker.error().code == ErrorCode::kNotFound);
  }
  if (view->has(metadata::Feature::kSharedObjects)) {
    WALRUS_CO_TRY(co_await read_ancestries(context, state.timeline(), known));
    for (const Timeline successor : successors_of(state.timeline(), known)) others.add_successors(successor);
  }
  if (view->has(metadata::Feature::kUnrelatedTimelines)) {
    WALRUS_CO_ASSIGN(const auto unrelated, co_await find_unrelated(context, state, known));
    others.mutable_unrelated()->Add(unrelated.begin(), unrelated.end());
  }
  if (others.left_is_gone() || !std::ranges::equal(others.holds(), state.holds()) ||
      !std::ranges::equal(others.successors(), state.successors()) ||
      !std::ranges::equal(others.unrelated(), state.unrelated())) {
    WALRUS_CO_TRY(co_await context.propose(change));
  }
  co_return Status();
}

}  // namespace walrus::backup
