#include "metadata/state/consumer_groups/group_expiry.h"

#include <algorithm>
#include <vector>

#include "metadata/state/consumer_groups/consumer_group_table.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/cursor_table.h"

namespace walrus::metadata {

std::optional<Version> last_use_of_group(const View& view, std::string_view name) {
  const ConsumerGroupPtr group = find_consumer_group(view, name);
  const ConfiguredGroup& configured = configured_group(view, name);
  if (group ? group->type != GroupType::kShare || group->members > 0 || !group->pending.empty()
            : configured.configs.empty()) {
    return std::nullopt;
  }
  Version last = std::max({view.budget_since(), configured.changed, group ? group->changed : 0});
  for (const PartitionPtr& partition : share_partitions(view, name)) {
    if (!group) return std::nullopt;  // a restored topic has brought the queue
    last = std::max(last, find_queue(view, *partition, name)->changed);
  }
  return last;
}

Status expire_groups(Draft& draft, const ExpireGroups& command) {
  for (const ExpireGroups::Group& group : command.groups()) {
    if (last_use_of_group(draft, group.name()) != group.last_use()) continue;
    if (find_consumer_group(draft, group.name()) == nullptr) {
      erase_group_configs(draft, group.name());
      continue;
    }
    for (const PartitionPtr& partition : share_partitions(draft, group.name())) {
      erase_cursor(draft, *partition, group.name());
    }
    delete_consumer_group(draft, group.name());
  }
  return {};
}

}  // namespace walrus::metadata
