// The topics that `apply --prune topics` spares, since the author of a file cannot know them, or has asked for it. Only
// an entry with `absent` deletes one of them. Main thread.
#pragma once

#include <string>
#include <string_view>

#include "cli/apply/cluster_file.h"
#include "walrus/client/connection.h"

namespace walrus::cli {

/// Why the topic stays although the file does not list it, such as "a mirror fills it". Empty if it is pruned.
client::Result<std::string_view> reason_to_spare(client::Connection& connection, const ClusterFile& file,
                                                 const std::string& topic);

}  // namespace walrus::cli
