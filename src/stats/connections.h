// Lists and closes the client connections of this node, on whichever loop they are. Loop thread only.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "io/flow.h"
#include "io/shard_directory.h"
#include "metadata/metadata_client.h"
#include "net/client/session_group.h"
#include "stats.pb.h"
#include "stats/connection_rates.h"

namespace walrus::stats {

using SessionDirectory = io::ShardDirectory<net::SessionGroup>;

io::Flow<Answer> list_connections(io::Loop& loop, const SessionDirectory& sessions, metadata::ViewPtr view,
                                  ConnectionQuery query, ConnectionRates& rates);
/// The busiest connections have the greatest load.
std::pair<std::uint64_t, std::uint64_t> load_of(const Connection& connection, const ConnectionQuery& query);
/// False when there is none with this id.
io::Flow<bool> close_connection(io::Loop& loop, const SessionDirectory& sessions, std::uint64_t id);

}  // namespace walrus::stats
