#include "backup/service/rival_watch.h"

#include <algorithm>
#include <utility>

#include "backup/service/claim.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr io::Duration kMaxWatchPause = std::chrono::seconds(60);
/// Check intervals that another cluster gets to notice us: one check may fail, and it must then write its hold.
constexpr std::uint64_t kWatchMargin = 3;

}  // namespace

std::uint64_t RivalWatch::own_watch_ms() const {
  return static_cast<std::uint64_t>(std::min(context_.options.interval, kMaxWatchPause) / std::chrono::milliseconds(1));
}

io::Duration RivalWatch::rivals_time(const metadata::BackupState& state) const {
  return std::chrono::milliseconds(kWatchMargin * std::max(state.watch_ms(), own_watch_ms()));
}

io::Flow<Status> RivalWatch::store_own_watch() {
  metadata::ChangeBackup change;
  change.set_watch_ms(own_watch_ms());
  WALRUS_CO_TRY(co_await context_.propose(change));
  co_return Status();
}

io::Flow<Status> RivalWatch::look(Timeline timeline) {
  const io::TimePoint now = context_.loop.now();
  if (!context_.metadata.view()->has(metadata::Feature::kBucketClaims) || now < next_look_) co_return Status();
  // The view may still be replaying the log.
  WALRUS_CO_TRY(co_await context_.barrier());
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::BackupState& state = view->backup().state;
  if (state.watch_ms() < own_watch_ms()) WALRUS_CO_TRY(co_await store_own_watch());
  WALRUS_CO_TRY(co_await expect_own_claims(context_, timeline));
  if (std::exchange(token_, state.claim().token()) != state.claim().token()) token_seen_ = now;
  if (metadata::claim_in_flight(state) && now - token_seen_ >= rivals_time(state)) {
    metadata::ChangeBackup change;
    change.set_unrivalled(view->version());
    WALRUS_CO_TRY(co_await context_.propose(change));
  }
  next_look_ = now + std::chrono::milliseconds(own_watch_ms());
  co_return Status();
}

io::Flow<Status> RivalWatch::await_rivals(Timeline timeline) {
  if (awaited_ || !context_.metadata.view()->has(metadata::Feature::kBucketClaims)) co_return Status();
  WALRUS_CO_TRY(co_await context_.barrier());
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::BackupState& state = view->backup().state;
  if (metadata::claim_is_stuck(state)) co_return Status();
  WALRUS_CO_TRY(co_await claim_timeline(context_, timeline, view->version()));
  co_await io::delay(context_.loop, rivals_time(state));
  // watch_ms is lowered only after the wait, so that another start does not shorten the wait.
  if (state.watch_ms() > own_watch_ms()) WALRUS_CO_TRY(co_await store_own_watch());
  awaited_ = true;
  co_return Status();
}

}  // namespace walrus::backup
