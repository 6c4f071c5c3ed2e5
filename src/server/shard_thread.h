// One shard of a node: an event loop on its own thread, with its store, its broker, its client sessions and its
// transport to the other nodes.
//
// Happy path: open() builds everything, before any thread runs; start() runs it. A clean stop has four steps:
// stop_requests(), close_clients(), close_store(), and join(), which ends the thread. Shards hand requests to each
// other, so all finish a step before the next begins. Then the shard may be destroyed, on the thread that opened it.
#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "access/auth_context.h"
#include "base/result.h"
#include "broker/broker.h"
#include "cleaner/cleaner.h"
#include "controller/deletion/file_deletion.h"
#include "controller/failover.h"
#include "controller/repair/repair.h"
#include "controller/repair/scrubber.h"
#include "io/asio_loop.h"
#include "io/flow.h"
#include "kafka/connection.h"
#include "metadata/service/metadata_service.h"
#include "net/client/listener.h"
#include "net/client/session_group.h"
#include "net/peer/peer_transport.h"
#include "server/config.h"
#include "server/kafka_front.h"
#include "server/node_bucket.h"
#include "server/node_security.h"
#include "storage/shard_store.h"
#include "storage/volume.h"
#include "text/connection.h"
#include "text/router.h"

namespace walrus::server {

/// What the shards of a node share. Outlives them.
struct ShardContext {
  const Config& config;
  net::PeerIdentity self;
  io::Disk& disk;
  metadata::MetadataService& metadata;
  broker::ShardDirectory directory;                         ///< sized before the first shard is opened
  consumer_groups::CoordinatorDirectory coordinators;       ///< likewise
  io::ShardDirectory<const kafka::Context> kafka_contexts;  ///< likewise
  io::ShardDirectory<net::SessionGroup> sessions;           ///< likewise
  std::shared_ptr<net::ConnectionCount> connections;
  const std::vector<KafkaListener>& kafka_listeners;
  controller::RepairCounters& repair_counters;
  cleaner::SharedState& cleaners;
  NodeSecurity& security;
  access::AtStart access_at_start;
  bool may_have_lost = false;  ///< as in leader::LeaderOptions
  std::shared_ptr<std::atomic<bool>> replica_behind = std::make_shared<std::atomic<bool>>();  ///< see CatchUp
  std::shared_ptr<std::atomic<bool>> disk_lags = {};                                          ///< likewise
  std::shared_ptr<storage::Volume> volume;
  /// Builds the reply to METRICS; called on `caller`, calls back there.
  std::function<void(io::Loop& caller, std::move_only_function<void(Result<std::string>)> done)> metrics;
  /// Likewise, to STATS.
  std::function<void(io::Loop& caller, access::Caller client, std::move_only_function<void(Result<std::string>)> done)>
      stats;
  /// Likewise.
  std::function<void(io::Loop& caller, kafka::QuorumDone done)> quorum;
  /// Any shard's thread.
  std::function<void(const net::PeerRefusal&)> on_refused;
  NodeBucket* bucket = nullptr;  ///< null without --bucket
};

class ShardThread {
 public:
  /// On the node's thread; `loop` is not running yet, and outlives the shard.
  static Result<std::unique_ptr<ShardThread>> open(ShardContext& context, std::uint32_t number, io::AsioLoop& loop);
  ~ShardThread();

  void start();
  /// Refuses new requests, completes those in flight and commits the cursors. Any thread, once; `done` runs on the
  /// shard's thread.
  void stop_requests(std::move_only_function<void()> done);
  /// Closes the connections of clients. Until then they get refusals: a request that meets a closed connection has an
  /// unknown outcome. Any thread, once; `done` runs on the shard's thread.
  void close_clients(std::move_only_function<void()> done);
  /// Closes the connections to other nodes, too, and then the store. REQUIRES: all shards have closed their clients.
  /// Any thread, once; `done` runs on the shard's thread.
  void close_store(std::move_only_function<void()> done);
  /// Ends the loop and its thread.
  void join();

  void set_cluster_id(const Uuid& cluster_id);                                          ///< any thread
  void set_client_limits(std::size_t max_frame_bytes, std::uint64_t bytes_per_second);  ///< any thread
  /// For the node's listeners: how this shard serves the connections that it is given.
  net::Listener::Shard text_clients(const net::TlsPort* tls) {
    return {sessions_.get(), text::protocol_for(*router_, access_.get(), bare_json_), tls};
  }
  /// `listener` outlives the shard.
  net::Listener::Shard kafka_clients(const KafkaListener& listener, const net::TlsPort* tls) {
    return {sessions_.get(), kafka::protocol_for(kafka_->handler, access_.get(), {listener.name, listener.needs_login}),
            tls};
  }
  net::PeerTransport& transport() { return *transport_; }

 private:
  ShardThread(std::uint32_t number, io::AsioLoop& loop) : number_(number), loop_(loop) {}
  void follow_cluster_size();
  void measure_loop_delay();
  void open_client_side(ShardContext& context);
  void open_repair(ShardContext& context, const std::function<bool(std::string_view partition)>& owns);
  io::Flow<> drain_requests(std::move_only_function<void()> done);
  io::Flow<> drain_peers_and_close_store(std::move_only_function<void()> done);

  const std::uint32_t number_;
  io::AsioLoop& loop_;
  const std::shared_ptr<Counters> counters_ = std::make_shared<Counters>();
  io::Timer delay_probe_;
  std::unique_ptr<metadata::MetadataClient> metadata_;
  std::unique_ptr<net::PeerTransport> transport_;
  std::unique_ptr<storage::ShardStore> store_;
  std::unique_ptr<broker::Broker> broker_;
  std::unique_ptr<controller::Failover> failover_;
  std::unique_ptr<controller::Repair> repair_;
  std::unique_ptr<controller::Scrubber> scrubber_;
  std::unique_ptr<controller::FileDeletion> file_deletion_;
  std::unique_ptr<cleaner::Cleaner> cleaner_;
  std::unique_ptr<backup::ShardBackup> backup_;  // null without --bucket
  std::unique_ptr<access::AuthContext> access_;
  std::unique_ptr<text::Router> router_;
  bool bare_json_ = false;
  std::unique_ptr<KafkaFront> kafka_;
  std::unique_ptr<net::SessionGroup> sessions_;
  metadata::MetadataClient::Subscription node_table_;
  metadata::MetadataClient::Subscription cluster_size_;
  io::RunningFlow stop_;
  io::TimePoint drain_deadline_;  // for stop_requests() and close_clients() together
  std::thread thread_;
};

}  // namespace walrus::server
