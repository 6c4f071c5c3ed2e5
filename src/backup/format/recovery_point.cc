#include "backup/format/recovery_point.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>

#include "backup/format/upload_index.h"

namespace walrus::backup {
namespace {

/// Adds to the `damage` of a checkpoint how to restore the one before it.
Error with_way_out(const Error& damage, std::int64_t at_ms, const CheckpointName& earlier) {
  return {damage.code, fmt::format("{} may be the recovery point of a checkpoint that cannot be read ({}). To restore "
                                   "the one before it, give --at {}",
                                   time_text(at_ms), damage.detail, time_text(earlier.time_ms))};
}

io::Flow<Status> check_readable(object_store::Bucket& bucket, const Catalog& catalog, CheckpointName name) {
  const auto checkpoint = co_await read_checkpoint(bucket, name);
  if (checkpoint) co_return Status();
  const auto earlier = choose_checkpoint(catalog, {name.time_ms - 1, name.timeline});
  if (!earlier || !is_damage(checkpoint.error())) co_return fail(checkpoint.error());
  co_return fail(with_way_out(checkpoint.error(), name.time_ms, *earlier));
}

}  // namespace

io::Flow<Result<Choice>> resolve_recovery_point(object_store::Bucket& bucket, const Catalog& catalog, Choice choice) {
  if (const auto named = checkpoints_named(catalog, choice); !named.empty()) {
    if (named.size() == 1) WALRUS_CO_TRY(co_await check_readable(bucket, catalog, named.front()));
    co_return choice;
  }
  Status all_read;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    const auto next = std::ranges::find_if(listing.checkpoints,
                                           [&](const CheckpointName& name) { return name.time_ms > choice.at_ms; });
    if (next == listing.checkpoints.end()) continue;
    const auto checkpoint = co_await read_checkpoint(bucket, *next);
    if (checkpoint && checkpoint->began_ms() == choice.at_ms) co_return Choice{next->time_ms, timeline};
    if (checkpoint) continue;
    if (!is_damage(checkpoint.error())) co_return fail(checkpoint.error());
    if (const auto earlier = choose_checkpoint(catalog, choice)) {
      all_read = fail(with_way_out(checkpoint.error(), choice.at_ms, *earlier));
    }
  }
  WALRUS_CO_TRY(all_read);
  // A checkpoint has the trims and deletions that happened while it was taken.
  const auto begun = choose_checkpoint(catalog, choice);
  if (!begun || choice.at_ms == INT64_MAX) co_return choice;
  WALRUS_CO_ASSIGN(const auto checkpoint, co_await read_checkpoint(bucket, *begun));
  if (checkpoint.finished_ms() <= choice.at_ms) co_return choice;
  const Choice earlier{begun->time_ms - 1, choice.timeline};
  if (choose_checkpoint(catalog, earlier)) co_return earlier;
  co_return fail(ErrorCode::kNotFound,
                 fmt::format("no checkpoint had finished by then. To restore the one that was being "
                             "taken, give --at {}",
                             time_text(begun->time_ms)));
}

}  // namespace walrus::backup
