#include "tests/sim/sim_node.h"

#include <optional>
#include <utility>

#include "base/limits.h"
#include "base/planted_bug.h"
#include "metadata/state/nodes/health.h"
#include "storage/layout.h"
#include "storage/record_batch.h"
#include "tests/sim/kafka_port.h"
#include "tests/sim/newer_version.h"

namespace walrus::sim {

namespace {

const std::string kDirectory = "/node";
const std::string kClusterIdFile = kDirectory + "/cluster";
/// Of virtual time: a run of a minute reads everything several times.
constexpr auto kScrubInterval = std::chrono::seconds(10);

/// As a shard of walrusd does.
void follow_nodes(io::Transport& transport, const metadata::View& before, const metadata::View& now, NodeId self) {
  for (const auto& [id, node] : now.nodes()) {
    if (id == self) continue;
    transport.set_address(id, node.peer_address);
    if (metadata::out_of_reach(now, self, id) && !metadata::out_of_reach(before, self, id)) {
      transport.hang_up(id, "out of reach");
    }
  }
}

}  // namespace

std::string file_of(storage::SegmentKey segment) { return storage::layout::segment_log(kDirectory, segment); }

std::string log_of(std::uint32_t shard) { return storage::layout::wal_directory(kDirectory, shard); }

std::string address_of(NodeId node) { return "node-" + std::to_string(node.value()) + ":6000"; }

Result<std::unique_ptr<SimNode>> SimNode::start(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk,
                                                const SimNodeOptions& options) {
  io::SimLoop& loop = world.make_loop("node " + std::to_string(options.id.value()));
  std::unique_ptr<SimNode> node(new SimNode(loop, options));
  WALRUS_TRY(node->open(network, disk));
  if (options.bucket != nullptr) node->open_backup(options.bucket->on(world, loop));
  return node;
}

SimNode::SimNode(io::SimLoop& loop, const SimNodeOptions& options) : loop_(loop), options_(options), clock_(loop) {
  clock_.set_ahead(options.clock_ahead);
}

SimNode::~SimNode() {
  // As in a crash: nothing of this node runs any more, and then it goes.
  loop_.stop();
  shard_backups_.clear();
  backup_.reset();
  router_.reset();
  reader_.reset();
  for (auto& shard : shards_) {
    shard->coordinator.reset();
    shard->failover.reset();
    shard->repair.reset();
    shard->scrubber.reset();
    shard->file_deletion.reset();
  }
  for (auto& shard : shards_) shard->cleaner.reset();
  for (auto& shard : shards_) shard->broker.reset();
  shards_.clear();
  controller_.reset();
  metadata_.reset();
}

Status SimNode::open(io::SimNetwork& network, io::SimDisk& disk) {
  WALRUS_TRY(disk.make_directories(kDirectory));
  WALRUS_TRY(disk.sync_directory("/"));
  WALRUS_ASSIGN(const auto report, storage::recover(disk, kDirectory));
  may_have_lost_ = report.weaker_fsync;
  if (!report.damage.empty() && !options_.may_be_damaged) return fail(ErrorCode::kCorrupt, report.damage.front());
  transport_ = make_transport(network, io::Channel::kNode);
  WALRUS_TRY(open_metadata(disk));
  directory_.shards.resize(options_.shards);
  coordinators_.shards.resize(options_.shards);
  for (std::uint32_t k = 0; k < options_.shards; ++k) WALRUS_TRY(open_shard(network, disk, k));
  router_ = std::make_unique<text::Router>(0, directory_, [](auto done) { done(fail(ErrorCode::kUnsupported)); });
  reader_ = std::make_unique<broker::PartitionReader>(loop_, directory_);
  kafka_port_ = std::make_unique<KafkaPort>(clock_, *shards_[0]->metadata, *shards_[0]->broker, directory_,
                                            coordinators_, options_.id);
  metadata_->start();
  controller_->start();
  for (auto& shard : shards_) {
    shard->broker->start();
    shard->failover->start();
    shard->repair->start();
    shard->scrubber->start();
    shard->file_deletion->start();
    shard->cleaner->start();
  }
  return {};
}

std::unique_ptr<io::Transport> SimNode::make_transport(io::SimNetwork& network, std::uint32_t channel) {
  auto transport = network.make_transport(options_.id, channel, address_of(options_.id), loop_);
  return options_.newer_version ? speak_newer_version(std::move(transport)) : std::move(transport);
}

Status SimNode::open_metadata(io::SimDisk& disk) {
  metadata::MetadataServiceOptions options;
  options.node_id = options_.id;
  options.disk_id = options_.disk_id;
  options.directory = kDirectory + "/raft";
  options.peer_address = address_of(options_.id);
  options.client_address = address_of(options_.id) + "0";
  options.kafka_address = address_of(options_.id) + "1";
  options.join = options_.join;
  WALRUS_ASSIGN(const bool member, disk.exists(kClusterIdFile));
  if (member) {
    WALRUS_ASSIGN(const std::string hex, disk.read_file(kClusterIdFile));
    WALRUS_ASSIGN(options.cluster_id, Uuid::parse(hex));
  }
  options.on_cluster_id = [&disk](const Uuid& id) { (void)disk.replace_file(kClusterIdFile, id.hex()); };
  options.on_refused = [this](const Error&) {
    refused_ = true;
    loop_.stop();
  };
  WALRUS_ASSIGN(metadata_, metadata::MetadataService::open(loop_, disk, *transport_, std::move(options)));
  controller_ = std::make_unique<controller::Controller>(clock_, *transport_, metadata_->client(), options_.id,
                                                         [this] { return metadata_->status().leader_id; });
  controller_->keep_time_in(disk, kDirectory + "/passed_time");
  controller_->watch(
      {.free_bytes = [&disk] { return disk.free_bytes(kDirectory).value_or(UINT64_MAX); }, .lags = disk_lags_},
      [this](NodeId to) { metadata_->step_down(to); });
  transport_->set_handler([this](NodeId from, io::Message message, io::Reply reply) {
    if (metadata_->handle(from, message, reply) || controller_->handle(from, message)) return;
    if (reply) reply(fail(ErrorCode::kUnsupported));
  });
  return {};
}

Status SimNode::open_shard(io::SimNetwork& network, io::SimDisk& disk, std::uint32_t number) {
  auto shard = std::make_unique<Shard>();
  shard->transport = make_transport(network, io::Channel::shard(number));
  shard->metadata = std::make_unique<FaultyMetadata>(loop_, metadata_->client_for(loop_));
  storage::ShardStoreOptions store{.directory = kDirectory, .shard = number};
  store.engine.wal_file_bytes = 1 << 20;
  store.engine.index_interval_bytes = 256;  // so that small segments have several chunks for the read cache
  store.engine.read_cache_bytes = 64 << 10;
  if (options_.id.value() % 2 == 1) store.engine.wal_bypass_bytes = 100;  // so that runs cover both ways to write
  store.engine.sync = options_.fsync;
  store.engine.test_only_ack_before_sync = planted(PlantedBug::kAckBeforeSync);
  WALRUS_ASSIGN(shard->store, storage::open_shard_store(disk, loop_, store));
  shard->broker =
      std::make_unique<broker::Broker>(clock_, *shard->store, *shard->metadata, *shard->transport, directory_,
                                       leader::LeaderOptions{.self = options_.id,
                                                             .disk_id = options_.disk_id,
                                                             .shard = number,
                                                             .replication_factor = options_.replication_factor,
                                                             .segment_entries = options_.segment_entries,
                                                             .fsync = options_.fsync,
                                                             .may_have_lost = may_have_lost_,
                                                             .disk_lags = disk_lags_});
  const auto owns = [this, number](std::string_view topic) { return directory_.shard_of(topic) == number; };
  shard->failover =
      std::make_unique<controller::Failover>(loop_, *shard->transport, *shard->metadata, shard->broker->replicas(),
                                             options_.id, owns, may_have_lost_ || !options_.fsync.always());
  open_repair(*shard, number);
  directory_.shards[number] = {&loop_, shard->broker.get()};
  shard->coordinator = std::make_unique<consumer_groups::Coordinator>(
      loop_, *shard->metadata, *shard->transport, options_.id,
      [this, number](std::string_view group) { return coordinators_.shard_of(group) == number; });
  coordinators_.shards[number] = {&loop_, shard->coordinator.get()};
  shard->transport->set_handler([broker = shard->broker.get()](NodeId from, io::Message message, io::Reply reply) {
    if (reply) broker->handle(from, std::move(message), std::move(reply));
  });
  if (addresses_ == nullptr) {
    addresses_ = metadata_->client().subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
      for (auto& each : shards_) follow_nodes(*each->transport, *before, *now, options_.id);
    });
  }
  shards_.push_back(std::move(shard));
  return {};
}

void SimNode::open_backup(object_store::Bucket& bucket) {
  const backup::Options options{.self = options_.id,
                                .location = "/bucket",
                                .interval = options_.backup_interval,
                                .keep = options_.bucket_keep,
                                .cache_bytes = kSimCacheBytes};
  backup_ = std::make_unique<backup::NodeBackup>(
      backup::Context{clock_, metadata_->client(), bucket, bucket_counters_, options});
  for (std::uint32_t number = 0; number < shards_.size(); ++number) {
    broker::Broker& broker = *shards_[number]->broker;
    const auto owns = [this, number](std::string_view topic) { return directory_.shard_of(topic) == number; };
    shard_backups_.emplace_back(backup::Context{loop_, broker.metadata(), bucket, bucket_counters_, options},
                                backup::ShardParts{broker.sealed_reader(), broker.tails().context().leader, owns},
                                backup_->reporter_for(number));
  }
  controller_->watch_excess([] { return 0; });
}

void SimNode::open_repair(Shard& shard, std::uint32_t number) {
  const auto owns = [this, number](std::string_view topic) { return directory_.shard_of(topic) == number; };
  shard.repair = std::make_unique<controller::Repair>(
      controller::Repair::Shard{.loop = loop_,
                                .transport = *shard.transport,
                                .metadata = *shard.metadata,
                                .store = *shard.store,
                                .replicas = shard.broker->replicas(),
                                .owns = owns,
                                .on_leftover = [&shard](PartitionId topic) { shard.file_deletion->check(topic); }},
      controller::RepairOptions{.self = options_.id, .grace = limits::kRepairGrace}, repair_counters_);
  shard.scrubber = std::make_unique<controller::Scrubber>(
      controller::Scrubber::Shard{
          .loop = loop_,
          .metadata = *shard.metadata,
          .store = *shard.store,
          .replicas = shard.broker->replicas(),
          .owns = owns,
          .on_quarantined = [repair = shard.repair.get()](storage::SegmentKey key) { repair->note_damaged(key); }},
      controller::ScrubOptions{.self = options_.id, .interval = kScrubInterval}, repair_counters_);
  shard.file_deletion = std::make_unique<controller::FileDeletion>(
      controller::DeletionContext{
          .loop = loop_,
          .metadata = *shard.metadata,
          .store = *shard.store,
          .replicas = shard.broker->replicas(),
          .owns = owns,
          .before_delete = [repair = shard.repair.get()](storage::SegmentKey key) { repair->stop_copying(key); }},
      options_.id);
  // So small that passes often end early, and have several cleaned segments.
  shard.cleaner = std::make_unique<cleaner::Cleaner>(cleaner::CleanerContext{.loop = loop_,
                                                                             .metadata = *shard.metadata,
                                                                             .store = *shard.store,
                                                                             .reader = shard.broker->sealed_reader(),
                                                                             .shared = cleaners_,
                                                                             .self = options_.id,
                                                                             .owns = owns,
                                                                             .map_bytes = limits::kKiB,
                                                                             .merged_bytes = 6 * limits::kKiB});
  shard.broker->on_damage([scrubber = shard.scrubber.get()](storage::SegmentKey key) { scrubber->suspect(key); });
  shard.failover->on_incomplete([scrubber = shard.scrubber.get()](storage::SegmentKey key) { scrubber->suspect(key); });
}

Result<std::vector<std::string>> SimNode::read_segment(const metadata::PartitionInfo& topic,
                                                       const metadata::SegmentInfo& segment, io::SimWorld& world) {
  Shard& shard = *shards_[directory_.shard_of(topic.name)];
  WALRUS_ASSIGN(storage::Segment * local, shard.store->open_segment({topic.id, segment.id}, segment.base));
  const Offset end = segment.sealed() ? segment.end : local->durable_end();
  std::vector<std::string> payloads;
  for (Offset next = segment.base; next < end;) {
    std::optional<Result<storage::Batches>> batches;
    local->read(next, end, limits::kMiB, [&](Result<storage::Batches> read) { batches = std::move(read); });
    world.run_until([&] { return batches.has_value(); }, std::chrono::seconds(10));
    if (!batches) return fail(ErrorCode::kTimedOut);
    if (!*batches) return fail(batches->error());
    if ((*batches)->empty()) return fail(ErrorCode::kCorrupt, "the segment is shorter than its end");
    for (const SharedBytes& batch : **batches) {
      storage::BatchReader reader(batch.view());
      while (true) {
        WALRUS_ASSIGN(const auto record, reader.next());
        if (!record) break;
        if (record->offset != next) return fail(ErrorCode::kCorrupt, "offsets are not dense");
        payloads.emplace_back(record->value);
        next = next + 1;
      }
    }
  }
  return payloads;
}

}  // namespace walrus::sim
