// The network between simulated nodes. make_transport() gives each loop of each node its io::Transport; the rest are
// the faults.
//
// The guarantees of io/transport.h apply here: order per connection, at most once, loss only together with the
// connection. A connection is made when it is first needed; while that fails, messages fail with kUnavailable.
//
// Faults, per direction of a link:
//   delay   each message takes a random time in [low, high]; order within a connection is kept
//   loss    a message is lost with this probability, and its connection with it: what is in flight is gone, and calls
//           that wait for a reply end with kOutcomeUnknown
//   cut     nothing arrives any more, and nobody is told. When the link heals before kPeerSilenceLimit, messages in
//           flight arrive late; else the connections between the two nodes break
//   block   as a firewall: like a cut, but only for the connections that one node opens to the other
//   size    a larger message never arrives, and neither does what follows it on its connection, as with a wrong MTU
//   late    a side of a broken connection hears of it only after a while, and what was in flight to it arrives until
//           then. The other side may have sent on a new connection before, so messages overtake each other
//   replay  a message that has arrived comes once more after a while, as if its sender had sent it again; a response to
//           it is dropped. No real connection does that, so use it only for messages that tolerate duplicates
//
// Everything is decided by the world's seed. Outlives the transports. One thread.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/sim/sim_connection.h"
#include "io/sim/sim_loop.h"
#include "io/transport.h"

namespace walrus::io {

class SimTransport;

/// A message in flight. `connection` is the unique number of the connection that accepted it.
struct SimSent {
  std::uint64_t connection;
  NodeId from;
  NodeId to;
  const SimFrame& frame;
};

class SimNetwork {
 public:
  explicit SimNetwork(SimWorld& world);
  ~SimNetwork();
  SimNetwork(const SimNetwork&) = delete;
  SimNetwork& operator=(const SimNetwork&) = delete;

  /// `address` is where the node listens, the same for all its channels. A restarted node makes new transports.
  std::unique_ptr<Transport> make_transport(NodeId node, std::uint32_t channel, std::string address, SimLoop& loop);

  /// For all links, present and future.
  void set_delays(Duration low, Duration high);
  void set_loss(double probability);
  /// What each node can send; 0: no limit. Its connections share that equally, and messages queue in each of them.
  void set_bandwidth(std::uint64_t bytes_per_second) { bytes_per_second_ = bytes_per_second; }
  /// Overrides that for one node.
  void set_bandwidth(NodeId node, std::uint64_t bytes_per_second) { bandwidths_[node] = bytes_per_second; }
  /// For one direction of one link.
  void set_delays(NodeId from, NodeId to, Duration low, Duration high);
  void set_loss(NodeId from, NodeId to, double probability);

  /// For all connections from now on: the probability that a side learns of a break late, and the max delay.
  void set_late(double probability, Duration max_delay) {
    late_ = probability;
    latest_ = max_delay;
  }

  /// For messages that `which` selects, except replies: the probability of a replay, and its max delay.
  void set_replays(double probability, Duration max_delay, std::function<bool(const Message&)> which) {
    replays_ = probability;
    latest_replay_ = max_delay;
    replayed_ = std::move(which);
  }
  /// Replays scheduled so far.
  std::uint64_t replays() const { return next_replay_; }

  void cut(NodeId from, NodeId to);
  void heal(NodeId from, NodeId to);
  /// Cuts both directions between these nodes and all others known so far.
  void partition(const std::set<NodeId>& side);
  void isolate(NodeId node) { partition({node}); }
  /// heal() ends these two, but a connection that has stalled stays so until it breaks.
  void block(NodeId caller, NodeId called) { link(caller, called).blocked = true; }
  void limit_size(NodeId from, NodeId to, std::size_t max_bytes) { link(from, to).max_bytes = max_bytes; }
  void heal_all();
  /// As a firewall that resets connections: new ones can be made at once.
  void break_connections(NodeId a, NodeId b);

  /// Stands for the hello between members: a connection is made only if this returns true.
  void set_admission(std::function<bool(NodeId caller, NodeId called)> admits) { admits_ = std::move(admits); }

  bool is_cut(NodeId from, NodeId to) const;
  bool is_blocked(NodeId caller, NodeId called) const;
  /// Called with each message that is sent, from inside the sender's task: for checkers, and for faults that come with
  /// a certain message. It must not change anything of the run there and then.
  using Observer = std::function<void(const SimSent&)>;
  void set_observer(Observer observer) { observer_ = std::move(observer); }

  /// Messages that arrived at a transport so far.
  std::uint64_t delivered() const { return delivered_; }

 private:
  friend class SimConnection;
  friend class SimTransport;
  friend class SimPeerLink;

  struct Link {
    Duration delay_low = std::chrono::microseconds(100);
    Duration delay_high = std::chrono::milliseconds(2);
    double loss = 0;
    bool cut = false;
    bool blocked = false;
    std::size_t max_bytes = SIZE_MAX;
    Timer silence;
  };
  using Pair = std::pair<NodeId, NodeId>;

  Link& link(NodeId from, NodeId to);
  Duration delay(NodeId from, NodeId to);
  bool loses(NodeId from, NodeId to);
  Duration lateness();
  std::uint64_t bandwidth_of(NodeId node) const {
    return bandwidths_.contains(node) ? bandwidths_.at(node) : bytes_per_second_;
  }
  void maybe_replay(const SimConnection::Side& from, const SimConnection::Side& to, const SimFrame& frame);

  /// The node that listens, or last listened, at an address.
  std::optional<NodeId> node_at(const std::string& address) const;
  /// The transport that a channel of `node` reaches, if the node is up.
  SimTransport* find(NodeId node, std::uint32_t channel) const;
  std::shared_ptr<SimConnection> connect(SimConnection::Side caller, SimTransport& called);
  void remove(SimTransport& transport);
  std::vector<std::shared_ptr<SimConnection>> connections_between(NodeId a, NodeId b);

  SimWorld& world_;
  Random random_;
  Link defaults_;
  std::map<Pair, Link> links_;
  std::map<NodeId, std::uint64_t> bandwidths_;
  std::map<std::pair<NodeId, std::uint32_t>, SimTransport*> transports_;
  std::map<std::string, NodeId> addresses_;
  std::set<NodeId> nodes_;
  std::vector<std::weak_ptr<SimConnection>> connections_;
  std::uint64_t bytes_per_second_ = 0;
  std::map<NodeId, std::shared_ptr<int>> senders_;  ///< each connection that transmits has a copy
  double late_ = 0;
  Duration latest_{0};
  double replays_ = 0;
  Duration latest_replay_{0};
  std::function<bool(const Message&)> replayed_;
  std::map<std::uint64_t, Timer> replays_in_flight_;
  std::uint64_t next_replay_ = 0;
  std::uint64_t delivered_ = 0;
  std::uint64_t next_connection_ = 0;
  Observer observer_;
  std::function<bool(NodeId, NodeId)> admits_;
};

}  // namespace walrus::io
