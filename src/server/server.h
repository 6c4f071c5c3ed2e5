// The process walrusd: a node::Node with its sockets and threads. The node loop (metadata, controller, accepting
// connections) runs on the thread that calls run(); the shards and the admin loop have threads of their own.
//
// open() locks the directory, binds the ports, recovers the write-ahead logs and builds everything. run() serves until
// SIGINT or SIGTERM, then completes the requests in flight, commits cursors, closes the stores, and returns.
//
// Failure: open() returns the reason and the exit status. Later, a rejection of this node's identity or a failed write
// of the metadata ends the process on the spot (base/assert.h); everything acknowledged is on disk by then.
#pragma once

#include <boost/asio/signal_set.hpp>

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/assert.h"
#include "io/asio_loop.h"
#include "io/flow.h"
#include "io/log_rate_limiter.h"
#include "io/posix_disk.h"
#include "net/client/listener.h"
#include "net/peer/peer_acceptor.h"
#include "net/peer/peer_transport.h"
#include "node/node.h"
#include "object_store/threads.h"
#include "server/admin_loop.h"
#include "server/catch_up.h"
#include "server/config.h"
#include "server/first_user.h"
#include "server/identity.h"
#include "server/last_addresses.h"
#include "server/metrics_sampler.h"
#include "server/node_security.h"
#include "server/outside_nodes.h"
#include "server/shard_thread.h"

namespace walrus::server {

struct StartFailure {
  ExitCode code = ExitCode::kEnvironment;
  std::string reason;
};

/// The exit code for an error that ends a start.
ExitCode exit_code_of(const Error& error);

class Server {
 public:
  static std::expected<std::unique_ptr<Server>, StartFailure> open(const Config& config);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// `read_again` rereads the settings at a SIGHUP. Returns the exit code.
  int run(std::function<Result<Config>()> read_again);

 private:
  explicit Server(const Config& config);

  // Starting, in this order.
  Status lock_directory();
  Status bind_ports();
  Status open_node();
  Status open_bucket(const metadata::View* stored);
  Status open_shards();
  void open_ports();
  void open_admin_loop();

  void on_cluster_id(const Uuid& cluster_id);
  /// Any thread.
  void on_refused(const net::PeerRefusal& refusal);
  [[noreturn]] void exit_refused(const std::string& reason);
  void log_when_ready();
  void serve_kafka_when_ready();
  void warn_of_listeners(const metadata::View& view);
  /// Logs what the node waits for, until it is ready.
  void remind_until_ready();
  /// Why the node fails the probe; empty when it passes.
  std::string fault(http::Probe probe) const;
  void check_join_addresses();

  /// Handles signals from now on, and one that has come during the start.
  void catch_signals();
  void await_signal();
  void reload_settings();
  /// A clean stop, from the first signal to the end of run().
  io::Flow<> stop();
  io::Flow<> close_clients(io::TimePoint deadline);

  const Config config_;
  std::function<Result<Config>()> read_again_;
  std::vector<Origin> in_force_ = config_.origins;
  // Destroyed last to first: modules, then the disk, then the loops.
  io::AsioLoop loop_{"walrusd"};  // the name of the main thread is that of the process
  io::AsioLoop admin_loop_{"admin"};
  std::vector<std::unique_ptr<io::AsioLoop>> shard_loops_;
  io::PosixDisk disk_;
  std::unique_ptr<io::DirectoryLock> lock_;
  std::unique_ptr<io::DirectoryLock> wal_lock_;  // null without --wal-dir
  Identity identity_;
  std::string test_copy_;
  std::string peer_address_;
  net::FormerAddresses former_addresses_;
  std::optional<LastAddresses> last_addresses_;
  std::string client_address_;
  std::vector<KafkaListener> kafka_listeners_;
  std::unique_ptr<net::TcpAcceptor> peer_port_;
  std::unique_ptr<net::TcpAcceptor> client_port_;
  std::unique_ptr<NodeSecurity> security_;
  std::vector<std::unique_ptr<net::TcpAcceptor>> kafka_acceptors_;  // one for each listener
  std::unique_ptr<net::TcpAcceptor> admin_port_;                    // null unless --admin-port is given
  std::unique_ptr<net::PeerTransport> transport_;
  std::unique_ptr<object_store::BucketThreads> bucket_;  // null without --bucket
  std::unique_ptr<node::Node> node_;
  metadata::MetadataClient::Subscription readiness_;
  std::unique_ptr<CatchUp> catch_up_;      // null until the node is ready
  std::unique_ptr<FirstUser> first_user_;  // null unless the configuration names an administrator
  std::shared_ptr<net::ConnectionCount> connections_ = std::make_shared<net::ConnectionCount>();
  OutsideNodes outside_nodes_{loop_, config_};
  io::LogRateLimiter repeated_warnings_;
  std::unique_ptr<ThreadContext> thread_context_;
  std::unique_ptr<MetricsSampler> sampler_;
  std::vector<std::unique_ptr<ShardThread>> shards_;
  std::unique_ptr<AdminLoop> admin_;
  std::unique_ptr<net::Listener> admin_listener_;  // null unless --admin-port is given
  std::unique_ptr<net::PeerAcceptor> peer_acceptor_;
  std::unique_ptr<net::Listener> listener_;
  std::vector<std::unique_ptr<net::Listener>> kafka_ports_;
  boost::asio::signal_set signals_;
  bool ready_logged_ = false;
  bool serves_kafka_ = false;
  bool admin_stopped_ = false;
  bool status_only_ = false;  // see status_only.h
  io::Timer reminder_;
  io::RunningFlow stop_;
};

}  // namespace walrus::server
