// walrusd --restore-from: fills an empty node directory from a checkpoint (backup/format/restore.h). The directory is
// built under another name, so an interrupted restore leaves it empty. A directory that the same flags have filled
// is left as it is, since a supervisor restarts the node with them. Blocking.
#pragma once

#include <string>

#include "base/result.h"
#include "server/config.h"

namespace walrus::server {

/// Leaves the mark of an unfinished restore, before anything else can fail. restore_node() reports a directory that
/// cannot be written.
void mark_restore(const Config& config);

/// kIdentityRefused if a cluster is running, or may be, at an address of --join.
Status restore_node(const Config& config);

/// kRefused if a restore into this data directory has failed or was interrupted, and the node would now start empty. A
/// node that belongs to a cluster already only logs a warning.
Status check_no_unfinished_restore(const Config& config);

/// What to add to the error of a node that finds another cluster at a join address.
std::string restore_advice(const Config& config);

}  // namespace walrus::server
