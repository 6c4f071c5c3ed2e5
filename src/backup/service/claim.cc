#include "backup/service/claim.h"

#include <algorithm>
#include <string>

#include "backup/format/catalog.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr int kMaxClaimSteps = 8;

/// kFenced if one of the `names` is foreign even to a view that is newer than their listing. A cluster commits in Raft
/// before it writes to the bucket, so its own objects never look foreign, whichever node wrote them and however late.
template <class Name>
io::Flow<Status> expect_own(const Context& context, Timeline timeline, std::vector<Name> names,
                            bool (*is_foreign)(const Name&, const metadata::BackupState&)) {
  for (bool current = false;; current = true) {
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    if (state.timeline() != timeline) co_return fail(ErrorCode::kConflict);
    const auto foreign = std::ranges::find_if(names, [&](const Name& name) { return is_foreign(name, state); });
    if (foreign == names.end()) co_return Status();
    if (current) co_return fail(ErrorCode::kFenced, "another cluster has written " + foreign->key());
    WALRUS_CO_TRY(co_await context.barrier());
  }
}

/// A claim with a lower number is this cluster's, or that of a cluster that has lost against this one.
bool is_foreign_claim(const ClaimName& name, const metadata::BackupState& state) {
  const metadata::BackupState::Claim& own = state.claim();
  return name.number > own.number() || (name.number == own.number() && name.token != own.token());
}

bool is_foreign_checkpoint(const CheckpointName& name, const metadata::BackupState& state) {
  return name.version > state.last_begun() || name.passed_ms > state.passed_ms();
}

io::Flow<Status> confirm(const Context& context, ClaimName own) {
  if (own.number == 1) WALRUS_CO_TRY(co_await expect_own_checkpoints(context, own.timeline));
  WALRUS_CO_TRY(co_await context.bucket.put(own.key(), std::string(kClaimText)));
  WALRUS_CO_ASSIGN(const auto keys, co_await context.bucket.list(claims_of(own.timeline)));
  std::vector<ClaimName> names;
  std::vector<std::string> older;
  for (const std::string& key : keys) {
    const auto name = ClaimName::parse(key);
    if (!name) continue;
    if (name->number < own.number) {
      older.push_back(key);
    } else {
      names.push_back(*name);
    }
  }
  if (names.empty()) {
    co_return fail(ErrorCode::kUnavailable, "a listing lacks " + own.key() + ", which was just written");
  }
  WALRUS_CO_TRY(co_await expect_own(context, own.timeline, std::move(names), is_foreign_claim));
  metadata::ChangeBackup change;
  change.set_confirm_claim(own.token);
  WALRUS_CO_TRY(co_await context.propose(change));
  (void)co_await context.bucket.remove(std::move(older));  // on failure the next claim removes them
  co_return Status();
}

}  // namespace

io::Flow<Status> claim_timeline(const Context& context, Timeline timeline, metadata::Version version) {
  for (int steps = 0; steps < kMaxClaimSteps; ++steps) {
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::BackupState& state = view->backup().state;
    if (state.timeline() != timeline) break;
    if (!view->has(metadata::Feature::kBucketClaims) || state.confirmed() > version) co_return Status();
    Status step;
    if (metadata::claim_in_flight(state)) {
      step = co_await confirm(context, {timeline, state.claim().number(), state.claim().token()});
    } else if (const auto begun =
                   co_await context.propose(metadata::next_claim(state, metadata::unique_random(context.loop)));
               !begun) {
      step = fail(begun.error());
    }
    if (step || step.error().code == ErrorCode::kConflict) continue;
    // Two flows that write one claim to a directory can disturb each other. It is enough that one succeeds.
    const bool overtaken = context.metadata.view()->backup().state.confirmed() > state.confirmed();
    if (!overtaken || step.error().code == ErrorCode::kFenced) co_return step;
  }
  co_return fail(ErrorCode::kConflict);
}

io::Flow<Status> expect_own_claims(const Context& context, Timeline timeline) {
  WALRUS_CO_ASSIGN(const auto keys, co_await context.bucket.list(claims_of(timeline)));
  std::vector<ClaimName> names;
  for (const std::string& key : keys) {
    if (const auto name = ClaimName::parse(key)) names.push_back(*name);
  }
  co_return co_await expect_own(context, timeline, std::move(names), is_foreign_claim);
}

io::Flow<Status> expect_own_checkpoints(const Context& context, Timeline timeline, std::vector<CheckpointName> listed) {
  co_return co_await expect_own(context, timeline, std::move(listed), is_foreign_checkpoint);
}

io::Flow<Status> expect_own_checkpoints(const Context& context, Timeline timeline) {
  WALRUS_CO_ASSIGN(auto listed, co_await list_checkpoints(context.bucket, timeline));
  co_return co_await expect_own_checkpoints(context, timeline, std::move(listed));
}

}  // namespace walrus::backup
