// Whether a work queue may move records to its dead-letter topic (docs/internals/adr/0041). The node does that for the
// user who has named the topic, and so may do only what that user may do now. Pure; any thread.
#pragma once

#include <string_view>

#include "base/principal.h"
#include "base/result.h"
#include "metadata/state/access/access.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The user exists, and the ACLs allow the operation. `topic` may be the name of a partition.
bool principal_may(const View& view, const Principal& principal, Operation operation, std::string_view topic);

/// kRefused if the topic takes no dead letters from anybody.
Status check_takes_dead_letters(const View& view, std::string_view dead_topic);

/// Checks that a queue of `topic` with these effective settings may write dead letters. The error names the cause and
/// the remedy. Settings that do not say who has set the dead-letter topic pass.
Status check_dead_letters(const View& view, std::string_view topic, const QueueSettings& settings);

/// True if the share group's queue has no subscriber, because it is older than the ACLs or than Feature::kQueueUsers.
/// Also true if the subscriber's ACLs block the queue's dead letters, and those of `member` would not.
bool should_replace_subscriber(const View& view, const PartitionInfo& partition, std::string_view group,
                               const Principal& member);

}  // namespace walrus::metadata
