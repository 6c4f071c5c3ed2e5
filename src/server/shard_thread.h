// One shard of walrusd: a node::Shard on a thread of its own, with the sockets of its clients and to the other nodes.
//
// Happy path: open() builds everything, before any thread runs; start() runs it. After a clean stop join() ends the
// thread. Then it may be destroyed, on the thread that opened it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "access/auth_context.h"
#include "base/result.h"
#include "io/asio_loop.h"
#include "io/flow.h"
#include "kafka/connection.h"
#include "net/client/listener.h"
#include "net/client/session_group.h"
#include "net/peer/peer_transport.h"
#include "node/shard.h"
#include "security/fair_worker.h"
#include "server/config.h"
#include "server/kafka_listeners.h"
#include "server/memory_meter.h"
#include "server/mirror_network.h"
#include "server/node_security.h"
#include "stats/node_metrics.h"
#include "text/connection.h"

namespace walrus::server {

/// What the threads of a process share. Outlives them.
struct ThreadContext {
  using TextDone = std::move_only_function<void(Result<std::string>)>;

  const Config& config;
  net::PeerIdentity self;
  net::FormerAddresses& former_addresses;
  node::Node& node;
  io::ShardDirectory<net::SessionGroup> sessions = {};  ///< sized before the first shard is opened
  std::shared_ptr<net::ConnectionCount> connections;
  NodeSecurity& security;
  access::AtStart access_at_start;
  // Any thread may call these functions, and `done` may run on any thread.
  std::function<void(std::move_only_function<void(stats::NodeMetrics)> done)> metrics;
  std::function<void(access::Caller client, TextDone done)> stats;                     ///< builds the reply to STATS
  std::function<void(access::Caller client, std::string request, TextDone done)> api;  ///< and to API
  net::PeerTransportOptions peers;  ///< of the node loop; a shard has its own channel and identity check
  io::Loop& node_loop;
  std::shared_ptr<MemoryMeter> memory = std::make_shared<MemoryMeter>();  ///< on the node loop

  /// Any thread. As MemoryMeter::set().
  void report_memory(std::size_t loop, const MemoryAmounts& used, std::optional<MemoryMeter::Heap> heap = {}) const {
    node_loop.post([meter = memory, loop, used, heap] { meter->set(loop, used, heap); });
  }
};

class ShardThread {
 public:
  /// On the node's thread; `loop` is not running yet, and outlives the shard.
  static Result<std::unique_ptr<ShardThread>> open(ThreadContext& context, std::uint32_t number, io::AsioLoop& loop);
  ~ShardThread() { join(); }

  void start();
  // Steps of a clean stop (node::Node::StopSteps), on the shard's thread.
  void close_clients(io::TimePoint deadline, io::Task done);
  void close_peers(io::Task done) { closing_.start(drain_peers(std::move(done))); }
  /// Ends the loop, its thread and the helper thread.
  void join();

  void set_cluster_id(const Uuid& cluster_id);                                          ///< any thread
  void set_client_limits(std::size_t max_frame_bytes, std::uint64_t bytes_per_second);  ///< any thread
  /// For the node's listeners: how this shard serves the connections that it is given.
  net::Listener::Shard text_clients(const net::TlsPort* tls) {
    return {sessions_.get(), text::protocol_for(shard_->router(), access_.get(), bare_json_), tls};
  }
  /// `listener` outlives the shard.
  net::Listener::Shard kafka_clients(const KafkaListener& listener, const net::TlsPort* tls) {
    return {
        sessions_.get(),
        kafka::protocol_for(kafka_, access_.get(), {listener.name, listener.needs_login, context_.config.client_port}),
        tls};
  }
  net::PeerTransport& transport() { return *transport_; }

 private:
  ShardThread(const ThreadContext& context, io::AsioLoop& loop) : context_(context), loop_(loop) {}
  void measure_later();
  void run_on_helper(io::Task task);
  void open_client_side(ThreadContext& context);
  io::Flow<> drain_peers(io::Task done);

  const ThreadContext& context_;
  io::AsioLoop& loop_;
  io::Timer measurement_;
  MemoryAmounts reported_memory_;
  std::unique_ptr<metadata::MetadataClient> metadata_;
  std::unique_ptr<net::PeerTransport> transport_;
  std::unique_ptr<access::AuthContext> access_;
  std::unique_ptr<MirrorNetwork> sources_;
  std::unique_ptr<node::Shard> shard_;
  bool bare_json_ = false;
  kafka::RequestHandler kafka_;
  std::unique_ptr<net::SessionGroup> sessions_;
  io::RunningFlow closing_;
  std::optional<security::FairWorker> helper_;  // started by its first task
  std::thread thread_;
};

}  // namespace walrus::server
