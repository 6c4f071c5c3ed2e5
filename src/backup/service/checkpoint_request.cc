#include "backup/service/checkpoint_request.h"

#include <fmt/core.h>

#include "backup/format/layout.h"
#include "backup/service/lost_uploads.h"
#include "backup/service/missing_uploads.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::backup {
namespace {

constexpr auto kRequestPoll = std::chrono::milliseconds(50);
constexpr auto kSearchPause = std::chrono::seconds(1);
/// Longer than the pause between two probes, so that the report of an outage that has ended does not count.
constexpr auto kOutageTimeout = std::chrono::seconds(15);

io::Flow<Result<std::string>> await_checkpoint(const Context& context, io::TimePoint deadline) {
  metadata::ChangeBackup change;
  change.set_request_checkpoint(true);
  const io::TimePoint began = context.loop.now();
  io::TimePoint reached = began;
  WALRUS_CO_ASSIGN(const metadata::Version requested, co_await context.propose(change));
  for (;; co_await io::delay(context.loop, kRequestPoll)) {
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    if (state.last_complete() > requested) {
      co_return fmt::format("{} {}", timeline_name(state.timeline()), time_text(state.recovery_point_ms()));
    }
    const io::TimePoint now = context.loop.now();
    const std::string error = metadata::bucket_error(*view);
    if (metadata::deletion_needs_consent(*view) && metadata::bucket_is_usable(*view) && now - began >= kOutageTimeout) {
      co_return fail(
          ErrorCode::kUnavailable,
          "no checkpoint can be taken: the bucket takes no writes. If it is full and no copy of this cluster "
          "uses it, --only-writer lets the cluster delete what has expired");
    }
    if (error.empty() || metadata::bucket_is_usable(*view)) reached = now;
    if (now - reached >= kOutageTimeout) {
      co_return fail(ErrorCode::kUnavailable, "no checkpoint can be taken: " + error);
    }
    if (now < deadline) continue;
    const char* const otherwise = !context.metadata.in_contact() ? "this node has lost contact with the cluster"
                                  : state.in_flight() != 0       ? "its uploads go on; ask again, with a longer wait"
                                                                 : "it has not begun; ask again, with a longer wait";
    co_return fail(ErrorCode::kTimedOut, "the checkpoint is not complete yet: " + (error.empty() ? otherwise : error));
  }
}

}  // namespace

io::Flow<Result<std::string>> request_checkpoint(const Context& context, CheckpointRequest request) {
  if (context.options.only_reads) co_return fail(ErrorCode::kRefused, "a test copy never writes to the bucket");
  if (context.metadata.view()->backup().state.drill()) {
    co_return fail(ErrorCode::kRefused, "this is a drill, which never writes to the bucket");
  }
  const io::TimePoint deadline = context.loop.now() + request.timeout;
  if (request.is_only_writer && context.metadata.view()->has(metadata::Feature::kOnlyWriterConsent)) {
    metadata::ChangeBackup change;
    change.set_only_writer(true);
    WALRUS_CO_TRY(co_await context.propose(change));
  }
  for (;; co_await io::delay(context.loop, kSearchPause)) {
    (void)co_await recheck_lost_records(context);  // the next step names an outage of the bucket
    WALRUS_CO_ASSIGN(std::string text, co_await await_checkpoint(context, deadline));
    const Status found = co_await expect_all_uploads(context, deadline);
    const metadata::ViewPtr view = context.metadata.view();
    if (const auto lost = metadata::all_lost_records(*view); !lost.empty()) {
      co_return fail(lost_records_error(*view, lost));
    }
    if (found) co_return text;
    if (found.error().code == ErrorCode::kRefused) co_return fail(found.error());
    if (context.loop.now() + kSearchPause >= deadline) {
      co_return fail(ErrorCode::kTimedOut, "the checkpoint is not known to be complete: " + found.error().detail);
    }
  }
}

}  // namespace walrus::backup
