#include "controller/deletion/expired_groups.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/group_expiry.h"

namespace walrus::controller {
namespace {

constexpr int kGroupsOfACommand = 128;
static_assert(kGroupsOfACommand * (metadata::kMaxConsumerGroupBytes + 64) < limits::kMaxCommandBytes);

}  // namespace

void add_deletion(const std::string& name, const metadata::ConsumerGroup& group,
                  std::vector<metadata::Command>& commands) {
  const int in_last = commands.empty() ? 0 : commands.back().commit_offsets().changes_size();
  if (in_last == 0 || in_last == kGroupsOfACommand) commands.emplace_back();
  metadata::CommitOffsets::Change& change = *commands.back().mutable_commit_offsets()->add_changes();
  change.set_group(name);
  change.set_epoch(group.epoch.value());
  change.set_if_empty(true);
  change.set_forget(true);
  change.set_revision(group.revision + 1);  // no effect if its coordinator has changed it meanwhile
}

void add_deletion(const std::string& name, metadata::Version last_use, std::vector<metadata::Command>& commands) {
  const int in_last = commands.empty() ? 0 : commands.back().expire_groups().groups_size();
  if (in_last == 0 || in_last == kGroupsOfACommand) commands.emplace_back();
  metadata::ExpireGroups::Group& group = *commands.back().mutable_expire_groups()->add_groups();
  group.set_name(name);
  group.set_last_use(last_use);
}

std::vector<metadata::Command> plan_expired_groups(const metadata::View& view, std::size_t stripe,
                                                   const PassedTime& time, const metadata::RetentionTimes& retention) {
  using std::chrono::milliseconds;
  const auto is_older = [&](metadata::Version index, milliseconds age) {
    return std::cmp_greater(time.ms_since(index), age.count());
  };
  const auto& groups = view.stripe(stripe).consumer_groups;
  const milliseconds of_offsets = retention.offsets.value_or(metadata::RetentionTimes::kForever);
  std::vector<metadata::Command> commands;
  for (const auto& [name, group] : groups) {
    if (group->members > 0 || !group->pending.empty() || group->type == metadata::GroupType::kShare) continue;
    const bool has_offsets = group->positions.size() > 0;
    const auto life = has_offsets ? of_offsets : std::min<milliseconds>(of_offsets, limits::kEmptyGroupLife);
    if (is_older(group->changed, life)) add_deletion(name, *group, commands);
  }
  if (!view.has(metadata::Feature::kBudget)) return commands;
  const milliseconds life = retention.share_groups.value_or(limits::kShareGroupLife);
  const auto consider = [&](const std::string& name, metadata::Version changed, bool only_without_queues) {
    if (!is_older(changed, life)) return;  // for most groups, this avoids reading their work queues
    if (only_without_queues && !metadata::share_partitions(view, name).empty()) return;
    const auto last_use = metadata::last_use_of_group(view, name);
    if (last_use && is_older(*last_use, life)) add_deletion(name, *last_use, commands);
  };
  for (const auto& [name, group] : groups) {
    if (group->type == metadata::GroupType::kShare) consider(name, group->changed, !retention.share_groups);
  }
  for (const auto& [name, configured] : view.stripe(stripe).group_configs) {
    if (!groups.contains(name)) consider(name, configured->changed, false);
  }
  return commands;
}

}  // namespace walrus::controller
