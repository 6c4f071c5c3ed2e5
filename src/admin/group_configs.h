// The configs of consumer groups and share groups: names, defaults, bounds, and changes. A value that promises
// something Walrus does not do is rejected with the reason.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"
#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "protocol/read_requests.h"

namespace walrus::admin {

/// All configs of the group, by name, with defaults for those that are not set.
std::vector<TopicConfig> all_group_configs(const metadata::View& view, std::string_view group);

/// `configs` after the change, in canonical form. kInvalidArgument names the config and the reason.
Result<metadata::GroupConfigs> changed_group_configs(metadata::GroupConfigs configs, const ConfigChange& change);

/// Whether a work queue can have this dead-letter topic, whoever asks.
Status check_dead_topic(const metadata::View& view, std::string_view name);

/// Checks the option `dead` of a work queue on `partition`: as check_dead_topic(), and it must name another topic.
Status check_dead_option(const metadata::View& view, std::string_view partition, std::string_view dead);

/// Changes the configs of the call's group. Naming a dead-letter topic needs the ACLs to write to it and to read the
/// group's topics. The caller is stored as the user who named that topic.
io::Flow<Status> alter_group_configs(Call call, ConfigChange change);

/// Where a value of share.auto.offset.reset lets a group start at the time `now_ms`.
Result<protocol::Position> share_start(std::string_view value, std::int64_t now_ms);

}  // namespace walrus::admin
