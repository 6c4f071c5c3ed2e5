// Finds the transactions that have timed out, and the transactional ids that were idle for
// limits::kTransactionalIdLife. It goes by passed time, so a wrong clock aborts nothing. Pure.
#pragma once

#include <optional>

#include "controller/deletion/passed_time.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::controller {

/// One command that aborts or forgets as many of them as fit; nothing if there are none.
std::optional<metadata::Command> plan_expired_transactions(const metadata::View& view, const PassedTime& time);

}  // namespace walrus::controller
