// Finds groups that have committed an offset without a leader epoch among the offsets that a reversal has set aside.
// The cluster cannot tell whether the consumer has read the old records there, or the source's. Pure.
#pragma once

#include <vector>

#include "metadata/state/view.h"
#include "mirror/notices.h"

namespace walrus::mirror {

/// One warning for each such group and topic, whether or not the source has the group.
Notices find_commits_past_cut(const metadata::View& view, const std::vector<metadata::TopicPtr>& topics);

}  // namespace walrus::mirror
