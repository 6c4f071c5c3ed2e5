// What an operator should know of other clusters in the bucket, although it hinders no backup. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// `timeline` is the timeline that began with the fork.
std::string fork_notice(const Fork& fork, std::uint64_t timeline);

/// One paragraph for each notice.
std::vector<std::string> bucket_notices(const View& view);

}  // namespace walrus::metadata
