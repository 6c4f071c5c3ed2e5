// Applies SetGroupConfigs to a draft, and keeps the configs of groups in snapshots. Pure.
#pragma once

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

Status set_group_configs(Draft& draft, const SetGroupConfigs& command);

void write_group_configs(const Draft& draft, Snapshot& to);
Status restore_group_configs(Draft& draft, const Snapshot& from);

ConfigList to_config_list(const GroupConfigs& configs);

}  // namespace walrus::metadata
