#include "kafka/share_turn.h"

#include <vector>

#include "cursors/member_turns.h"
#include "kafka/api.h"
#include "kafka/share_queues.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::kafka {

void ShareTurn::take(std::function<void(bool)> done) {
  const std::vector<metadata::PartitionPtr> partitions = metadata::share_partitions(*context_.metadata.view(), group_);
  partition_ = partitions.size() > 1 ? partitions.front()->name : std::string();
  if (partition_.empty()) return context_.loop.post([done = std::move(done)] { done(true); });
  call_queue(
      context_, partition_, {.verb = cursors::verbs::TakeTurn{holder_}, .group = group_},
      [done = std::move(done)](const auto& taken) { done(taken || taken.error().code != ErrorCode::kConflict); });
}

void ShareTurn::keep_while(std::function<bool()> needed) {
  if (partition_.empty()) return;
  renewal_ = context_.loop.after(cursors::kTurnTime / 5, [this, needed = std::move(needed)] {
    if (!needed()) return;
    call_queue(context_, partition_, {.verb = cursors::verbs::TakeTurn{holder_}, .group = group_}, [](const auto&) {});
    keep_while(needed);
  });
}

void ShareTurn::end() {
  renewal_.cancel();
  if (partition_.empty()) return;
  call_queue(context_, std::exchange(partition_, {}), {.verb = cursors::verbs::EndTurn{holder_}, .group = group_},
             [](const auto&) {});
}

}  // namespace walrus::kafka
