#include "controller/deletion/expired_groups.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_expiry.h"

namespace walrus::controller {
namespace {

constexpr int kGroupsOfACommand = 128;
static_assert(kGroupsOfACommand * (metadata::kMaxConsumerGroupBytes + 64) < limits::kMaxCommandBytes);

void add_consumer_group(const std::string& name, const metadata::ConsumerGroup& group,
                        std::vector<metadata::Command>& commands) {
  if (commands.empty() || commands.back().commit_offsets().changes_size() == kGroupsOfACommand) commands.emplace_back();
  metadata::CommitOffsets::Change& change = *commands.back().mutable_commit_offsets()->add_changes();
  change.set_group(name);
  change.set_epoch(group.epoch.value());
  change.set_if_empty(true);
  change.set_forget(true);
  change.set_revision(group.revision + 1);  // no effect if its coordinator has changed it meanwhile
}

void add_name(const std::string& name, metadata::Version last_use, std::vector<metadata::Command>& commands) {
  const int in_last = commands.empty() ? 0 : commands.back().expire_groups().groups_size();
  if (in_last == 0 || in_last == kGroupsOfACommand) commands.emplace_back();
  metadata::ExpireGroups::Group& group = *commands.back().mutable_expire_groups()->add_groups();
  group.set_name(name);
  group.set_last_use(last_use);
}

}  // namespace

std::vector<metadata::Command> plan_expired_groups(const metadata::View& view, std::size_t stripe,
                                                   const PassedTime& time, const metadata::RetentionTimes& retention) {
  using std::chrono::milliseconds;
  const auto is_older = [&](metadata::Version index, milliseconds age) {
    return std::cmp_greater(time.ms_since(index), age.count());
  };
  const auto& groups = view.stripe(stripe).consumer_groups;
  std::vector<metadata::Command> commands;
  for (const auto& [name, group] : groups) {
    if (group->members > 0 || !group->pending.empty() || group->type == metadata::GroupType::kShare) continue;
    const bool has_offsets = group->positions.size() > 0;
    const auto life =
        has_offsets ? retention.offsets : std::min<milliseconds>(retention.offsets, limits::kEmptyGroupLife);
    if (is_older(group->changed, life)) add_consumer_group(name, *group, commands);
  }
  if (!view.has(metadata::Feature::kBudget) || retention.share_groups == milliseconds(0)) return commands;
  const auto consider = [&](const std::string& name, metadata::Version changed) {
    if (!is_older(changed, retention.share_groups)) return;  // for most groups, this avoids reading their work queues
    const auto last_use = metadata::last_use_of_group(view, name);
    if (last_use && is_older(*last_use, retention.share_groups)) add_name(name, *last_use, commands);
  };
  for (const auto& [name, group] : groups) {
    if (group->type == metadata::GroupType::kShare) consider(name, group->changed);
  }
  for (const auto& [name, configured] : view.stripe(stripe).group_configs) {
    if (!groups.contains(name)) consider(name, configured->changed);
  }
  return commands;
}

}  // namespace walrus::controller
