// Finds groups that have committed an offset in records which a reversal has set aside, as a consumer does that is
// closed after the reversal. The source has other records at those offsets, which the group would skip. Pure.
#pragma once

#include <vector>

#include "metadata/state/view.h"
#include "mirror/notices.h"

namespace walrus::mirror {

/// One warning for each such group and topic, whether or not the source has the group.
Notices find_commits_past_cut(const metadata::View& view, const std::vector<metadata::TopicPtr>& topics);

}  // namespace walrus::mirror
