#include "server/shard_thread.h"

#include <algorithm>
#include <chrono>
#include <system_error>
#include <utility>

#include "base/log.h"
#include "base/partition_names.h"
#include "consumer_groups/handover.h"
#include "io/posix_disk.h"
#include "server/node_table.h"

namespace walrus::server {
namespace {

constexpr auto kReplyPoll = std::chrono::milliseconds(5);
constexpr auto kDelayProbeInterval = std::chrono::milliseconds(500);

}  // namespace

ShardThread::~ShardThread() { join(); }

Result<std::unique_ptr<ShardThread>> ShardThread::open(ShardContext& context, std::uint32_t number,
                                                       io::AsioLoop& loop) {
  std::unique_ptr<ShardThread> self(new ShardThread(number, loop));
  const Config& config = context.config;
  self->metadata_ = context.metadata.client_for(loop);
  auto* metadata = self->metadata_.get();
  self->transport_ = std::make_unique<net::PeerTransport>(
      loop, context.self,
      net::PeerTransportOptions{.channel = io::Channel::shard(number),
                                .identity_check =
                                    [metadata](NodeId node, const Uuid& disk_id, std::uint32_t level) {
                                      return check_against_node_table(*metadata->view(), node, disk_id, level);
                                    },
                                .on_refused = context.on_refused,
                                .tls = context.security.certificates().calls_nodes()});
  const storage::EngineOptions engine{.sync = config.fsync,
                                      .read_cache_bytes = limits::kReadCacheBytes,
                                      .max_segment_files = storage::share_of_open_files(context.disk, config.shards),
                                      .volume = context.volume,
                                      .wal_write_times = &self->counters_->wal_syncs};
  WALRUS_ASSIGN(self->store_,
                storage::open_shard_store(context.disk, loop,
                                          {.directory = config.node_directory(), .shard = number, .engine = engine}));
  self->broker_ =
      std::make_unique<broker::Broker>(loop, *self->store_, *metadata, *self->transport_, context.directory,
                                       leader::LeaderOptions{.self = config.node_id,
                                                             .disk_id = context.self.disk_id,
                                                             .shard = number,
                                                             .replication_factor = config.replication_factor,
                                                             .partitions = config.default_partitions,
                                                             .retention_ms = config.default_retention_ms,
                                                             .retention_bytes = config.default_retention_bytes,
                                                             .segment_entries = config.max_segment_entries,
                                                             .fsync = config.fsync,
                                                             .may_have_lost = context.may_have_lost,
                                                             .monitor_interval = config.monitor_interval,
                                                             .restart_grace = config.repair_grace,
                                                             .disk_lags = context.disk_lags,
                                                             .counters = self->counters_});
  const auto owns = [&context, number](std::string_view partition) {
    return context.directory.shard_of(partition) == number;
  };
  self->failover_ =
      std::make_unique<controller::Failover>(loop, *self->transport_, *metadata, self->broker_->replicas(),
                                             config.node_id, owns, context.may_have_lost || !config.fsync.always());
  self->open_repair(context, owns);
  context.directory.shards.at(number) = {.loop = &loop, .service = self->broker_.get()};
  self->open_client_side(context);
  self->transport_->set_handler(
      [broker = self->broker_.get(), &loop, &context](NodeId from, io::Message message, io::Reply reply) {
        if (!reply) return;  // all messages to a shard are calls
        if (message.type == peer::GROUP_HANDOVER) {
          return consumer_groups::receive_handover(loop, context.coordinators, message, std::move(reply));
        }
        broker->handle(from, std::move(message), std::move(reply));
      });
  self->node_table_ = follow_node_table(*metadata, *self->transport_, config.node_id, LostNode::kHangUp);
  self->follow_cluster_size();
  loop.post([shard = self.get()] { shard->measure_loop_delay(); });
  self->broker_->start();
  self->failover_->start();
  self->repair_->start();
  self->scrubber_->start();
  self->file_deletion_->start();
  self->cleaner_->start();
  return self;
}

/// What stands between a client and the broker: connections, logins, and the two protocols.
void ShardThread::open_client_side(ShardContext& context) {
  const Config& config = context.config;
  access_ = std::make_unique<access::AuthContext>(loop_, *metadata_, context.security.passwords(),
                                                  context.security.logins(), context.access_at_start);
  router_ = std::make_unique<text::Router>(
      number_, context.directory,
      [&context, this](std::move_only_function<void(Result<std::string>)> done) {
        context.metrics(loop_, std::move(done));
      },
      [&context, this](access::Caller client, auto done) { context.stats(loop_, std::move(client), std::move(done)); });
  if (context.bucket != nullptr) {
    router_->set_restorer([&context, this](std::string topic, std::string name, std::int64_t at_ms, auto done) {
      context.bucket->restore({std::move(topic), std::move(name), at_ms}, io::on_loop(loop_, std::move(done)));
    });
    router_->set_checkpointer([&context, this](io::Duration timeout, auto done) {
      context.bucket->checkpoint(timeout, io::on_loop(loop_, std::move(done)));
    });
  }
  bare_json_ = config.bare_json;
  kafka_ = std::make_unique<KafkaFront>(loop_, *metadata_, *transport_, *broker_, context.directory,
                                        context.coordinators, number_, config, context.kafka_listeners);
  kafka_->context.counters = counters_;
  kafka_->context.shards = &context.kafka_contexts;
  context.kafka_contexts.shards.at(number_) = {.loop = &loop_, .service = &kafka_->context};
  kafka_->context.query_quorum = [&context, this](kafka::QuorumDone done) { context.quorum(loop_, std::move(done)); };
  kafka_->context.disk_space = [&disk = context.disk, directory = config.node_directory()] {
    const auto space = disk.space(directory);
    if (!space) return kafka::DiskSpace{-1, -1};
    return kafka::DiskSpace{static_cast<std::int64_t>(space->size_bytes), static_cast<std::int64_t>(space->free_bytes)};
  };
  context.coordinators.shards.at(number_) = {.loop = &loop_, .service = &kafka_->coordinator};
  sessions_ =
      std::make_unique<net::SessionGroup>(loop_.context(),
                                          net::SessionOptions{.max_frame_bytes = config.max_frame_bytes,
                                                              .bytes_per_second = config.client_bytes_per_second,
                                                              .node = config.node_id,
                                                              .user_rates = &context.security.user_rates(),
                                                              .loop = &loop_,
                                                              .counters = counters_},
                                          context.connections);
  context.sessions.shards.at(number_) = {.loop = &loop_, .service = sessions_.get()};
  access_->authorizer.on_change([sessions = sessions_.get()] { sessions->on_access_change(); });
}

/// In a single-node cluster no other node could take over when the disk hangs, so the loop may block on writes.
void ShardThread::follow_cluster_size() {
  const auto set_write_mode = [store = store_.get()](const metadata::View& view) {
    const bool lone = view.nodes().size() == 1;
    store->set_loop_writes(lone ? storage::LoopWrites::kLone : storage::LoopWrites::kNone);
  };
  set_write_mode(*metadata_->view());
  cluster_size_ = metadata_->subscribe(
      [set_write_mode](const metadata::ViewPtr&, const metadata::ViewPtr& now) { set_write_mode(*now); });
}

/// A timer is late by as long as the loop was kept from its work.
void ShardThread::measure_loop_delay() {
  delay_probe_ = loop_.after(kDelayProbeInterval, [this, due = loop_.now() + kDelayProbeInterval] {
    counters_->loop_delays.add(loop_.now() - due);
    measure_loop_delay();
  });
}

void ShardThread::open_repair(ShardContext& context, const std::function<bool(std::string_view partition)>& owns) {
  const Config& config = context.config;
  repair_ = std::make_unique<controller::Repair>(
      controller::Repair::Shard{.loop = loop_,
                                .transport = *transport_,
                                .metadata = *metadata_,
                                .store = *store_,
                                .replicas = broker_->replicas(),
                                .owns = owns,
                                .on_leftover = [this](PartitionId partition) { file_deletion_->check(partition); }},
      controller::RepairOptions{.self = config.node_id,
                                .grace = config.repair_grace,
                                .bytes_per_second = limits::kRepairBytesPerSecond,
                                .free_bytes = [volume = context.volume] { return volume->available(); }},
      context.repair_counters);
  scrubber_ = std::make_unique<controller::Scrubber>(
      controller::Scrubber::Shard{.loop = loop_,
                                  .metadata = *metadata_,
                                  .store = *store_,
                                  .replicas = broker_->replicas(),
                                  .owns = owns,
                                  .on_quarantined = [this](storage::SegmentKey key) { repair_->note_damaged(key); }},
      controller::ScrubOptions{
          .self = config.node_id, .interval = config.scrub_interval, .bytes_per_second = limits::kScrubBytesPerSecond},
      context.repair_counters);
  file_deletion_ = std::make_unique<controller::FileDeletion>(
      controller::DeletionContext{.loop = loop_,
                                  .metadata = *metadata_,
                                  .store = *store_,
                                  .replicas = broker_->replicas(),
                                  .owns = owns,
                                  .before_delete = [this](storage::SegmentKey key) { repair_->stop_copying(key); }},
      config.node_id);
  cleaner_ = std::make_unique<cleaner::Cleaner>(
      cleaner::CleanerContext{.loop = loop_,
                              .metadata = *metadata_,
                              .store = *store_,
                              .reader = broker_->sealed_reader(),
                              .shared = context.cleaners,
                              .self = config.node_id,
                              .owns = owns,
                              .map_bytes = config.cleaner_map_bytes,
                              .free_bytes = [volume = context.volume] { return volume->available(); }});
  if (context.bucket != nullptr) {
    backup_ = context.bucket->open_shard(number_, loop_, *metadata_,
                                         {broker_->sealed_reader(), broker_->tails().context().leader, owns});
  }
  broker_->on_damage([this](storage::SegmentKey key) { scrubber_->suspect(key); });
  broker_->replicas().on_behind([behind = context.replica_behind] { *behind = true; });
  failover_->on_incomplete([this](storage::SegmentKey key) { scrubber_->suspect(key); });
}

void ShardThread::start() {
  thread_ = std::thread([this] {
    const PartitionNames names([this](PartitionId id) {
      const metadata::ViewPtr view = metadata_->view();
      if (const metadata::PartitionPtr partition = view->find_partition(id)) return partition->name;
      const auto deleted = view->deleted_partitions().find(id);
      return deleted != view->deleted_partitions().end() ? deleted->second.name : std::string();
    });
    loop_.run();
  });
}

void ShardThread::set_cluster_id(const Uuid& cluster_id) {
  loop_.post([this, cluster_id] { transport_->set_cluster_id(cluster_id); });
}

void ShardThread::set_client_limits(std::size_t max_frame_bytes, std::uint64_t bytes_per_second) {
  loop_.post([=, this] { sessions_->set_limits(max_frame_bytes, bytes_per_second); });
}

// Stopping.

void ShardThread::stop_requests(std::move_only_function<void()> done) {
  loop_.post([this, done = std::move(done)]() mutable { stop_.start(drain_requests(std::move(done))); });
}

void ShardThread::close_clients(std::move_only_function<void()> done) {
  loop_.post([this, done = std::move(done)]() mutable {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(drain_deadline_ - loop_.now());
    sessions_->stop(std::max(left, 2 * limits::kGoodbyeTime), std::move(done));
  });
}

void ShardThread::close_store(std::move_only_function<void()> done) {
  loop_.post([this, done = std::move(done)]() mutable { stop_.start(drain_peers_and_close_store(std::move(done))); });
}

io::Flow<> ShardThread::drain_requests(std::move_only_function<void()> done) {
  drain_deadline_ = loop_.now() + limits::kDrainTimeout;
  int in_flight = 2;
  co_await io::completion<void>([&](auto all_done) {
    const auto one_done = [&in_flight, all_done] {
      if (--in_flight == 0) all_done();
    };
    kafka_->coordinator.stop(one_done);
    broker_->stop(limits::kDrainTimeout, [this, one_done](const Status& status) {
      if (!status) log::warn("shard {}: cannot commit its cursors: {}", number_, status.error().message());
      one_done();
    });
  });
  done();
}

io::Flow<> ShardThread::drain_peers_and_close_store(std::move_only_function<void()> done) {
  failover_->stop();
  repair_->stop();
  scrubber_->stop();
  file_deletion_->stop();
  cleaner_->stop();
  if (backup_) backup_->stop();
  // The last responses to other nodes may hold records that those nodes have consumed on behalf of their clients.
  transport_->mark_replies();
  const io::TimePoint deadline = loop_.now() + limits::kDrainTimeout;
  while (transport_->replying() && loop_.now() < deadline) co_await io::delay(loop_, kReplyPoll);
  transport_->stop();
  const Status closed = co_await io::completion<Status>([&](auto on_closed) { store_->close(std::move(on_closed)); });
  if (!closed) log::warn("shard {}: closing the store: {}", number_, closed.error().message());
  done();
}

void ShardThread::join() {
  loop_.stop();
  if (thread_.joinable()) thread_.join();
}

}  // namespace walrus::server
