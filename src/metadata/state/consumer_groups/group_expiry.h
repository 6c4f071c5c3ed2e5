// Deletes what abandoned share groups leave behind: first the group with its work queues, later its configs. So a
// group that returns soon after it has expired still begins where its configs say. The controller decides when. Pure.
#pragma once

#include <optional>
#include <string_view>

#include "metadata/state/draft.h"

namespace walrus::metadata {

/// The Raft index of the last change of a share group or one of its work queues; for a name without a group, that of
/// its configs. Nothing if the name must not expire: its group has members or is a consumer group, or it has work
/// queues but no group.
std::optional<Version> last_use_of_group(const View& view, std::string_view name);

Status expire_groups(Draft& draft, const ExpireGroups& command);

}  // namespace walrus::metadata
