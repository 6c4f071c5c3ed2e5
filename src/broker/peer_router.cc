#include "broker/peer_router.h"

#include <fmt/core.h>

#include <utility>

#include "broker/broker.h"
#include "io/message.h"
#include "leader/message_address.h"
#include "peer.pb.h"

namespace walrus::broker {

void PeerRouter::handle(NodeId from, io::Message message, io::Reply reply) const {
  if (message.type == peer::BUNDLE) return handle_bundle(from, message, std::move(reply));
  const auto address = leader::address_of(message);
  if (!address) return reply(fail(address.error()));
  const metadata::PartitionPtr partition = metadata.view()->find_partition(address->partition);
  const std::uint32_t shard = partition ? directory.shard_of(partition->name) : options.shard;
  if (!partition) {
    if (address->version <= metadata.view()->version()) {
      return reply(fail(ErrorCode::kNotLeader,
                        fmt::format("node {} knows no topic with id {}", options.self, address->partition)));
    }
    // The partition's creation has not reached this loop yet.
    auto retry = [this, from, message, reply = std::move(reply)](const Status& caught_up) mutable {
      if (!caught_up) return reply(fail(ErrorCode::kNotLeader, "this node's metadata lags behind the request's"));
      handle(from, std::move(message), std::move(reply));
    };
    return metadata.wait_for(address->version, leader::PeerService::kCatchUpTimeout, std::move(retry));
  }
  if (shard == options.shard) return service.handle(from, address->version, message, std::move(reply));
  directory.post(shard, [from, version = address->version, message = std::move(message),
                         reply = io::on_loop(loop, std::move(reply))](Broker& owner) mutable {
    owner.peers().service.handle(from, version, message, std::move(reply));
  });
}

/// The parts of a bundle belong to other shards only if the sender has a different number of shards.
void PeerRouter::handle_bundle(NodeId from, const io::Message& message, io::Reply reply) const {
  const metadata::ViewPtr view = metadata.view();
  const auto replicate = [&](const peer::Replicate& part, const SharedBytes& body, replication::ReplicateDone done) {
    const metadata::PartitionPtr partition = view->find_partition(PartitionId(part.topic_id()));
    if (partition && directory.shard_of(partition->name) == options.shard) {
      return replicas.replicate(part, body, std::move(done));
    }
    handle(from, io::make_message(peer::REPLICATE, part, body), replication::decoding_reply(std::move(done)));
  };
  replication::answer_bundle(message, std::move(reply), replicate);
}

}  // namespace walrus::broker
