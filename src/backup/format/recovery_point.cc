#include "backup/format/recovery_point.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "backup/format/upload_index.h"

namespace walrus::backup {
namespace {

/// Adds to the `damage` of a checkpoint how to restore the one before it.
Error with_way_out(const Error& damage, std::int64_t at_ms, const CheckpointName& earlier) {
  return {damage.code, fmt::format("{} may be the recovery point of a checkpoint that cannot be read ({}). To restore "
                                   "the one before it, give --at {}",
                                   time_text(at_ms), damage.detail, time_text(earlier.time_ms))};
}

io::Flow<Result<ChosenCheckpoint>> read_one(object_store::Bucket& bucket, CheckpointName name) {
  WALRUS_CO_ASSIGN(auto content, co_await read_checkpoint(bucket, name));
  co_return ChosenCheckpoint{name, std::move(content)};
}

io::Flow<Result<ChosenCheckpoint>> read_named(object_store::Bucket& bucket, const Catalog& catalog, Choice choice) {
  WALRUS_CO_ASSIGN(const CheckpointName name, choose_checkpoint(catalog, choice));
  auto chosen = co_await read_one(bucket, name);
  if (chosen || !is_damage(chosen.error())) co_return chosen;
  const auto earlier = choose_checkpoint(catalog, {name.time_ms - 1, name.timeline});
  co_return fail(earlier ? with_way_out(chosen.error(), name.time_ms, *earlier) : chosen.error());
}

/// The checkpoint of an earlier version that has begun at `choice.at_ms`, if there is one.
io::Flow<Result<std::optional<ChosenCheckpoint>>> read_begun_at(object_store::Bucket& bucket, const Catalog& catalog,
                                                                Choice choice) {
  Status all_read;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    const auto next = std::ranges::find_if(listing.checkpoints,
                                           [&](const CheckpointName& name) { return name.time_ms > choice.at_ms; });
    if (next == listing.checkpoints.end()) continue;
    auto chosen = co_await read_one(bucket, *next);
    if (chosen && chosen->content.began_ms() == choice.at_ms) co_return *std::move(chosen);
    if (chosen) continue;
    if (!is_damage(chosen.error())) co_return fail(chosen.error());
    if (const auto earlier = choose_checkpoint(catalog, choice)) {
      all_read = fail(with_way_out(chosen.error(), choice.at_ms, *earlier));
    }
  }
  WALRUS_CO_TRY(all_read);
  co_return std::nullopt;
}

std::string missing_name_text(const Catalog& catalog, const Choice& choice) {
  std::int64_t before = INT64_MIN;
  std::int64_t after = INT64_MAX;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    for (const CheckpointName& name : listing.checkpoints) {
      if (name.time_ms < choice.at_ms) before = std::max(before, name.time_ms);
      if (name.time_ms > choice.at_ms) after = std::min(after, name.time_ms);
    }
  }
  return fmt::format(
      "no checkpoint is named {}. Before it is {}, and after it {}. If you mean a time and not a name, leave out the "
      "milliseconds",
      time_text(choice.at_ms), before == INT64_MIN ? "none" : time_text(before),
      after == INT64_MAX ? "none" : time_text(after));
}

}  // namespace

io::Flow<Result<ChosenCheckpoint>> read_chosen_checkpoint(object_store::Bucket& bucket, const Catalog& catalog,
                                                          Choice choice) {
  if (!checkpoints_named(catalog, choice).empty()) co_return co_await read_named(bucket, catalog, choice);
  WALRUS_CO_ASSIGN(auto begun_then, co_await read_begun_at(bucket, catalog, choice));
  if (begun_then) co_return *std::move(begun_then);
  if (choice.is_name) co_return fail(ErrorCode::kNotFound, missing_name_text(catalog, choice));
  WALRUS_CO_ASSIGN(const CheckpointName name, choose_checkpoint(catalog, choice));
  WALRUS_CO_ASSIGN(ChosenCheckpoint last, co_await read_one(bucket, name));
  // A checkpoint has the trims and deletions that happened while it was taken.
  if (last.content.finished_ms() <= choice.at_ms) co_return last;
  if (const auto earlier = choose_checkpoint(catalog, {name.time_ms - 1, choice.timeline})) {
    co_return co_await read_one(bucket, *earlier);
  }
  co_return fail(
      ErrorCode::kNotFound,
      fmt::format("no checkpoint had finished by then. To restore the one that was being taken, give --at {}",
                  time_text(name.time_ms)));
}

}  // namespace walrus::backup
