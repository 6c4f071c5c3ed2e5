// The thread of a node that collects its statistics and serves the admin port (docs/internals/adr/0029). It runs also
// without that port, since other nodes and STATS ask for the figures.
//
// Built on the node's thread after the shards, before any thread runs. A clean stop has two steps: stop_clients(),
// while the shards stop theirs; then join(), before they close their stores.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "http/exchange.h"
#include "net/client/listener.h"
#include "server/diagnostics.h"
#include "server/schema_source.h"
#include "server/shard_thread.h"
#include "stats/service.h"

namespace walrus::server {

class AdminLoop {
 public:
  /// What the admin loop needs from the node. The functions run on `loop`.
  struct NodeSide {
    io::Loop& loop;
    io::Transport& transport;
    std::function<void(std::move_only_function<void(stats::NodeMetrics)> done)> metrics;
    std::function<std::string(http::Probe)> fault;
    bool status_only = false;  ///< see status_only.h
  };

  /// `loop` is not running yet. It outlives the loops of the shards, which post to it.
  AdminLoop(io::AsioLoop& loop, ThreadContext& shards, NodeSide node, std::size_t max_connections);
  ~AdminLoop() { join(); }

  void start();
  /// Any thread, once; `done` runs on this loop's thread.
  void stop_clients(std::move_only_function<void()> done);
  void join();

  /// For the listener of the admin port.
  net::Listener::Shard http_clients(const net::TlsPort* tls);
  const std::shared_ptr<net::ConnectionCount>& connections() const { return connections_; }
  /// Serves STATS and TOKEN, and refuses other calls. On the node loop, like `reply`.
  void handle(io::Message message, io::Reply reply);
  /// The reply to the verb STATS. Any thread; `done` runs on this loop's thread.
  void overview(access::Caller caller, std::move_only_function<void(Result<std::string>)> done);
  /// The reply to the verb API. Any thread; `done` runs on this loop's thread.
  void relay(access::Caller caller, std::string request, ThreadContext::TextDone done);

 private:
  static constexpr std::size_t kMaxRelayed = 64;

  io::Flow<> drain(std::move_only_function<void()> done);
  void answer(const io::Message& message, io::Reply reply);
  void call(NodeId node, io::Message message, io::Reply reply);

  io::AsioLoop& loop_;
  const NodeId self_;
  const NodeSide node_;
  const std::shared_ptr<Counters> counters_ = std::make_shared<Counters>();
  const std::shared_ptr<net::ConnectionCount> connections_ = std::make_shared<net::ConnectionCount>();
  const std::unique_ptr<metadata::MetadataClient> metadata_;
  access::AuthContext access_;
  broker::PartitionReader reader_;
  stats::SessionDirectory all_sessions_;
  stats::Service stats_;
  Diagnostics diagnostics_;
  SchemaSource schemas_;
  http::Tokens tokens_;
  http::Context context_;
  net::SessionGroup sessions_;
  io::FlowSet relayed_{kMaxRelayed};
  io::RunningFlow draining_;
  std::thread thread_;
};

}  // namespace walrus::server
