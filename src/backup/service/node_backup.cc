#include "backup/service/node_backup.h"

#include <fmt/core.h>

#include <algorithm>

#include "backup/service/checkpoint_request.h"
#include "backup/service/checkpointer.h"
#include "backup/service/claim.h"
#include "backup/service/recall.h"
#include "backup/service/sweep.h"
#include "backup/service/timeline.h"
#include "base/log.h"
#include "metadata/await_proposal.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/backup/backup_notices.h"

namespace walrus::backup {
namespace {

constexpr auto kNodePoll = std::chrono::milliseconds(200);
constexpr io::Duration kRetryPause = std::chrono::seconds(10);
constexpr io::Duration kMaxSweepPause = std::chrono::hours(3);
constexpr io::Duration kConsentPoll = std::chrono::seconds(5);
constexpr int kSweepsPerWindow = 24;
constexpr std::size_t kMaxReportedErrorBytes = 1'024;
constexpr io::Duration kRecallPause = std::chrono::seconds(2);
constexpr auto kCopyClaimPause = std::chrono::seconds(1);
const std::string kCheckpointWork = "checkpoint";
const std::string kTimelineWork = "timeline";

/// True if the view has this report already.
io::Flow<bool> report_bucket(metadata::MetadataClient& metadata, NodeId self, metadata::NodeBucket report) {
  const metadata::ViewPtr view = metadata.view();
  if (view->find_node(self) == nullptr || !view->has(metadata::Feature::kBackup)) co_return false;
  report.set_node_id(self.value());
  report.set_incarnation(view->find_node(self)->incarnation);
  if (report.SerializeAsString() == metadata::bucket_of_node(*view, self).SerializeAsString()) co_return true;
  metadata::Command command;
  *command.mutable_change_backup()->mutable_node() = report;
  (void)co_await metadata::await_proposal(metadata, std::move(command));
  co_return false;
}

/// Reports the birth time of this node's directory. A node whose directory is known to be the original
/// (metadata::is_witness()) reports again whenever another node's directory is a copy, or new.
io::Flow<> report_directory(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::NodeInfo* const node = view->find_node(context.options.self);
  if (node == nullptr || !view->has(metadata::Feature::kBucketClaims)) co_return;
  const metadata::NodeDirectory* const own = metadata::directory_of_node(*view, node->id);
  if (own != nullptr && own->born_ns() == context.options.directory_born_ns &&
      (!metadata::is_witness(*own) ||
       std::ranges::none_of(view->backup().state.directories(), metadata::is_in_doubt))) {
    co_return;
  }
  metadata::ChangeBackup change;
  change.mutable_directory()->set_node_id(node->id.value());
  change.mutable_directory()->set_incarnation(node->incarnation);
  change.mutable_directory()->set_born_ns(context.options.directory_born_ns);
  (void)co_await context.propose(change);
}

io::Flow<> respond(io::Flow<Result<std::string>> work, NodeBackup::TextDone done) { done(co_await work); }

}  // namespace

io::Flow<> report_no_bucket(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self) {
  while (!co_await report_bucket(metadata, self, {})) co_await io::delay(loop, kNodePoll);
}

NodeBackup::NodeBackup(Context context) : context_(std::move(context)) {
  if (context_.options.only_reads) {
    reporting_.start(report_no_bucket(context_.loop, context_.metadata, context_.options.self));
    return;
  }
  reporting_.start(keep_reporting());
  timeline_.start(keep_timeline());
  checkpointing_.start(keep_checkpointing());
  sweeping_.start(keep_sweeping());
  recalling_.start(keep_recalling());
}

ReportOutcome NodeBackup::reporter_for(std::uint32_t shard) {
  return [this, shard](const Status& outcome) {
    context_.loop.post([this, shard, outcome] { note(fmt::format("upload of shard {}", shard), outcome); });
  };
}

ReportFailedRead NodeBackup::failed_read_reporter() {
  return [this](storage::SegmentKey key, Offset from) {
    context_.loop.post([this, key, from] { uploads_.note_failed_read(key, from); });
  };
}

bool NodeBackup::coordinates(const metadata::View& view) const {
  return metadata::lowest_node_up(view) == context_.options.self && !view.backup().state.drill() &&
         metadata::all_nodes_name(view, context_.options.location);
}

bool NodeBackup::may_write(const metadata::View& view) const {
  return coordinates(view) && metadata::bucket_is_usable(view) && view.backup().state.timeline() != contested_ &&
         !metadata::may_run_on_copies(view, context_.options.self, context_.options.directory_born_ns);
}

void NodeBackup::note(const std::string& work, Timeline timeline, const Status& outcome) {
  if (outcome || outcome.error().code != ErrorCode::kFenced) return note(work, outcome);
  if (std::exchange(contested_, timeline) != timeline) log::warn("bucket: {}", outcome.error().detail);
}

void NodeBackup::log_notices(const metadata::View& view) {
  std::vector<std::string> notices = metadata::bucket_notices(view);
  for (const std::string& notice : notices) {
    if (std::ranges::find(notices_, notice) == notices_.end()) log::warn("bucket: {}", notice);
  }
  notices_ = std::move(notices);
}

void NodeBackup::note(const std::string& work, const Status& outcome) {
  if (outcome) {
    if (errors_.erase(work) > 0) log::info("bucket: {} no longer fails", work);
  } else if (const Error& error = outcome.error(); error.code != ErrorCode::kConflict) {
    const std::string text = work + ": " + (error.detail.empty() ? error.message() : error.detail);
    if (errors_.insert_or_assign(work, text.substr(0, kMaxReportedErrorBytes)).second) log::warn("bucket: {}", text);
  }
}

io::Flow<Status> NodeBackup::probe(Timeline timeline) {
  const auto marker = co_await context_.bucket.get(marker_key(timeline));
  if (marker) co_return Status();
  ++context_.counters.failures;
  if (marker.error().code != ErrorCode::kNotFound) co_return fail(marker.error());
  const std::string& location = context_.options.location;
  const bool is_directory = location.starts_with('/');
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("{0} lacks {1}: is it {2}, and the same for all nodes? If it is new or was emptied, begin "
                             "a new timeline: give all nodes a new prefix, such as --bucket {0}/2{3}",
                             location, marker_key(timeline), is_directory ? "mounted" : "on the right server",
                             is_directory ? ", and create that directory" : ""));
}

io::Flow<> NodeBackup::keep_reporting() {
  metadata::NodeBucket report;
  report.set_location(context_.options.location);
  Timeline probed = 0;
  for (io::TimePoint next_probe;;) {
    co_await io::delay(context_.loop, kNodePoll);
    co_await report_directory(context_);
    const metadata::ViewPtr view = context_.metadata.view();
    log_notices(*view);
    const metadata::BackupState& state = view->backup().state;
    if (state.location() == report.location() && (state.timeline() != probed || context_.loop.now() >= next_probe)) {
      probed = state.timeline();
      const Status reached = co_await probe(probed);
      note("access", reached);
      report.set_timeline(reached ? probed : 0);
      next_probe = context_.loop.now() + std::min(context_.options.interval, kRetryPause);
    }
    report.set_error(errors_.empty() ? "" : errors_.begin()->second);
    if (errors_.size() > 1) report.mutable_error()->append("; " + errors_.rbegin()->second);
    co_await report_bucket(context_.metadata, context_.options.self, report);
  }
}

/// Begins a timeline when one is needed, completes the claims that evictions and copies wait for, and looks for rivals.
io::Flow<> NodeBackup::keep_timeline() {
  for (;;) {
    co_await io::delay(context_.loop, kNodePoll);
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    const bool must_leave = state.location() != context_.options.location || state.timeline() == contested_ ||
                            (metadata::runs_on_copies(*view) && metadata::bucket_is_usable(*view));
    Status outcome;
    if (coordinates(*view) && must_leave) {
      outcome = co_await next_timeline(view);
    } else if (may_write(*view) && metadata::claim_in_flight(state)) {
      outcome = co_await claim_timeline(context_, state.timeline(), state.confirmed());
    } else if (may_write(*view) && !state.copies().empty()) {
      co_await io::delay(context_.loop, kCopyClaimPause);  // so that one claim covers many copies
      outcome = co_await claim_timeline(context_, state.timeline(), context_.metadata.view()->version());
    }
    if (may_write(*view) && !must_leave) {
      const Status looked = co_await watch_.look(state.timeline());
      if (!looked && (outcome || looked.error().code == ErrorCode::kFenced)) outcome = looked;
    }
    note(kTimelineWork, state.timeline(), outcome);
    if (!outcome && outcome.error().code != ErrorCode::kFenced) {
      co_await io::delay(context_.loop, std::min(context_.options.interval, kRetryPause));
    }
  }
}

io::Flow<Status> NodeBackup::next_timeline(metadata::ViewPtr view) {
  const metadata::BackupState& state = view->backup().state;
  if (next_timeline_ == 0 || next_timeline_ == state.timeline()) {
    next_timeline_ = metadata::unique_random(context_.loop);
  }
  if (state.location() != context_.options.location) {
    WALRUS_CO_TRY(co_await begin_timeline(context_, next_timeline_));
  } else {
    metadata::Fork fork;
    fork.set_left(state.timeline());
    fork.set_time_ms(context_.loop.wall_ms());
    fork.set_copied(state.timeline() != contested_);
    WALRUS_CO_TRY(co_await fork_timeline(context_, next_timeline_, fork));
    if (!view->has(metadata::Feature::kBucketClaims)) {  // the metadata cannot record the fork
      note("fork", fail(ErrorCode::kFenced, metadata::fork_notice(fork, next_timeline_)));
    }
  }
  next_timeline_ = 0;
  co_return Status();
}

io::Flow<> NodeBackup::keep_checkpointing() {
  const io::Duration interval = context_.options.interval;
  metadata::Version last = 0;
  context_.clock->start();
  io::TimePoint counted_until = context_.clock->now();  // the cluster's passed_ms includes no time after this
  std::pair<Timeline, metadata::Version> attempted;     // the timeline and the request of the last attempt
  Ancestries others;
  io::Duration retry_pause = kRetryPause;
  for (io::TimePoint due;;) {
    co_await io::delay(context_.loop, kNodePoll);
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    const io::TimePoint now = context_.loop.now();
    const io::TimePoint running = context_.clock->now();
    if (std::exchange(last, state.last_begun()) != state.last_begun()) counted_until = running;
    if (!coordinates(*view)) errors_.erase(kCheckpointWork);
    const std::pair wanted(state.timeline(), state.last_requested());
    if (!may_write(*view) || (now < due && wanted == attempted)) continue;
    if (std::exchange(attempted, wanted) != wanted) retry_pause = kRetryPause;
    Status outcome = co_await take_checkpoint(context_, last, running - std::exchange(counted_until, running));
    if (outcome) outcome = co_await report_others(context_, others);
    note(kCheckpointWork, state.timeline(), outcome);
    due = outcome ? now + interval : context_.loop.now() + std::min(interval, retry_pause);
    // Partial checkpoints do not expire.
    const bool is_partial = !outcome && outcome.error().code == ErrorCode::kTimedOut;
    retry_pause = is_partial ? std::min(2 * retry_pause, interval) : kRetryPause;
  }
}

io::Flow<> NodeBackup::keep_sweeping() {
  const io::Duration interval = context_.options.interval;
  for (DeletedSince deleted;;) {
    co_await io::delay(context_.loop, interval);
    if (!may_write(*context_.metadata.view())) {
      errors_.erase("sweep");
      continue;
    }
    const Timeline timeline = context_.metadata.view()->backup().state.timeline();
    const metadata::Version consent = context_.metadata.view()->backup().state.only_writer();
    Status swept = co_await watch_.await_rivals(timeline);
    if (swept && !may_write(*context_.metadata.view())) continue;
    if (swept) swept = co_await sweep(context_, deleted);
    note("sweep", timeline, swept);
    const io::TimePoint next = context_.loop.now() + std::min(context_.options.keep / kSweepsPerWindow, kMaxSweepPause);
    while (swept && context_.loop.now() < next && context_.metadata.view()->backup().state.only_writer() == consent) {
      co_await io::delay(context_.loop, std::min(next - context_.loop.now(), kConsentPoll));
    }
  }
}

io::Flow<> NodeBackup::keep_recalling() {
  for (io::Duration pause = kRecallPause;;) {
    co_await io::delay(context_.loop, pause);
    const metadata::ViewPtr view = context_.metadata.view();
    Result<bool> found = false;
    if (may_write(*view)) found = co_await recall_segments(context_);
    note("recall", found ? Status() : fail(found.error()));
    pause = view->scan_interval() + (!found ? kRetryPause : *found ? io::Duration(kNodePoll) : kRecallPause);
  }
}

void NodeBackup::restore(TopicRestore request, TextDone done) {
  if (restoring_.in_flight()) return done(fail(ErrorCode::kOverloaded, "another topic is being restored"));
  restoring_.start(respond(restore_topic(context_, std::move(request)), std::move(done)));
}

void NodeBackup::checkpoint(CheckpointRequest asked, TextDone done) {
  for (io::RunningFlow& request : checkpoint_requests_) {
    if (!request.in_flight()) return request.start(respond(request_checkpoint(context_, asked), std::move(done)));
  }
  done(fail(ErrorCode::kOverloaded, "too many clients wait for a checkpoint"));
}

}  // namespace walrus::backup
