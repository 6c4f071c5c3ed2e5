// Finds the transactions that have timed out, and the transactional ids that have been idle for long. It goes by passed
// time, so a wrong clock aborts nothing. Pure.
#pragma once

#include <chrono>
#include <cstddef>
#include <vector>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// Commands that abort the transactions that have timed out.
std::vector<metadata::Command> plan_timeouts(const metadata::View& view, const PassedTime& time);
/// Commands that forget the transactional ids in one stripe that have been idle for longer than `life`.
std::vector<metadata::Command> plan_expired_ids(const metadata::View& view, std::size_t stripe, const PassedTime& time,
                                                std::chrono::milliseconds life);

}  // namespace walrus::controller
