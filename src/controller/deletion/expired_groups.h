// Decides which groups of Kafka clients are deleted: those without members that have not changed for their retention
// time, if they have one, and the configs that have outlived their group for as long. Groups of the text protocol stay.
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/retention_times.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// Plans for the groups in one stripe of the view. Many groups share a command.
std::vector<metadata::Command> plan_expired_groups(const metadata::View& view, std::size_t stripe,
                                                   const PassedTime& time, const metadata::RetentionTimes& retention);

/// Adds the deletion of a consumer group to the last command, or to a new one. It has no effect if the group changes.
void add_deletion(const std::string& name, const metadata::ConsumerGroup& group,
                  std::vector<metadata::Command>& commands);
/// The same for a share group, or for the configs of a missing group. `last_use` is metadata::last_use_of_group().
void add_deletion(const std::string& name, metadata::Version last_use, std::vector<metadata::Command>& commands);

}  // namespace walrus::controller
