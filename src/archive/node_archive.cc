#include "archive/node_archive.h"

#include <fmt/core.h>

#include <algorithm>

#include "archive/checkpointer.h"
#include "archive/sweep.h"
#include "backup/catalog.h"
#include "backup/upload_index.h"
#include "base/log.h"

namespace walrus::archive {
namespace {

constexpr auto kNodePoll = std::chrono::milliseconds(200);
constexpr io::Duration kMaxRetryPause = std::chrono::seconds(10);
constexpr io::Duration kMaxSweepPause = std::chrono::hours(3);
constexpr int kSweepsPerWindow = 24;
constexpr std::size_t kMaxReportedErrorBytes = 1'024;
const std::string kCheckpointWork = "checkpoint";

/// True if the view has this report already.
io::Flow<bool> report_bucket(metadata::MetadataClient& metadata, NodeId self, metadata::NodeBucket report) {
  const metadata::ViewPtr view = metadata.view();
  if (view->find_node(self) == nullptr || view->level() < metadata::kArchiveLevel) co_return false;
  report.set_node_id(self.value());
  report.set_incarnation(view->find_node(self)->incarnation);
  if (report.SerializeAsString() == metadata::bucket_of_node(*view, self).SerializeAsString()) co_return true;
  metadata::Command command;
  *command.mutable_change_archive()->mutable_node() = report;
  co_await io::completion<Result<metadata::Applied>>(
      [&](auto done) { metadata.propose(std::move(command), std::move(done)); });
  co_return false;
}

}  // namespace

io::Flow<> report_no_bucket(io::Loop& loop, metadata::MetadataClient& metadata, NodeId self) {
  while (!co_await report_bucket(metadata, self, {})) co_await io::delay(loop, kNodePoll);
}

NodeArchive::NodeArchive(Context context) : context_(std::move(context)) {
  reporting_.start(keep_reporting());
  checkpointing_.start(keep_checkpointing());
  sweeping_.start(keep_sweeping());
}

ReportOutcome NodeArchive::reporter_for(std::uint32_t shard) {
  return [this, shard](const Status& outcome) {
    context_.loop.post([this, shard, outcome] { note(fmt::format("upload of shard {}", shard), outcome); });
  };
}

bool NodeArchive::coordinates(const metadata::View& view) const {
  const auto first = std::ranges::find_if(view.nodes(), [&](const auto& node) { return view.is_up(node.first); });
  return first != view.nodes().end() && first->first == context_.options.self && !view.archive().state.drill() &&
         metadata::all_nodes_name(view, context_.options.location);
}

void NodeArchive::note(const std::string& work, const Status& outcome) {
  if (outcome) {
    if (errors_.erase(work) > 0) log::info("bucket: {} no longer fails", work);
  } else if (const Error& error = outcome.error(); error.code != ErrorCode::kConflict) {
    const std::string text = work + ": " + (error.detail.empty() ? error.message() : error.detail);
    if (errors_.insert_or_assign(work, text.substr(0, kMaxReportedErrorBytes)).second) log::warn("bucket: {}", text);
  }
}

io::Flow<Status> NodeArchive::probe(backup::Timeline timeline) {
  const auto marker = co_await context_.bucket.get(backup::marker_key(timeline));
  if (marker) co_return Status();
  ++context_.counters.failures;
  if (marker.error().code != ErrorCode::kNotFound) co_return fail(marker.error());
  co_return fail(ErrorCode::kNotFound, fmt::format("{} lacks {}: is it mounted, and the same for all nodes?",
                                                   context_.options.location, backup::marker_key(timeline)));
}

io::Flow<> NodeArchive::keep_reporting() {
  metadata::NodeBucket report;
  report.set_location(context_.options.location);
  backup::Timeline probed = 0;
  for (io::TimePoint next_probe;;) {
    co_await io::delay(context_.loop, kNodePoll);
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::ArchiveState& state = view->archive().state;
    if (state.location() == report.location() && (state.timeline() != probed || context_.loop.now() >= next_probe)) {
      probed = state.timeline();
      const Status reached = co_await probe(probed);
      note("access", reached);
      report.set_timeline(reached ? probed : 0);
      next_probe = context_.loop.now() + std::min(context_.options.interval, kMaxRetryPause);
    }
    report.set_error(errors_.empty() ? "" : errors_.begin()->second);
    if (errors_.size() > 1) report.mutable_error()->append("; " + errors_.rbegin()->second);
    co_await report_bucket(context_.metadata, context_.options.self, report);
  }
}

io::Flow<> NodeArchive::keep_checkpointing() {
  const io::Duration interval = context_.options.interval;
  metadata::Version last = 0;
  io::TimePoint counted_until = context_.loop.now();  // the cluster's passed time has no moment after it
  for (io::TimePoint due;;) {
    co_await io::delay(context_.loop, kNodePoll);
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::ArchiveState& state = view->archive().state;
    const io::TimePoint now = context_.loop.now();
    if (std::exchange(last, state.last_begun()) != state.last_begun()) counted_until = now;
    if (!coordinates(*view)) errors_.erase(kCheckpointWork);
    if (!coordinates(*view) || now < due) continue;
    Status outcome;
    if (state.location() != context_.options.location) {
      outcome = co_await begin_timeline(view);
    } else if (metadata::bucket_is_usable(*view)) {
      outcome = co_await take_checkpoint(context_, last, now - std::exchange(counted_until, now));
      if (outcome) last = context_.metadata.view()->archive().state.last_begun();
      due = now + interval;
    }
    note(kCheckpointWork, outcome);
    if (!outcome) due = context_.loop.now() + std::min(interval, kMaxRetryPause);
  }
}

/// Segments that no node holds must be in the new bucket already, in the timeline that they have.
io::Flow<Status> NodeArchive::begin_timeline(metadata::ViewPtr view) {
  std::set<backup::Timeline> needed;
  for (const metadata::PartitionPtr& partition : all_partitions(*view)) {
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (!segment.remote() || !segment.upload) continue;
      needed.insert(segment.upload->timeline());
      const auto index = co_await backup::download_index(context_.bucket, *segment.upload);
      if (!index) {
        co_return fail(index.error().code, "copy the former bucket here, since no node has some of its records: " +
                                               index.error().message());
      }
    }
  }
  const metadata::ArchiveState& state = view->archive().state;
  while (next_timeline_ == 0 || next_timeline_ == state.timeline()) next_timeline_ = context_.loop.random();
  WALRUS_CO_TRY(co_await backup::create_timeline(context_.bucket, next_timeline_, state, needed));
  metadata::ChangeArchive change;
  change.mutable_begin_timeline()->set_location(context_.options.location);
  change.mutable_begin_timeline()->set_timeline(next_timeline_);
  change.mutable_begin_timeline()->set_previous(state.timeline());
  WALRUS_CO_TRY(co_await context_.propose(change));
  log::info("bucket: timeline {} begins in {}", backup::timeline_name(std::exchange(next_timeline_, 0)),
            context_.options.location);
  co_return Status();
}

io::Flow<> NodeArchive::keep_sweeping() {
  const io::Duration interval = context_.options.interval;
  for (;;) {
    co_await io::delay(context_.loop, interval);
    if (!coordinates(*context_.metadata.view()) || !metadata::bucket_is_usable(*context_.metadata.view())) {
      errors_.erase("sweep");
      continue;
    }
    const Status swept = co_await sweep(context_);
    note("sweep", swept);
    if (swept) co_await io::delay(context_.loop, std::min(context_.options.keep / kSweepsPerWindow, kMaxSweepPause));
  }
}

void NodeArchive::restore(TopicRestore request, RestoreDone done) {
  if (restoring_.in_flight()) return done(fail(ErrorCode::kOverloaded, "another topic is being restored"));
  restoring_.start(run_restore(std::move(request), std::move(done)));
}

io::Flow<> NodeArchive::run_restore(TopicRestore request, RestoreDone done) {
  done(co_await restore_topic(context_, std::move(request)));
}

}  // namespace walrus::archive
