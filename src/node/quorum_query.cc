#include "node/quorum_query.h"

#include <utility>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"

namespace walrus::node {
namespace {

Result<kafka::Quorum> quorum_in(const Result<io::Message>& message) {
  if (!message) return fail(message.error());
  WALRUS_ASSIGN(const auto reply, io::parse_header<peer::QuorumReply>(*message, peer::QUORUM_REPLY));
  kafka::Quorum quorum{.leader = NodeId(reply.leader()), .term = reply.term(), .commit_index = reply.commit_index()};
  for (const auto& member : reply.members()) quorum.last_index[NodeId(member.node_id())] = member.last_index();
  return quorum;
}

}  // namespace

void query_quorum(const raft::Metrics& own, io::Transport& transport, kafka::QuorumDone done) {
  if (!own.leader_id) return done(fail(ErrorCode::kUnavailable, "no Raft leader is known"));
  if (own.leader_id == own.node_id) return done(quorum_in(quorum_response(own)));
  transport.call(*own.leader_id, {.type = peer::QUORUM}, limits::kCallTimeout,
                 [done = std::move(done)](const Result<io::Message>& reply) mutable { done(quorum_in(reply)); });
}

Result<io::Message> quorum_response(const raft::Metrics& own) {
  if (own.state != raft::State::kLeader) return fail(ErrorCode::kNotLeader);
  peer::QuorumReply reply;
  reply.set_leader(own.node_id.value());
  reply.set_term(own.current_term);
  reply.set_commit_index(own.commit_index);
  const auto add = [&reply](NodeId node, std::uint64_t last_index) {
    peer::QuorumReply::Member& member = *reply.add_members();
    member.set_node_id(node.value());
    member.set_last_index(last_index);
  };
  add(own.node_id, own.last_log_index);
  for (const raft::Peer& peer : own.peers) add(peer.node_id, peer.match_index);
  return io::make_message(peer::QUORUM_REPLY, reply);
}

}  // namespace walrus::node
