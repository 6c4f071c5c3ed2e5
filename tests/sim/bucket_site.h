// A simulated cluster with a bucket, its clients, and the invariants S1 to S5 and B1.
//
// In numbered topics the record at each offset is a function of the offset, so any copy can be judged by itself. Each
// transaction writes its number to the two topics "debit" and "credit".
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "backup/format/check.h"
#include "io/flow.h"
#include "tests/fakes/sim_bucket.h"
#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class BucketSite {
 public:
  struct Scan {
    std::map<std::uint64_t, std::optional<std::string>> values;  ///< by offset
    std::uint64_t end = 0;
  };

  BucketSite(std::uint64_t seed, std::size_t nodes, io::Duration keep = std::chrono::seconds(6),
             io::Duration interval = std::chrono::seconds(1));
  /// A site of one node, restored from a copy of the other site's bucket.
  BucketSite(const BucketSite& other, const backup::CheckpointName& checkpoint);
  /// A site with the same bucket, and copies of the disks as they are now. Each has its own virtual time, so one stands
  /// still while the other runs.
  std::unique_ptr<BucketSite> snapshot() { return snapshot(options.bucket_keep, options.backup_interval); }
  std::unique_ptr<BucketSite> snapshot(io::Duration keep, io::Duration interval);
  /// Starts a site that snapshot() has made, without waiting for anything.
  void start();

  backup::Timeline timeline() const { return view()->backup().state.timeline(); }
  metadata::ViewPtr view() const { return cluster.newest_view(); }
  std::int64_t now_ms() { return cluster.world().environment().wall_ms(); }
  /// Fails the test if the condition does not come true.
  void until(const std::function<bool()>& condition, std::string_view what);
  /// Gives a time at which all that was done before the call can be restored.
  std::int64_t await_checkpoint();
  void await_eviction(const std::string& topic);
  /// Fails the test unless the reply is OK.
  void order(const std::string& request);
  std::string restore_topic(const std::string& topic, std::int64_t at_ms, const std::string& as = "");
  std::string request_checkpoint(NodeId node, io::Duration timeout);

  /// Writes to the topic up to the offset `end`, with values of at least `bytes` bytes.
  void fill(const std::string& topic, std::uint64_t end, std::size_t bytes = 0);
  /// Creates "log", "table", "debit" and "credit", and writes and reads them until stop_clients().
  void start_clients();
  void stop_clients();
  /// Writes to a numbered topic until stop_writers().
  void start_writer(const std::string& topic);
  void stop_writers();
  /// The topic's committed records.
  Scan scan(const std::string& topic);
  void expect_numbered(const std::string& topic, std::uint64_t start, std::uint64_t end);
  /// A numbered topic has all that was acknowledged.
  void expect_written(const std::string& topic);

  std::vector<backup::CheckpointName> kept_checkpoints() const;
  /// S1 and S2.
  backup::CheckReport expect_sound_bucket();
  /// S4.
  void expect_swept();
  /// B1: `restored` has a consistent cut, with all that was acknowledged here before `since_ms`.
  void expect_cut(BucketSite& restored, std::int64_t since_ms, const std::string& suffix = "");

  const std::shared_ptr<object_store::SimBucket> shared_bucket = std::make_shared<object_store::SimBucket>();
  object_store::SimBucket& bucket = *shared_bucket;
  const SimClusterOptions options;
  SimCluster cluster;
  std::int64_t recovery_point_ms = 0;  ///< of a site that was restored from a complete checkpoint

 private:
  BucketSite(std::shared_ptr<object_store::SimBucket> shared, const SimClusterOptions& same);
  template <class T>
  io::Flow<Result<T>> call(auto ask);
  io::Flow<Result<Offset>> write(std::string topic, broker::FinishedBatch batch);
  io::Flow<> write_numbered(std::string topic, std::uint64_t end, std::size_t bytes, io::Duration pause);
  io::Flow<> transact(std::string name);
  io::Flow<Status> transfer(metadata::TransactionalProducer& producer, std::string number);
  io::Flow<> read(std::string topic, Scan& scan);
  io::Flow<> keep_reading();
  void run(io::Flow<> flow);

  std::map<std::string, std::uint64_t> next_;
  std::map<std::string, std::map<std::int64_t, std::uint64_t>> acknowledged_;  // by topic, the end offset by time
  // Commit time of each transaction; INT64_MAX: outcome unknown.
  std::map<std::string, std::int64_t> committed_;
  bool stopping_ = false;
  std::deque<io::RunningFlow> flows_;
};

/// Seeds 1 to `last`, or those of WALRUS_BUCKET_SEEDS=FIRST-LAST.
void for_each_bucket_seed(unsigned last, const std::function<void(std::uint64_t)>& run);

}  // namespace walrus::sim
