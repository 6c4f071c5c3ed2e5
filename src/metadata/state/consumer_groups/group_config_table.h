// Applies SetGroupConfigs to a draft, and keeps the configs of groups in snapshots. Pure.
#pragma once

#include <string>

#include "base/result.h"
#include "metadata.pb.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {

Status set_group_configs(Draft& draft, const SetGroupConfigs& command);
/// The group was deleted: its configs count as used now.
void renew_group_configs(Draft& draft, const std::string& group);
void erase_group_configs(Draft& draft, const std::string& group);

void write_group_configs(const View::Stripe& stripe, Snapshot& to);
Status restore_group_configs(Draft& draft, const Snapshot& from);

ConfigList to_config_list(const GroupConfigs& configs);

}  // namespace walrus::metadata
