// What an operator should know of other clusters in the bucket, although it hinders no backup. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// `timeline` began with it.
std::string fork_notice(const Fork& fork, std::uint64_t timeline);

/// A paragraph for each.
std::vector<std::string> bucket_notices(const View& view);

}  // namespace walrus::metadata
