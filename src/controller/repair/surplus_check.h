// Keeps a node from deleting the last intact replica of a sealed segment as a surplus one. The metadata lists enough
// other holders, but they may be damaged without knowing yet.
//
// Happy path: one of the holders sends all of the segment intact, from its disk.
//
// Failure: if none is intact, the replica here is mended from them. If it then has records that they lack, this node
// becomes a holder in place of a damaged one. Otherwise the replica stays, since it may have the only intact copy of
// some batch.
//
// Loop thread of the shard.
#pragma once

#include <cstdint>

#include "io/flow.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"

namespace walrus::controller {

/// The references outlive the check.
struct SurplusCheck {
  io::Loop& loop;
  io::Transport& transport;
  metadata::MetadataClient& metadata;
  storage::ShardStore& store;
  replication::ReplicaTable& replicas;
  NodeId self;
};

enum class Surplus : std::uint8_t {
  kRedundant,  ///< a holder has the segment intact
  kUnknown,    ///< a holder does not respond, or the holders are changing
  kNeeded,     ///< no replica is intact
};

io::Flow<Surplus> check_surplus(SurplusCheck check, storage::SegmentKey key);

}  // namespace walrus::controller
