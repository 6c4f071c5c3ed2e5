// Registers this node with a cluster: calls the given addresses, one after the other, with JOIN, until a member has
// forwarded this node's UpsertNode to the Raft leader. Used to join, and to announce a new address after a move.
//
// If there is no cluster yet, nodes that were all given the same addresses, including their own, form one as soon as a
// waiting node has responded at each of these addresses. The node with the lowest id bootstraps it, the others join it.
// An address that does not respond might be a member's, so no node bootstraps without it.
//
// How it fails: it retries indefinitely, and logs each reason once, with advice. kIdentityRefused is final and goes to
// `refused`. Loop thread only.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/callback_guard.h"
#include "io/log_rate_limiter.h"
#include "io/transport.h"
#include "metadata/service/join_hooks.h"
#include "peer.pb.h"

namespace walrus::metadata {

class Joining {
 public:
  struct Callbacks {
    std::function<void(const peer::JoinReply& reply)> joined;
    std::function<void(const Error& reason)> refused;
    /// This node should bootstrap the cluster. Empty if it already belongs to one.
    std::function<void()> begin{};
    JoinHooks hooks = {};
  };

  Joining(io::Loop& loop, io::Transport& transport, std::vector<std::string> addresses, peer::Join self,
          Callbacks callbacks);

  void start() { call_next(); }
  void set_self(peer::Join self) { self_ = std::move(self); }
  void warn_once(const std::string& problem);
  /// Adds an address to call, unless it is this node's own.
  void add(const std::string& address);
  /// The response to another node that waits to join, too.
  peer::JoinReply waiting_reply() const;
  /// A member of a cluster has called this node as if it were a member: this node's disk was lost, or the address was
  /// another node's.
  void on_member(const std::string& address, const Uuid& cluster);

 private:
  void call_next();
  void on_reply(const std::string& address, Result<io::Message> reply);
  void on_waiting(const std::string& address, const peer::JoinReply& reply);
  void bootstrap_if_lowest_id();
  /// See JoinHooks.
  std::optional<std::string> founding_obstacle() const;

  io::Loop& loop_;
  io::Transport& transport_;
  const std::vector<std::string> given_;
  std::vector<std::string> addresses_;  // given_, and the addresses that were added
  peer::Join self_;
  Callbacks callbacks_;
  std::map<std::string, NodeId> waiting_;  // who waited at each address at the last call, this node included
  bool expected_by_cluster_ = false;       // an existing cluster expects this node: never bootstrap another
  std::size_t attempts_ = 0;
  io::LogRateLimiter log_limiter_;
  io::Timer retry_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::metadata
