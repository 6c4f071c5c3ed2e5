// One shard of a node without its sockets: its store, its broker, the work in the background, and what the front ends
// of the two client protocols call.
//
// Happy path: open() builds and starts everything, before the loop runs. Node::stop() calls the three steps of a clean
// stop. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "backup/service/shard_backup.h"
#include "broker/batch_writer.h"
#include "broker/broker.h"
#include "cleaner/cleaner.h"
#include "consumer_groups/offset_expiry.h"
#include "controller/deletion/file_deletion.h"
#include "controller/disk_watch.h"
#include "controller/failover.h"
#include "controller/links/link_load.h"
#include "controller/repair/scrubber.h"
#include "io/slow_lane.h"
#include "kafka/partition_states.h"
#include "mirror/shard_mirrors.h"
#include "node/node.h"
#include "node/overload_watch.h"
#include "producers/kafka_producer_ids.h"
#include "text/router.h"

namespace walrus::node {

class Shard {
 public:
  /// All of it outlives the shard.
  struct Environment {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    mirror::Network& sources;
    text::MetricsSource metrics;
    text::StatsSource stats = {};
    text::ApiSource api = {};
  };

  /// `helper` becomes leader::LeaderOptions::helper.
  static Result<std::unique_ptr<Shard>> open(Node& node, std::uint32_t number, Environment environment,
                                             std::function<void(io::Task)> helper = {});

  /// Refuses new requests, completes those in flight, hands over the consumer groups and commits the cursors.
  void stop_requests(io::Task done);
  void stop_background_work(io::Task done);
  void close_store(io::Task done);

  /// REQUIRES: the node has a bucket.
  backup::ShardBackup& backup() { return *backup_; }
  /// One round; see controller::Scrubber::begin_round().
  void scrub(io::Task done) { scrubber_->begin_round(std::move(done)); }
  /// REQUIRES: `done` of the call before has run.
  void find_problems(ProblemSurvey::Done done) { survey_.start(survey(std::move(done))); }
  /// REQUIRES: `done` of the call before has run.
  void find_under_replicated(NodeId restarted, UnderReplicatedCalls::Done done) {
    under_replicated_.start(scan_under_replicated(restarted, std::move(done)));
  }

  /// What is in use, apart from the connections.
  MemoryAmounts memory();
  std::uint32_t number() const { return number_; }
  const std::shared_ptr<Counters>& counters() const { return counters_; }
  storage::ShardStore& store() const { return *store_; }
  broker::Broker& broker() { return *broker_; }
  consumer_groups::Coordinator& coordinator() { return *coordinator_; }
  consumer_groups::OffsetExpiry& offset_expiry() { return *offset_expiry_; }
  controller::RestartWait& restart_wait() { return failover_->restart_wait(); }
  text::Router& router() { return *router_; }
  kafka::Context& kafka() { return *kafka_; }

 private:
  Shard(Node& node, std::uint32_t number, Environment environment);
  void watch_overload();
  void measure_link();
  void open_background_work();
  void open_text_side();
  void open_kafka_side();
  void open_mirrors();
  void follow_cluster_size();
  io::Flow<> survey(ProblemSurvey::Done done);
  io::Flow<> scan_under_replicated(NodeId restarted, UnderReplicatedCalls::Done done);

  Node& node_;
  const std::uint32_t number_;
  const Environment environment_;
  const std::shared_ptr<Counters> counters_ = std::make_shared<Counters>();
  controller::DiskWatch disk_watch_;
  std::unique_ptr<storage::ShardStore> store_;
  std::optional<broker::Broker> broker_;
  std::optional<OverloadWatch> overload_watch_;
  std::optional<controller::LinkSampler> link_sampler_;
  std::optional<controller::Failover> failover_;
  std::optional<controller::Repair> repair_;
  std::optional<controller::Scrubber> scrubber_;
  std::optional<controller::FileDeletion> file_deletion_;
  std::optional<cleaner::Cleaner> cleaner_;
  std::optional<backup::ShardBackup> backup_;  // none without a bucket
  const std::shared_ptr<std::size_t> mirrored_bytes_ = std::make_shared<std::size_t>(0);
  std::optional<mirror::ShardMirrors> mirrors_;
  std::optional<text::Router> router_;
  broker::BatchWriter writer_;
  io::SlowLane slow_lane_;
  producers::KafkaProducerIds producer_ids_;
  std::optional<consumer_groups::Coordinator> coordinator_;
  std::optional<consumer_groups::OffsetExpiry> offset_expiry_;
  kafka::PartitionStates partition_states_;
  std::optional<kafka::Context> kafka_;
  metadata::MetadataClient::Subscription node_table_;
  metadata::MetadataClient::Subscription cluster_size_;
  io::RunningFlow survey_;
  io::RunningFlow under_replicated_;
};

}  // namespace walrus::node
