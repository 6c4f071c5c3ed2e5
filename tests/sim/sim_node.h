// One node of a simulated cluster: walrusd's node::Node and its shards, over a simulated loop, disk and network.
// It lives from one start to the next crash or stop; what survives is its disk.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/sim/sim_disk.h"
#include "io/sim/sim_loop.h"
#include "io/sim/sim_network.h"
#include "node/shard.h"
#include "tests/fakes/sim_bucket.h"
#include "tests/sim/faulty_metadata.h"
#include "tests/sim/sim_sources.h"
#include "tests/sim/system_clock.h"

namespace walrus::sim {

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
  std::uint32_t known_level = metadata::kKnownLevel;
  bool frequent_snapshots = false;
  io::Duration clock_ahead{0};  ///< of the system clock
  object_store::SimBucket* bucket = nullptr;
  io::Duration bucket_keep{0};
  io::Duration backup_interval = std::chrono::seconds(1);
  SimCluster* source = nullptr;  ///< of its mirrors
  io::Duration restart_wait{0};
  bool small_log_files = true;
};

std::string address_of(NodeId node);
inline std::string kafka_address_of(NodeId node) { return address_of(node) + "1"; }
/// Half of the nodes write all but the smallest batches past the write-ahead log, so that runs cover both ways.
inline bool bypasses_log(NodeId node) { return node.value() % 2 == 1; }
/// Where a node has its copy of a segment on its disk.
std::string file_of(storage::SegmentKey segment);
/// Where the files of a shard's write-ahead log are.
std::string log_of(std::uint32_t shard);
/// The node on this disk knows its cluster.
bool has_joined(io::SimDisk& disk);

class SimNode {
 public:
  /// Recovers what is on the disk and takes part from then on. Its clock is added to `clocks`, since operations of the
  /// disk that are in flight outlive the node.
  static Result<std::unique_ptr<SimNode>> start(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk,
                                                const SimNodeOptions& options, std::deque<SystemClock>& clocks);
  ~SimNode();

  /// What the clients of this node talk to.
  text::RequestSink& requests() {
    asked_ = true;
    return shards_[0].parts->router();
  }
  /// Like requests(), for clients that make their own batches.
  broker::Broker& broker_of(std::string_view topic) {
    asked_ = true;
    return shard_of(topic).broker();
  }
  /// What Kafka consumers talk to: one node coordinates their group, any node answers reads.
  consumer_groups::Coordinator& coordinator_of(std::string_view group) { return shard_of(group).coordinator(); }
  broker::PartitionReader& reader() {
    asked_ = true;
    return shards_[0].parts->broker().partition_reader();
  }
  /// Owns the flows that a test runs on the first shard; they end with the node.
  io::FlowSet& flows() { return *kafka().flows; }
  /// For Kafka's requests as bytes, on this node's loop. All connections belong to one shard.
  kafka::Context& kafka() { return shards_[0].parts->kafka(); }
  io::Admission& admission() { return shards_[0].parts->broker().admission(); }
  /// This and intercept_proposals() apply to all shards; see FaultyMetadata.
  void freeze_view(io::Duration time) {
    for (const auto& shard : shards_) shard.metadata->freeze(time);
  }
  void intercept_proposals(const FaultyMetadata::Intercept& intercept) {
    for (const auto& shard : shards_) shard.metadata->intercept(intercept);
  }
  /// True if a client has called the node since the last was_asked().
  bool was_asked() { return std::exchange(asked_, false); }
  metadata::MetadataService& metadata() const { return node_->metadata(); }
  /// The first step of a clean stop: other nodes take over its partitions.
  void announce_stop() { node_->controller().announce_stop(); }
  /// Begins a whole clean stop. The process may end once has_stopped().
  void stop();
  bool is_stopping() const { return stopping_; }
  /// False from the moment of a clean stop at which walrusd closes the connections of clients.
  bool takes_clients() const { return takes_clients_; }
  bool has_stopped() const { return stopped_; }
  NodeId id() const { return options_.id; }
  const Uuid& disk_id() const { return options_.disk_id; }
  metadata::ViewPtr view() const { return node_->view(); }
  io::SimLoop& loop() const { return loop_; }
  void set_clock_ahead(io::Duration by) { clock_.set_ahead(by); }
  /// A process would have exited: the cluster has removed the node, or a write of Raft's files has failed.
  bool has_exited() const { return exited_; }
  void exit() {
    exited_ = true;
    loop_.stop();
  }
  bool ready() const { return metadata().ready(); }
  const controller::RepairCounters& repair_counters() const { return node_->repair_counters(); }
  storage::Volume& volume() const { return node_->volume(); }
  node::NodeScrub& scrub() const { return node_->scrub(); }
  /// The node's own problems and those of the cluster, as its METRICS reports them.
  void find_problems(node::ProblemSurvey::Done done);
  cleaner::SharedState& cleaners() { return node_->cleaners(); }
  backup::NodeBackup& backup() { return *node_->backup(); }
  const backup::BucketCounters& bucket_counters() const { return node_->bucket_counters(); }
  const broker::ShardDirectory& directory() const { return node_->brokers(); }
  bool leads_raft() const { return metadata().status().leader_id == options_.id; }
  /// This node's copy of a segment; null when it has none.
  storage::Segment* replica(const metadata::PartitionInfo& topic, SegmentId segment) const {
    return store_of(topic).find({topic.id, segment});
  }
  storage::ShardStore& store_of(const metadata::PartitionInfo& topic) const { return shard_of(topic.name).store(); }
  /// What this node leads.
  void for_each_leader(const std::function<void(leader::PartitionLeader&)>& visit) const {
    for (const auto& shard : shards_) shard.parts->broker().leaders().for_each(visit);
  }
  /// Every segment of the named topic of which this node stores anything, whatever the metadata says.
  Result<std::vector<storage::SegmentKey>> copies(std::string_view name, PartitionId topic) const {
    return shard_of(name).store().list(topic);
  }
  /// Payloads of a segment as this node's store has them, in order.
  Result<std::vector<std::string>> read_segment(const metadata::PartitionInfo& topic,
                                                const metadata::SegmentInfo& segment, io::SimWorld& world);

 private:
  struct Shard {
    std::unique_ptr<io::Transport> transport;
    std::unique_ptr<FaultyMetadata> metadata;
    std::unique_ptr<node::Shard> parts;
  };

  SimNode(io::SimLoop& loop, SystemClock& clock, const SimNodeOptions& options);
  Status open(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk);
  node::Options node_options() const;
  Result<metadata::MetadataServiceOptions> cluster_options(io::SimDisk& disk);
  std::unique_ptr<io::Transport> make_transport(io::SimNetwork& network, std::uint32_t channel);
  io::Flow<> stop_cleanly();
  node::Shard& shard_of(std::string_view name) const { return *shards_[directory().shard_of(name)].parts; }

  io::SimLoop& loop_;
  const SimNodeOptions options_;
  SystemClock& clock_;  // the loop that the node's parts get
  SimSources sources_{loop_, options_.source};
  std::unique_ptr<io::Transport> transport_;
  std::unique_ptr<node::Node> node_;
  std::vector<Shard> shards_;
  io::RunningFlow stop_;
  bool stopping_ = false;
  bool takes_clients_ = true;
  bool stopped_ = false;
  bool exited_ = false;
  bool asked_ = false;
};

}  // namespace walrus::sim
