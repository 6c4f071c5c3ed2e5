#include "controller/deletion/expired_groups.h"

#include <chrono>

#include "base/limits.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::controller {

std::vector<metadata::Command> plan_expired_groups(const metadata::View& view, const PassedTime& time,
                                                   std::size_t max_commands) {
  constexpr std::uint64_t kLifeMs = limits::kConsumerPositionLife / std::chrono::milliseconds(1);
  std::vector<metadata::Command> commands;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, group] : bucket.consumer_groups) {
      if (group->members > 0 || !group->pending.empty() || time.ms_since(group->changed) <= kLifeMs) continue;
      if (group->type == metadata::GroupType::kShare) continue;  // its work queues do not expire either
      if (commands.size() == max_commands) return commands;
      metadata::CommitOffsets::Change& change = *commands.emplace_back().mutable_commit_offsets()->add_changes();
      change.set_group(name);
      change.set_epoch(group->epoch.value());
      change.set_if_empty(true);
      change.set_forget(true);
      change.set_revision(group->revision + 1);  // no effect if its coordinator has changed it meanwhile
    }
  }
  return commands;
}

}  // namespace walrus::controller
