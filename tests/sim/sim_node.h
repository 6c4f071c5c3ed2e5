// One node of a simulated cluster: the rooms of walrusd, unchanged, composed over a simulated loop, disk and network.
// It lives from one start to the next crash or stop; what survives is its disk.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/service/node_backup.h"
#include "backup/service/shard_backup.h"
#include "broker/broker.h"
#include "broker/partition_reader.h"
#include "cleaner/cleaner.h"
#include "consumer_groups/coordinator.h"
#include "controller/controller.h"
#include "controller/deletion/file_deletion.h"
#include "controller/failover.h"
#include "controller/repair/repair.h"
#include "controller/repair/scrubber.h"
#include "io/sim/sim_disk.h"
#include "io/sim/sim_loop.h"
#include "io/sim/sim_network.h"
#include "metadata/service/metadata_service.h"
#include "storage/shard_store.h"
#include "tests/fakes/sim_bucket.h"
#include "tests/sim/faulty_metadata.h"
#include "tests/sim/system_clock.h"
#include "text/router.h"

namespace walrus::sim {

struct KafkaPort;

inline constexpr std::size_t kSimCacheBytes = 64 * limits::kKiB;  ///< for reads from the bucket

struct SimNodeOptions {
  NodeId id;
  Uuid disk_id;
  std::vector<std::string> join;  ///< addresses; empty: starts the cluster
  std::uint32_t shards = 2;
  std::uint32_t replication_factor = 3;
  std::uint64_t segment_entries = 50;
  SyncPolicy fsync = {};
  /// Damage that recovery finds was done on purpose; else it is a failure of the start.
  bool may_be_damaged = false;
  bool newer_version = false;
  io::Duration clock_ahead{0};  ///< of the system clock
  object_store::SimBucket* bucket = nullptr;
  io::Duration bucket_keep{0};
  io::Duration backup_interval = std::chrono::seconds(1);
};

std::string address_of(NodeId node);
/// Where a node has its copy of a segment on its disk.
std::string file_of(storage::SegmentKey segment);
/// Where the files of a shard's write-ahead log are.
std::string log_of(std::uint32_t shard);

class SimNode {
 public:
  /// Recovers what is on the disk and takes part from then on.
  static Result<std::unique_ptr<SimNode>> start(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk,
                                                const SimNodeOptions& options);
  ~SimNode();

  /// What the clients of this node talk to.
  text::RequestSink& requests() {
    asked_ = true;
    return *router_;
  }
  /// The same for clients that make their own batches.
  broker::Broker& broker_of(std::string_view topic) {
    asked_ = true;
    return *shards_[directory_.shard_of(topic)]->broker;
  }
  /// What Kafka consumers talk to: one node coordinates their group, any node answers reads.
  consumer_groups::Coordinator& coordinator_of(std::string_view group) {
    return *coordinators_.shards[coordinators_.shard_of(group)].service;
  }
  broker::PartitionReader& reader() {
    asked_ = true;
    return *reader_;
  }
  /// For Kafka's requests as bytes, on this node's loop.
  KafkaPort& kafka_port() { return *kafka_port_; }
  /// Both for all shards; see FaultyMetadata.
  void freeze_view(io::Duration time) {
    for (const auto& shard : shards_) shard->metadata->freeze(time);
  }
  void intercept_proposals(const FaultyMetadata::Intercept& intercept) {
    for (const auto& shard : shards_) shard->metadata->intercept(intercept);
  }
  /// A client has called since the last question.
  bool was_asked() { return std::exchange(asked_, false); }
  metadata::MetadataService& metadata() { return *metadata_; }
  /// The first step of a clean stop: other nodes take over its partitions.
  void announce_stop() { controller_->announce_stop(); }
  NodeId id() const { return options_.id; }
  metadata::ViewPtr view() const { return metadata_->client().view(); }
  io::SimLoop& loop() const { return loop_; }
  void set_clock_ahead(io::Duration by) { clock_.set_ahead(by); }
  /// The cluster has removed it: a process would end now.
  bool refused() const { return refused_; }
  bool ready() const { return metadata_->ready(); }
  const controller::RepairCounters& repair_counters() const { return repair_counters_; }
  cleaner::SharedState& cleaners() { return cleaners_; }
  backup::NodeBackup& backup() { return *backup_; }
  const backup::BucketCounters& bucket_counters() const { return bucket_counters_; }
  const broker::ShardDirectory& directory() const { return directory_; }
  bool leads_raft() const { return metadata_->status().leader_id == options_.id; }
  /// This node's copy of a segment; null when it has none.
  storage::Segment* replica(const metadata::PartitionInfo& topic, SegmentId segment) const {
    return shards_[directory_.shard_of(topic.name)]->store->find({topic.id, segment});
  }
  /// What this node leads.
  void for_each_leader(const std::function<void(leader::PartitionLeader&)>& visit) const {
    for (const auto& shard : shards_) shard->broker->leaders().for_each(visit);
  }
  /// Every segment of a topic of this name of which something is here, whatever the metadata says.
  Result<std::vector<storage::SegmentKey>> copies(std::string_view name, PartitionId topic) const {
    return shards_[directory_.shard_of(name)]->store->list(topic);
  }
  /// Payloads of a segment as this node's store has them, in order.
  Result<std::vector<std::string>> read_segment(const metadata::PartitionInfo& topic,
                                                const metadata::SegmentInfo& segment, io::SimWorld& world);

 private:
  struct Shard {
    std::unique_ptr<io::Transport> transport;
    std::unique_ptr<FaultyMetadata> metadata;
    std::unique_ptr<storage::ShardStore> store;
    std::unique_ptr<broker::Broker> broker;
    std::unique_ptr<controller::Failover> failover;
    std::unique_ptr<controller::Repair> repair;
    std::unique_ptr<controller::Scrubber> scrubber;
    std::unique_ptr<controller::FileDeletion> file_deletion;
    std::unique_ptr<cleaner::Cleaner> cleaner;
    std::unique_ptr<consumer_groups::Coordinator> coordinator;
  };

  SimNode(io::SimLoop& loop, const SimNodeOptions& options);
  Status open(io::SimNetwork& network, io::SimDisk& disk);
  std::unique_ptr<io::Transport> make_transport(io::SimNetwork& network, std::uint32_t channel);
  Status open_metadata(io::SimDisk& disk);
  Status open_shard(io::SimNetwork& network, io::SimDisk& disk, std::uint32_t number);
  void open_repair(Shard& shard, std::uint32_t number);
  void open_backup(object_store::Bucket& bucket);

  io::SimLoop& loop_;
  const SimNodeOptions options_;
  SystemClock clock_;  // the loop of all that asks for the time of day
  std::unique_ptr<io::Transport> transport_;
  bool may_have_lost_ = false;
  std::unique_ptr<metadata::MetadataService> metadata_;
  std::unique_ptr<controller::Controller> controller_;
  metadata::MetadataClient::Subscription addresses_;
  broker::ShardDirectory directory_;
  controller::RepairCounters repair_counters_;
  cleaner::SharedState cleaners_;
  backup::BucketCounters bucket_counters_;
  std::unique_ptr<backup::NodeBackup> backup_;
  std::deque<backup::ShardBackup> shard_backups_;
  std::vector<std::unique_ptr<Shard>> shards_;
  std::unique_ptr<text::Router> router_;
  std::unique_ptr<broker::PartitionReader> reader_;
  consumer_groups::CoordinatorDirectory coordinators_;
  std::unique_ptr<KafkaPort> kafka_port_;
  const std::shared_ptr<std::atomic<bool>> disk_lags_ = std::make_shared<std::atomic<bool>>(false);
  bool refused_ = false;
  bool asked_ = false;
};

}  // namespace walrus::sim
