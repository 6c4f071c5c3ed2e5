// Tells the metadata which topics a group's members subscribe to. Lag then also counts the partitions in which they
// have never committed, and a share group can tell which partitions were added after it subscribed. Pure.
#pragma once

#include "consumer_groups/membership.h"
#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::consumer_groups {

/// Adds the subscribed topics to `change`, which is the change that records the generation of `members`.
void add_subscriptions(const metadata::View& view, const Membership& members, metadata::CommitOffsets::Change& change);

}  // namespace walrus::consumer_groups
