// The secret that the nodes of a cluster prove to each other, and that a new node gets as its join token
// (docs/internals/adr/0090). Pure.
#pragma once

#include <string>
#include <string_view>

#include "metadata/state/view.h"

namespace walrus::admin {

/// Printable text, from which the seed cannot be computed.
std::string secret_from_seed(std::string_view seed);

/// The view's secret. A cluster that had users before it had a secret derives it from theirs, which every member has
/// already. Empty if there is neither.
std::string cluster_secret_of(const metadata::View& view);

}  // namespace walrus::admin
