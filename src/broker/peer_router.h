// Brings the calls of other nodes to the shard that owns their partition. Loop thread only.
#pragma once

#include "io/shard_directory.h"
#include "io/transport.h"
#include "leader/peer_service.h"
#include "metadata/metadata_client.h"
#include "replication/replica_table.h"

namespace walrus::broker {

class Broker;

struct PeerRouter {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  const io::ShardDirectory<Broker>& directory;
  const leader::LeaderOptions& options;
  leader::PeerService& service;
  replication::ReplicaTable& replicas;

  void handle(NodeId from, io::Message message, io::Reply reply) const;
  void handle_bundle(NodeId from, const io::Message& message, io::Reply reply) const;
};

}  // namespace walrus::broker
