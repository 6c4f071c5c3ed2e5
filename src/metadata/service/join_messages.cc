#include "metadata/service/join_messages.h"

#include "metadata/service/new_cluster.h"
#include "metadata/state/nodes/node_table.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {

UpsertNode upsert_of(const peer::Join& join) {
  UpsertNode upsert;
  upsert.set_node_id(join.node_id());
  upsert.set_disk_id(join.disk_id());
  upsert.set_raft_id(join.raft_id());
  upsert.set_peer_address(join.peer_address());
  upsert.set_client_address(join.client_address());
  upsert.set_level(join.metadata_level());
  return upsert;
}

void add_address(peer::JoinReply& reply, NodeId id, const std::string& address) {
  auto& node = *reply.add_nodes();
  node.set_node_id(id.value());
  node.set_peer_address(address);
}

peer::JoinReply join_reply(const peer::Join& join, const View& view, NodeId self, const std::string& own_address) {
  peer::JoinReply reply;
  reply.set_cluster_id(uuid_bytes(view.cluster_id()));
  for (const auto& [id, node] : view.nodes()) {
    if (node.state == NodeState::kRemoved) continue;
    add_address(reply, id, id == self ? own_address : node.peer_address);  // this node may have moved
  }
  if (!join.raft_damaged()) reply.set_cluster_secret(std::string(view.cluster_secret()));
  const NodeInfo* const known = view.find_node(NodeId(join.node_id()));
  const bool has_its_disk =
      known != nullptr && known->state != NodeState::kRemoved && uuid_bytes(known->disk_id) == join.disk_id();
  if (join.raft_damaged() && has_its_disk && view.has(Feature::kRejoin)) {
    reply.set_new_raft_id(raft_id_of(known->disk_id).value() + view.version());
  }
  return reply;
}

}  // namespace walrus::metadata
