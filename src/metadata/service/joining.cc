#include "metadata/service/joining.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/limits.h"
#include "base/log.h"
#include "io/message.h"

namespace walrus::metadata {
namespace {

constexpr std::chrono::milliseconds kJoinRetryInterval{100};
/// While an operator has to decide. Each attempt is an entry in the Raft log.
constexpr std::chrono::seconds kRefusedJoinInterval{2};

}  // namespace

Joining::Joining(io::Loop& loop, io::Transport& transport, std::vector<std::string> addresses, peer::Join self,
                 Callbacks callbacks)
    : loop_(loop),
      transport_(transport),
      given_(std::move(addresses)),
      addresses_(given_),
      self_(std::move(self)),
      callbacks_(std::move(callbacks)) {}

void Joining::add(const std::string& address) {
  const bool known = std::ranges::find(addresses_, address) != addresses_.end();
  if (!known && address != self_.peer_address()) addresses_.push_back(address);
}

std::optional<std::string> Joining::founding_obstacle() const {
  return callbacks_.hooks.founding_obstacle ? callbacks_.hooks.founding_obstacle() : std::string();
}

peer::JoinReply Joining::waiting_reply() const {
  peer::JoinReply reply;
  if (const std::optional<std::string> obstacle = founding_obstacle(); obstacle != "") {
    if (obstacle) reply.set_obstacle(fmt::format("node {} begins no new cluster: {}", self_.node_id(), *obstacle));
    return reply;
  }
  reply.set_waiting_node(self_.node_id());
  for (const std::string& address : given_) reply.add_waiting_at(address);
  return reply;
}

void Joining::call_next() {
  if (addresses_.empty()) {
    retry_ = loop_.after(kJoinRetryInterval, [this] { call_next(); });
    return;
  }
  const std::string& address = addresses_[attempts_++ % addresses_.size()];
  transport_.call_address(
      address, io::make_message(peer::JOIN, self_), limits::kCallTimeout + std::chrono::seconds(1),
      guard_.wrap([this, address](Result<io::Message> reply) { on_reply(address, std::move(reply)); }));
}

void Joining::on_reply(const std::string& address, Result<io::Message> message) {
  // Called from here, a callback may destroy this object, so it must be the last thing that runs.
  retry_ = loop_.after(kJoinRetryInterval, [this] { call_next(); });
  waiting_.erase(address);
  if (!message) {
    if (message.error().code == ErrorCode::kIdentityRefused) return callbacks_.refused(message.error());
    const std::string& detail = message.error().detail;
    if (message.error().code == ErrorCode::kRefused) {
      retry_ = loop_.after(kRefusedJoinInterval, [this] { call_next(); });
      return warn_once(detail);
    }
    return warn_once(detail.empty() || self_.raft_damaged()
                         ? address + ": " + message.error().message()
                         : detail + "; --join wants the internal address (--raft-port) of a node that runs");
  }
  const auto reply = io::parse_header<peer::JoinReply>(*message, peer::JOIN_REPLY);
  if (!reply) return warn_once(address + ": " + reply.error().message());
  if (!reply->cluster_secret().empty() && callbacks_.hooks.on_cluster_secret) {
    callbacks_.hooks.on_cluster_secret(reply->cluster_secret());
  }
  if (reply->cluster_id().size() == 16) return callbacks_.joined(*reply);
  if (!reply->obstacle().empty()) return warn_once(reply->obstacle());
  for (const auto& node : reply->nodes()) add(node.peer_address());
  if (reply->waiting_node() != 0) on_waiting(address, *reply);
}

void Joining::on_waiting(const std::string& address, const peer::JoinReply& reply) {
  const std::set<std::string> ours(given_.begin(), given_.end());
  const std::set<std::string> theirs(reply.waiting_at().begin(), reply.waiting_at().end());
  if (ours != theirs) {
    return warn_once(
        fmt::format("node {} at {} waits, too, but with --join {}: give all nodes the same addresses, or start "
                    "one without --join to begin a cluster",
                    reply.waiting_node(), address, fmt::join(theirs, ",")));
  }
  waiting_[address] = NodeId(reply.waiting_node());
  bootstrap_if_lowest_id();
}

void Joining::bootstrap_if_lowest_id() {
  const NodeId self(self_.node_id());
  const auto has_responded = [this](const std::string& address) { return waiting_.contains(address); };
  if (!callbacks_.begin || expected_by_cluster_ || !std::ranges::all_of(given_, has_responded)) return;
  std::set<NodeId> nodes;
  for (const auto& [address, node] : waiting_) nodes.insert(node);
  if (nodes.size() == 1) {
    return warn_once(fmt::format(
        "--join names only {} ({}), which waits to join, too. To begin a cluster, give all of its "
        "first nodes the addresses of all of them, or start one without --join; to join one, name a "
        "member of it",
        nodes.contains(self) ? "this node itself" : fmt::format("node {}", *nodes.begin()), fmt::join(given_, ",")));
  }
  if (*nodes.begin() == self) callbacks_.begin();
}

void Joining::on_member(const std::string& address, const Uuid& cluster) {
  expected_by_cluster_ = true;
  if (std::ranges::count(given_, address) > 0) return;
  warn_once(fmt::format(
      "cluster {0} looks for node {1} here: to join that cluster, start this node with --join {2}. If the node "
      "at {2} is left from an earlier cluster, or has the wrong directory, stop it, and restart this one",
      cluster, self_.node_id(), address));
}

void Joining::warn_once(const std::string& problem) {
  if (log_limiter_.due(problem, loop_.now())) log::warn("not part of a cluster yet: {}", problem);
}

}  // namespace walrus::metadata
