#include "backup/format/recovery_point.h"

#include <algorithm>
#include <vector>

#include "backup/format/upload_index.h"
#include "base/log.h"

namespace walrus::backup {

io::Flow<Result<Choice>> resolve_recovery_point(object_store::Bucket& bucket, const Catalog& catalog, Choice choice) {
  std::vector<CheckpointName> next_to_finish;
  for (const auto& [timeline, listing] : catalog) {
    if (choice.timeline != 0 && timeline != choice.timeline) continue;
    const auto next = std::ranges::find_if(listing.checkpoints,
                                           [&](const CheckpointName& name) { return name.time_ms >= choice.at_ms; });
    if (next == listing.checkpoints.end()) continue;
    if (next->time_ms == choice.at_ms) co_return choice;
    next_to_finish.push_back(*next);
  }
  for (const CheckpointName& name : next_to_finish) {
    const auto checkpoint = co_await read_checkpoint(bucket, name);
    if (checkpoint) {
      if (checkpoint->began_ms() == choice.at_ms) co_return Choice{.at_ms = name.time_ms, .timeline = choice.timeline};
    } else if (!is_damage(checkpoint.error())) {
      co_return fail(checkpoint.error());
    } else {
      // A damaged checkpoint must not prevent the restore of the one before it.
      log::warn("the checkpoint after {} cannot be read, and is not considered: {}", time_text(choice.at_ms),
                checkpoint.error().detail);
    }
  }
  co_return choice;
}

}  // namespace walrus::backup
