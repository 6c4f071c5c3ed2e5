// MetadataCore: messages of other nodes, and joining a cluster.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "io/message.h"
#include "metadata/service/join_messages.h"
#include "metadata/service/metadata_core.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::metadata {

bool MetadataCore::handle(NodeId from, io::Message& message, io::Reply& reply) {
  switch (message.type) {
    case peer::RAFT:
      on_raft(from, message, reply);
      return true;
    case peer::PROPOSE:
      if (reply) on_propose(std::move(message), std::move(reply));
      return true;
    case peer::JOIN:
      if (reply) {
        on_join(message, std::move(reply));
      } else {
        on_address(from, message);
      }
      return true;
    case peer::REMOVED:
      if (started_ && !stopped_ && is_member(from)) on_removed();
      return true;
    default:
      return false;
  }
}

void MetadataCore::on_raft(NodeId from, const io::Message& message, io::Reply& reply) {
  auto decoded = raft::decode_message(message);
  if (!decoded) {
    log::warn("raft: a message of node {} is ignored: {}", from, decoded.error().message());
    if (reply) reply(fail(decoded.error()));
    return;
  }
  if (!started_ || stopped_) {
    if (reply) reply(fail(ErrorCode::kUnavailable));
    return;
  }
  if (is_outdated(*member_, *decoded)) {
    return refused({ErrorCode::kIdentityRefused,
                    "its directory is a copy from before its metadata was repaired: start it with an empty one"});
  }
  if (decoded->type == raft::Message::Type::kInstallSnapshot && decoded->term >= member_->vote().term) {
    auto whole = snapshot_receiver_.add_part(std::move(*decoded));
    if (reply) {
      reply(whole ? Result<io::Message>(io::make_message(peer::RAFT_REPLY, peer::RaftReply())) : fail(whole.error()));
    }
    if (whole && *whole) member_->receive(from, std::move(**whole));
    return;
  }
  if (reply && decoded->type == raft::Message::Type::kInstallSnapshot) {
    reply(fail(ErrorCode::kNotLeader, "a later term has begun"));
  } else if (reply) {
    reply(io::make_message(peer::RAFT_REPLY, peer::RaftReply()));
  }
  member_->receive(from, std::move(*decoded));
}

void MetadataCore::on_propose(io::Message message, io::Reply reply) {
  if (!started_ || stopped_ || !member_->leads()) {
    peer::ProposeReply response;
    response.set_error(static_cast<std::uint32_t>(ErrorCode::kNotLeader));
    if (const auto leader = member_->leader()) response.set_leader(node_of(*leader).value_or(NodeId()).value());
    return reply(io::make_message(peer::PROPOSE_REPLY, response));
  }
  auto shared = std::make_shared<io::Reply>(std::move(reply));
  ProposeDone done = [shared](Result<Applied> result) {
    if (!result) return (*shared)(fail(result.error()));
    peer::ProposeReply response;
    response.set_version(result->version);
    if (!result->status) {
      response.set_error(static_cast<std::uint32_t>(result->status.error().code));
      response.set_detail(result->status.error().detail);
    }
    (*shared)(io::make_message(peer::PROPOSE_REPLY, response, SharedBytes(std::move(result->results))));
  };
  if (message.body.size() > limits::kMaxCommandBytes) return (*shared)(fail(ErrorCode::kTooLarge));
  if (auto status = accept_proposal(std::string(message.body.view()), done); !status) (*shared)(fail(status.error()));
}

void MetadataCore::on_join(const io::Message& message, io::Reply reply) {
  const auto join = io::parse_header<peer::Join>(message, peer::JOIN);
  if (!join) return reply(fail(join.error()));
  if (joining_ && member_->members().empty() && !options_.cluster_id) {
    return reply(io::make_message(peer::JOIN_REPLY, joining_->waiting_reply()));
  }
  const raft::Member* const known = find_member(member_->members(), RaftId(join->raft_id()));
  if (join->raft_damaged() || known == nullptr) stop_waiting_for(NodeId(join->node_id()));
  if (started_ && !stopped_ && known && known->node_id.value() == join->node_id()) record_announced_address(*join);
  if (announced_.contains(NodeId(join->node_id())) && !member_->leader()) {
    peer::JoinReply not_yet;  // without a cluster id: nodes that have moved should call each other
    for (const auto& [id, announced] : announced_) add_address(not_yet, id, announced.address);
    return reply(io::make_message(peer::JOIN_REPLY, not_yet));
  }
  // Without a leader, fail at once: the others may wait to hear from the caller before they elect a leader.
  if (!started_ || stopped_ || !member_->ready() || !member_->leader() || feed_.view()->cluster_id().is_nil()) {
    return reply(fail(ErrorCode::kRaftNotInitialized));
  }
  auto respond = [this, join = *join, reply = std::move(reply)](const Status& done) mutable {
    if (!done) return reply(fail(done.error()));
    reply(io::make_message(peer::JOIN_REPLY, join_reply(join, *feed_.view(), options_.node_id, options_.peer_address)));
  };
  if (join->raft_damaged()) return barrier(std::move(respond));
  Command command;
  *command.mutable_upsert_node() = upsert_of(*join);
  propose(command,
          [respond = std::move(respond)](const Result<Applied>& result) mutable { respond(outcome_of(result)); });
}

/// A JOIN that expects no response: see announce_own_address().
void MetadataCore::on_address(NodeId from, const io::Message& message) {
  const auto join = io::parse_header<peer::Join>(message, peer::JOIN);
  if (!join || !started_ || stopped_ || NodeId(join->node_id()) != from) return;
  if (joining_ && is_rejoining(*member_, options_)) joining_->add(join->peer_address());
  const auto known = addresses_.find(from);
  if (known == addresses_.end() || known->second != join->peer_address()) record_announced_address(*join);
}

void MetadataCore::start_joining(std::vector<std::string> addresses, bool may_begin) {
  Joining::Callbacks callbacks{std::bind_front(&MetadataCore::on_joined, this),
                               std::bind_front(&MetadataCore::refused, this), nullptr, options_.join_hooks};
  if (may_begin) callbacks.begin = [this] { begin_cluster(); };
  joining_ = std::make_unique<Joining>(loop_, transport_, std::move(addresses), self_as_join(), std::move(callbacks));
  joining_->start();
}

void MetadataCore::begin_cluster() {
  log::info("all nodes at {} wait to join: this one begins the cluster", fmt::join(options_.join, ", "));
  end_joining();
  member_->begin_group(only_member(*member_, options_));
}

void MetadataCore::on_joined(const peer::JoinReply& reply) {
  const Uuid cluster = uuid_from_bytes(reply.cluster_id());
  if (auto status = check_cluster_id(cluster); !status) return refused(status.error());
  for (const auto& node : reply.nodes()) remember_address(NodeId(node.node_id()), node.peer_address());
  if (member_->metrics().damaged) return rejoin_as(RaftId(reply.new_raft_id()));
  log::info("joined cluster {}", cluster);
  end_joining();
}

/// The next JOIN registers the new id.
void MetadataCore::rejoin_as(RaftId id) {
  if (id == RaftId()) {
    end_joining();
    return failed({ErrorCode::kCorrupt, member_->metrics().suspended + "; the cluster cannot take this node in again"});
  }
  if (auto status = member_->rejoin(id); !status) return joining_->warn_once(status.error().message());
  log::warn("raft: the damaged files are in {}; this node joins as a new member", options_.quarantine);
  joining_->set_self(self_as_join());
}

/// Posted, since callbacks of the Joining object call this.
void MetadataCore::end_joining() {
  loop_.post(guard_.wrap([this] { joining_.reset(); }));
}

void MetadataCore::on_removed() {
  refused({ErrorCode::kIdentityRefused, fmt::format("node {} was removed from the cluster", options_.node_id)});
}

raft::Metrics MetadataCore::status() const {
  const raft::Vote vote = member_->vote();
  raft::Metrics status = member_->metrics();
  status.leader_changes = leader_changes_;
  if (const auto leader = member_->leader()) status.leader_id = node_of(*leader);
  if (vote.voted_for != RaftId()) status.voted_for = node_of(vote.voted_for);
  if (!member_->leads()) return status;
  for (const raft::Member& member : member_->members()) {
    if (member.raft_id == member_->id()) continue;
    status.peers.push_back({.node_id = member.node_id,
                            .match_index = member_->match_index(member.raft_id).value_or(0),
                            .next_index = std::nullopt});
  }
  return status;
}

}  // namespace walrus::metadata
