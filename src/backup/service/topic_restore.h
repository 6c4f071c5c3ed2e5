// Restores one topic from a checkpoint of the running cluster. If the topic still exists and no new name is given, the
// segments that were trimmed come back in front of its own, with those that only later checkpoints have. Otherwise it
// is created as it was, with its groups. No record is copied. A deletion that still waits for the bucket is cancelled.
//
// Failure: nothing has changed, unless it is kOutcomeUnknown. Loop thread only.
#pragma once

#include <string>

#include "admin/topic_restore.h"
#include "backup/service/context.h"

namespace walrus::backup {

using admin::TopicRestore;

/// Gives the reply to RESTORE (docs/reference/text-protocol.md).
io::Flow<Result<std::string>> restore_topic(const Context& context, TopicRestore request);

}  // namespace walrus::backup
