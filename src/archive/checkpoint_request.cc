#include "archive/checkpoint_request.h"

#include <fmt/core.h>

#include "backup/layout.h"

namespace walrus::archive {
namespace {

constexpr auto kRequestPoll = std::chrono::milliseconds(50);
/// Longer than the pause between two probes, so that the report of an outage that has ended does not count.
constexpr auto kOutageTimeout = std::chrono::seconds(15);

}  // namespace

io::Flow<Result<std::string>> request_checkpoint(const Context& context, io::Duration timeout) {
  if (context.metadata.view()->archive().state.drill()) {
    co_return fail(ErrorCode::kRefused, "this is a drill, which never writes to the bucket");
  }
  const io::TimePoint began = context.loop.now();
  metadata::ChangeArchive change;
  change.set_request_checkpoint(true);
  WALRUS_CO_ASSIGN(const metadata::Version requested, co_await context.propose(change));
  for (io::TimePoint reached = began;; co_await io::delay(context.loop, kRequestPoll)) {
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::ArchiveState& state = view->archive().state;
    if (state.last_complete() > requested) {
      co_return fmt::format("{} {}", backup::timeline_name(state.timeline()),
                            backup::time_text(state.recovery_point_ms()));
    }
    const io::TimePoint now = context.loop.now();
    const std::string error = metadata::bucket_error(*view);
    if (error.empty() || metadata::bucket_is_usable(*view)) reached = now;
    if (now - reached >= kOutageTimeout) {
      co_return fail(ErrorCode::kUnavailable, "no checkpoint can be taken: " + error);
    }
    if (now - began < timeout) continue;
    const char* const otherwise = !context.metadata.in_contact() ? "this node has lost contact with the cluster"
                                  : state.in_flight() != 0       ? "its uploads go on; ask again, with a longer wait"
                                                                 : "it has not begun; ask again, with a longer wait";
    co_return fail(ErrorCode::kTimedOut, "the checkpoint is not complete yet: " + (error.empty() ? otherwise : error));
  }
}

}  // namespace walrus::archive
