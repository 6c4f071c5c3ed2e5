// Handles the requests of other nodes about this shard's partitions:
// - APPEND, OUTCOME, TAKE, GROUP, WATCH, STATE and SETTLE as the leader of the open segment,
// - PRODUCERS as the leader of the open segment, or as any node that has a producer snapshot,
// - FETCH and LOCATE as a holder of any segment,
// - REPLICATE, FENCE and COPY as a replica (ReplicaTable).
//
// A request carries its sender's metadata version. It waits until this node has that version, too, so that a leader
// that has not heard of its segment yet does not refuse. Loop thread only.
#pragma once

#include "io/flow_set.h"
#include "io/transport.h"
#include "leader/append_streams.h"
#include "leader/leader_client.h"
#include "leader/leader_table.h"
#include "leader/state_json.h"
#include "peer.pb.h"
#include "replication/follower_windows.h"
#include "replication/replica_table.h"
#include "sealed/sealed_reader.h"

namespace walrus::leader {

class PeerService {
 public:
  PeerService(LeaderTable& leaders, replication::ReplicaTable& replicas, sealed::SealedReader& reader,
              producers::ShardProducers& producers, metadata::MetadataClient& metadata,
              PartitionStateTexts& state_texts)
      : leaders_(leaders),
        replicas_(replicas),
        reader_(reader),
        producers_(producers),
        metadata_(metadata),
        state_texts_(state_texts) {}

  /// How long a request waits for this node to catch up with its sender's metadata.
  static constexpr io::Duration kCatchUpTimeout = std::chrono::seconds(1);

  /// `version` is that of the sender's metadata (message_address.h).
  void handle(NodeId from, metadata::Version version, const io::Message& message, io::Reply reply);

  void drop_deleted() { streams_.drop_deleted(*metadata_.view()); }

 private:
  void execute(NodeId from, const io::Message& message, io::Reply reply);
  /// Calls `ask(leader, request)` with the leader of the epoch that the request names, or replies with an error.
  template <class Request>
  void ask_leader(const io::Message& message, io::Reply& reply, auto ask);
  void state(PartitionLeader& leader, const peer::State& request, io::Reply reply);
  void fetch(NodeId from, const io::Message& message, io::Reply reply);
  io::Flow<> read_after(io::Duration pause, peer::Fetch request, io::Reply reply);
  void read(const peer::Fetch& request, io::Reply reply);
  void locate(const io::Message& message, io::Reply reply);
  void producers(const io::Message& message, io::Reply reply);

  LeaderTable& leaders_;
  replication::ReplicaTable& replicas_;
  sealed::SealedReader& reader_;
  producers::ShardProducers& producers_;
  metadata::MetadataClient& metadata_;
  PartitionStateTexts& state_texts_;
  const replication::FollowerWindows& windows_ = leaders_.follower_windows();
  AppendStreams streams_{leaders_};
  io::FlowSet paused_reads_;
};

}  // namespace walrus::leader
