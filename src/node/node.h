// A node without its sockets and threads: the metadata, the controller, the backup, and what its shards share. walrusd
// (server/) and the simulator both build a node from this class and Shard, so they run the same wiring.
//
// Happy path: open() recovers the write-ahead logs and opens the metadata; then use_bucket(), if there is one; then
// Shard::open() for each shard; then start(). stop() is the clean stop. The shards are destroyed first.
//
// Failure: open() returns kCorrupt if the metadata is older than the segments (unknown_segments.h).
//
// The node's loop only, unless noted. What the accessors return follows its own rules.
#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "backup/service/node_backup.h"
#include "broker/shard_directory.h"
#include "cleaner/cleaner_context.h"
#include "consumer_groups/coordinator.h"
#include "controller/controller.h"
#include "controller/links/link_watch.h"
#include "controller/repair/repair.h"
#include "io/charged_disk.h"
#include "io/flow.h"
#include "metadata/service/metadata_service.h"
#include "metadata/state/nodes/health.h"
#include "node/lost_promises.h"
#include "node/node_scrub.h"
#include "node/options.h"
#include "node/problem_survey.h"
#include "node/under_replicated.h"
#include "node/unknown_segments.h"
#include "storage/shard_store.h"
#include "storage/volume.h"

namespace walrus::node {

class Shard;

class Node {
 public:
  /// The bucket's client for one loop. It outlives the node.
  using BucketFor = std::function<object_store::Bucket&(io::Loop&)>;
  /// What the owner of the sockets does during stop(), in this order. Each may be empty.
  struct StopSteps {
    std::function<void()> refuse_connections = {};
    /// Requests are refused by now. Clients get those refusals until their connections are closed: a request that meets
    /// a closed connection has an unknown outcome.
    std::function<io::Flow<>(io::TimePoint deadline)> close_clients = {};
    std::function<io::Flow<>()> close_peers = {};  ///< closes the shards' connections to other nodes
  };

  /// `loop`, `disk` and `transport` outlive the node. The node fills in the id, disk and directory of `cluster`.
  static Result<std::unique_ptr<Node>> open(Options options, io::Loop& loop, io::Disk& disk, io::Transport& transport,
                                            metadata::MetadataServiceOptions cluster);

  /// The node's own part of the backup runs on `loop`.
  void use_bucket(io::Loop& loop, BucketFor bucket_for, backup::Options options);
  /// For a node that had a bucket, and was started without one.
  void report_no_bucket();
  /// Gets the calls from other nodes that no part of this class serves.
  void on_other_calls(io::Transport::Handler handler) { other_calls_ = std::move(handler); }
  void start();
  /// Hands over what it leads, completes the requests in flight, commits the cursors, closes the stores, leaves Raft.
  io::Flow<> stop(StopSteps steps);
  /// After stop(). If not, the next start needs the write-ahead logs.
  bool has_closed_stores() const { return has_closed_stores_; }
  /// The time after which a clean stop may be cut short. Acknowledged records are on disk in any case.
  io::Duration stop_timeout() const;
  /// Runs `step` on the loop of each shard, concurrently, until each has called its `done`.
  io::Flow<> on_each_shard(std::function<void(Shard& shard, io::Task done)> step);
  void pause_cleaning(bool paused);
  void set_retention_times(const metadata::RetentionTimes& times);
  /// What this node knows to be wrong, beyond metadata::PartitionHealth. `led` is PartitionHealth's count of the
  /// partitions that this node leads.
  void find_problems(PartitionCount led, ProblemSurvey::Done done);
  /// For metadata::PartitionHealth::add().
  std::set<NodeId> unreachable_nodes() const;
  NodeScrub& scrub() { return *scrub_; }
  controller::LinkWatch& links() const { return *links_; }

  NodeId id() const { return options_.leader.self; }
  metadata::MetadataService& metadata() const { return *metadata_; }
  metadata::ViewPtr view() const { return metadata_->client().view(); }
  /// Until start(): MetadataService::stored_view(), or null if that cannot be read.
  const metadata::View* stored_view() const { return stored_view_.get(); }
  controller::Controller& controller() const { return *controller_; }
  backup::NodeBackup* backup() const { return backup_.get(); }         ///< null without a bucket
  storage::Volume& volume() const { return *options_.engine.volume; }  ///< any thread
  const io::DiskScheduler& disk_scheduler() const { return *options_.engine.scheduler; }
  /// Null unless the WALs are on a volume of their own.
  const io::DiskScheduler* wal_scheduler() const { return options_.engine.wal_scheduler.get(); }
  const storage::RecoveryReport& recovery() const { return recovery_; }
  const broker::ShardDirectory& brokers() const { return brokers_; }
  const controller::RepairCounters& repair_counters() const { return repair_counters_; }
  const backup::BucketCounters& bucket_counters() const { return bucket_counters_; }
  cleaner::SharedState& cleaners() { return cleaners_; }
  /// Set by the shards when a leader shows one of this node's replicas to be behind.
  std::atomic<bool>& replica_behind() { return replica_behind_; }

 private:
  friend class Shard;

  Node(Options options, io::Loop& loop, io::Disk& disk, io::Transport& transport);
  Status find_unknown_segments(bool may_join);
  UnderReplicatedCalls::Parts under_replicated_parts();
  void on_message(NodeId from, io::Message message, io::Reply reply);
  io::Flow<> rewrite_state_files();
  /// On the loop of the backup.
  io::Flow<> flush_witnesses();
  void read_for_backup(storage::SegmentKey key, Offset from, storage::BatchesDone done);
  io::Flow<Result<metadata::Version>> read_back(PartitionId partition, SegmentId segment);
  void size_reserve(const metadata::View& view);
  void ask_for_problems(std::size_t shard, ProblemSurvey::Done done);
  void add_own_problems(const PartitionCount& led, Problems& problems) const;
  /// By how much the disk is fuller than Options::evict_above_percent.
  std::uint64_t excess_bytes() const;
  io::Flow<> hand_partitions_over();
  io::Flow<> leave_raft();
  /// The Raft group has other members.
  bool has_peers() const { return metadata_->status().cluster_size > 1; }

  Options options_;
  io::Loop& loop_;
  io::Disk& disk_;
  std::optional<io::ChargedDisk> raft_disk_;
  io::Transport& transport_;
  io::Transport::Handler other_calls_;
  storage::RecoveryReport recovery_;
  std::unique_ptr<metadata::MetadataService> metadata_;
  metadata::MetadataClient::Subscription node_table_;
  metadata::MetadataClient::Subscription reserve_;
  std::unique_ptr<controller::LinkWatch> links_;
  std::unique_ptr<controller::Controller> controller_;
  io::RunningFlow no_bucket_;
  io::RunningFlow disk_report_;
  metadata::ViewPtr stored_view_;
  StoredSegments stored_segments_;  // until start()
  io::RunningFlow segment_check_;
  std::optional<NodeScrub> scrub_;
  ProblemSurvey survey_;
  std::optional<UnderReplicatedCalls> under_replicated_;

  // Shared with the shards.
  controller::RepairCounters repair_counters_;
  const std::shared_ptr<controller::LinkMeter> link_meter_ = std::make_shared<controller::LinkMeter>();
  cleaner::SharedState cleaners_;
  std::atomic<bool> replica_behind_ = false;
  std::atomic<bool> disk_fails_ = false;
  std::atomic<bool> has_closed_stores_ = true;
  LostPromises lost_promises_;
  io::ShardDirectory<Shard> shards_;
  broker::ShardDirectory brokers_;
  consumer_groups::CoordinatorDirectory coordinators_;
  io::ShardDirectory<const kafka::Context> kafka_contexts_;
  const std::shared_ptr<kafka::SentAway> sent_away_ = std::make_shared<kafka::SentAway>();

  BucketFor bucket_for_;
  backup::Options backup_options_ = {};
  backup::BucketCounters bucket_counters_;
  io::Loop* backup_loop_ = nullptr;
  std::unique_ptr<metadata::MetadataClient> backup_metadata_;
  std::unique_ptr<backup::NodeBackup> backup_;
};

}  // namespace walrus::node
