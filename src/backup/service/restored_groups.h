// What a restore in place tells the operator about the groups of its topic. Any thread.
#pragma once

#include <string>
#include <string_view>

#include "metadata.pb.h"
#include "metadata/state/view.h"

namespace walrus::backup {

/// Lines, each after a line break, about the groups that went back, and about those that may have skipped records. The
/// log gets them, too. `before` and `after` are the views around the restore of `content`.
std::string tell_of_groups(std::string_view topic, const metadata::Snapshot& content, const metadata::View& before,
                           const metadata::View& after);

}  // namespace walrus::backup
