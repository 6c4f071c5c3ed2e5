#include "backup/format/recovery_point.h"

#include <fmt/core.h>

#include <algorithm>

#include "backup/format/upload_index.h"

namespace walrus::backup {

io::Flow<Result<Choice>> resolve_recovery_point(object_store::Bucket& bucket, const Catalog& catalog, Choice choice) {
  if (!checkpoints_named(catalog, choice).empty()) co_return choice;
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
      all_read = fail(checkpoint.error().code,
                      fmt::format("{} may be the recovery point of a checkpoint that cannot be read ({}). To restore "
                                  "the one before it, give --at {}",
                                  time_text(choice.at_ms), checkpoint.error().detail, time_text(earlier->time_ms)));
    }
  }
  WALRUS_CO_TRY(all_read);
  co_return choice;
}

}  // namespace walrus::backup
