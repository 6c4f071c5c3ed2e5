#include "backup/service/upload_watch.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "backup/format/catalog.h"
#include "backup/format/damage_notes.h"
#include "backup/service/lost_uploads.h"
#include "backup/service/read_back.h"
#include "backup/service/upload_repair.h"
#include "base/log.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::backup {
namespace {

constexpr auto kWatchPoll = std::chrono::milliseconds(200);
constexpr int kCheckpointReads = 3;  // one may be garbled on its way
constexpr std::size_t kMaxFailedReads = 64;
constexpr auto kFailedReadPause = std::chrono::seconds(1);
constexpr io::Duration kRecheckPause = std::chrono::seconds(30);
constexpr io::Duration kScrubRetryPause = std::chrono::seconds(10);
constexpr auto kScrubSaveInterval = std::chrono::seconds(10);
const std::string kScrubWork = "scrub";
const std::string kEvictionWork = "eviction";

bool is_scrub_requested(const metadata::BackupState& state) { return state.scrub_requested() > state.scrub().began(); }

/// Null unless the bucket has all records of the segment. It points into the view.
const metadata::SegmentInfo* find_uploaded(const metadata::View& view, storage::SegmentKey key) {
  const metadata::PartitionPtr partition = view.find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->segments.find(key.segment) : nullptr;
  return segment != nullptr && segment->evictable() ? segment : nullptr;
}

/// A damaged checkpoint cannot be repaired, so this notes the damage and requests the next one.
io::Flow<bool> is_last_checkpoint_intact(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  const auto names = co_await list_checkpoints(context.bucket, view->backup().state.timeline());
  if (!names || names->empty() || !may_write_objects(context, *view)) co_return true;
  Result<metadata::StoredCheckpoint> read;
  for (int attempts = 0; attempts < kCheckpointReads; ++attempts) {
    read = co_await read_checkpoint(context.bucket, names->back());
    if (read || read.error().code != ErrorCode::kCorrupt) co_return true;
  }
  log::warn("bucket: the last checkpoint is damaged, so another one is taken ({})", read.error().message());
  const CheckpointName& damaged = names->back();
  const DamageNote note{damaged.timeline, kNoteOfCheckpoint, 0, damaged.version, damaged.version};
  co_await write_damage_note(context.bucket, note);
  metadata::ChangeBackup change;
  change.set_request_checkpoint(true);
  (void)co_await context.propose(change);
  co_return false;
}

}  // namespace

UploadWatch::UploadWatch(const Context& context, Report report) : context_(context), report_(std::move(report)) {
  rechecking_.start(keep_rechecking());
  scrubbing_.start(keep_scrubbing());
}

bool UploadWatch::is_lowest_node(const metadata::View& view) const {
  return view.has(metadata::Feature::kCheckedUploads) && metadata::lowest_node_up(view) == context_.options.self;
}

void UploadWatch::read_back(storage::SegmentKey key, ReadBackDone done) {
  if (reading_back_.in_flight()) return done(fail(ErrorCode::kOverloaded));
  reading_back_.start(io::then(check_for_eviction(key), std::move(done)));
}

io::Flow<Result<metadata::Version>> UploadWatch::check_for_eviction(storage::SegmentKey key) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::SegmentInfo* const segment = find_uploaded(*view, key);
  if (segment == nullptr) co_return fail(ErrorCode::kConflict);
  const Result<UploadVerdict> verdict = co_await check_upload(context_, key.partition, *segment);
  read_back_at_ = context_.loop.now();
  report_(kEvictionWork, verdict ? Status() : fail(verdict.error()));
  if (!verdict || !verdict->is_whole()) co_return fail(ErrorCode::kConflict);
  co_return view->version();
}

/// Most failures pass, and are not worth the download of a whole segment.
io::Flow<Status> UploadWatch::check_failed_read(storage::SegmentKey key, Offset from) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::SegmentInfo* const segment = find_uploaded(*view, key);
  if (segment == nullptr || !segment->fully_uploaded()) co_return Status();
  WALRUS_CO_ASSIGN(const auto damage, co_await find_damage(context_, *segment, from, Offset(from.value() + 1)));
  if (damage) WALRUS_CO_TRY(co_await check_upload(context_, key.partition, *segment, from));
  co_return Status();
}

void UploadWatch::note_failed_read(storage::SegmentKey key, Offset from) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::LostRecords* const known = partition ? lost_records_of(*view, *partition) : nullptr;
  if (known != nullptr && Offset(known->from()) <= from && from < Offset(known->to())) return;
  if (failed_reads_.size() < kMaxFailedReads) failed_reads_.try_emplace(key, from);
  if (!checking_failures_.in_flight()) checking_failures_.start(check_failed_reads());
}

/// An outage of the bucket is reported by the node's probe.
io::Flow<> UploadWatch::check_failed_reads() {
  while (!failed_reads_.empty()) {
    for (const auto& [key, from] : std::exchange(failed_reads_, {})) (void)co_await check_failed_read(key, from);
    co_await io::delay(context_.loop, kFailedReadPause);
  }
}

io::Flow<> UploadWatch::keep_rechecking() {
  for (;;) {
    co_await io::delay(context_.loop, std::min(context_.options.interval, kRecheckPause));
    if (is_lowest_node(*context_.metadata.view())) (void)co_await recheck_lost_records(context_);
    // An eviction that is still due is tried every few seconds.
    if (context_.loop.now() >= read_back_at_ + kRecheckPause && !reading_back_.in_flight()) {
      report_(kEvictionWork, Status());
    }
  }
}

bool UploadWatch::scrubs(const metadata::View& view) const {
  const metadata::BackupState& state = view.backup().state;
  return scrub_requests_ > 0 || view.version() < scrub_requested_at_ || is_scrub_requested(state) ||
         state.scrub().running();
}

io::Flow<> UploadWatch::keep_scrubbing() {
  for (;;) {
    co_await io::delay(context_.loop, kWatchPoll);
    if (const std::uint64_t requests = scrub_requests_; requests > 0) {
      metadata::ChangeBackup change;
      change.set_request_scrub(true);
      const bool is_known = context_.metadata.view()->has(metadata::Feature::kCheckedUploads);
      Result<metadata::Version> requested = 0;
      if (is_known) requested = co_await context_.propose(change);
      if (requested) {
        scrub_requested_at_ = *requested;
        scrub_requests_ -= requests;
      }
    }
    const metadata::ViewPtr view = context_.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    metadata::BucketScrub round = state.scrub();
    const io::Duration interval = context_.options.scrub_interval;
    const bool is_due = interval > io::Duration(0) && !round.running() &&
                        std::chrono::milliseconds(state.passed_ms() - round.passed_ms()) >= interval;
    if (is_due || is_scrub_requested(state)) {
      round.clear_after();
      round.clear_offset();
      round.set_began(view->version());
      round.set_passed_ms(state.passed_ms());
      round.set_running(true);
    }
    Status outcome;
    if (round.running() && is_lowest_node(*view)) outcome = co_await scrub(round);
    report_(kScrubWork, outcome);
    if (!outcome) co_await io::delay(context_.loop, std::min(context_.options.interval, kScrubRetryPause));
  }
}

/// Continues the round for a while, and saves its progress.
io::Flow<Status> UploadWatch::scrub(metadata::BucketScrub round) {
  const io::TimePoint until = context_.loop.now() + kScrubSaveInterval;
  Result<bool> goes_on = true;
  while (goes_on && *goes_on && round.running()) {
    const metadata::ViewPtr view = context_.metadata.view();
    const auto later = view->partitions(round.after());
    if (later.begin() == later.end()) {
      if (!co_await is_last_checkpoint_intact(context_)) round.set_damaged(round.damaged() + 1);
      round.set_running(false);
      round.set_finished_ms(context_.loop.wall_ms());
    } else {
      goes_on = co_await scrub_partition((*later.begin()).second, round, until);
    }
  }
  metadata::ChangeBackup change;
  *change.mutable_scrub() = round;
  WALRUS_CO_TRY(co_await context_.propose(change));
  if (!round.running()) log::debug("bucket: the scrub has finished");
  co_return goes_on ? Status() : fail(goes_on.error());
}

io::Flow<Result<bool>> UploadWatch::scrub_partition(metadata::PartitionPtr partition, metadata::BucketScrub& round,
                                                    io::TimePoint until) {
  if (round.partition() != partition->id.value()) round.clear_offset();
  round.set_partition(partition->id.value());
  const auto is_done = [&](const metadata::SegmentInfo& each) { return each.base < Offset(round.offset()); };
  const metadata::SegmentList& segments = partition->segments;
  for (auto at = std::partition_point(segments.begin(), segments.end(), is_done); at != segments.end(); ++at) {
    const auto verdict = co_await check_upload(context_, partition->id, *at, Offset(), &scrub_limit_);
    if (!verdict && verdict.error().code != ErrorCode::kConflict) co_return fail(verdict.error());
    if (verdict && verdict->kind != UploadVerdict::Kind::kIntact) round.set_damaged(round.damaged() + 1);
    if (!at->sealed()) break;
    round.set_offset(at->end.value());
    if (context_.loop.now() >= until) co_return false;
  }
  round.set_after(partition->name);
  co_await io::next_turn(context_.loop);  // many partitions may have no upload to wait for
  co_return context_.loop.now() < until;
}

}  // namespace walrus::backup
