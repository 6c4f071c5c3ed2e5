// Decides which groups of Kafka clients are deleted: those without members that have not changed for their retention
// time, and the configs that have outlived their group for as long. Groups of the text protocol stay. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/retention_times.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// Plans for the groups in one stripe of the view. Many groups share a command.
std::vector<metadata::Command> plan_expired_groups(const metadata::View& view, std::size_t stripe,
                                                   const PassedTime& time, const metadata::RetentionTimes& retention);

}  // namespace walrus::controller
