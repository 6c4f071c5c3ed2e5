// Collects this node's figures on the admin loop: the counters of the shards, the sizes and lags of the partitions that
// it leads, and the state of the node loop. It samples at each tick, for the history, and whenever somebody looks.
//
// Failure: a loop that does not respond in time is left out, and its last figures stand; if it stays silent, that is
// among the node's problems. It needs no Raft majority. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/counters.h"
#include "broker/partition_reader.h"
#include "broker/shard_sample.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "stats.pb.h"
#include "stats/disk_uses.h"
#include "stats/history.h"
#include "stats/led_partitions.h"
#include "stats/node_metrics.h"
#include "stats/topic_traffic.h"

namespace walrus::stats {

class Collector {
 public:
  /// Everything referenced here outlives the collector.
  struct Sources {
    io::Loop& loop;
    NodeId self;
    metadata::MetadataClient& metadata;
    const broker::ShardDirectory& shards;
    broker::PartitionReader& reader;
    Counters& own_counters;  ///< of this loop
    /// Calls back on `loop`.
    std::function<void(std::move_only_function<void(NodeMetrics)> done)> node;
    std::size_t max_listed_topics;
  };

  explicit Collector(Sources sources);
  void start() { await_tick(); }

  /// `done` runs when the figures below are at most `max_age` old; led() may be older in a large cluster.
  void refresh(io::Duration max_age, std::move_only_function<void()> done);

  const NodeMetrics& node() const { return node_; }
  const Counters& totals() const { return totals_; }
  const TopicTraffic& traffic() const { return traffic_; }
  const LedPartitions::Figures& led() const { return led_figures_; }
  std::size_t max_listed_topics() const { return sources_.max_listed_topics; }
  Report report() const;
  std::vector<float> history(const HistoryQuery& query) const;

  /// The last tick that all nodes have recorded by now.
  std::int64_t settled_tick() const;

 private:
  void await_tick();
  void record(std::int64_t tick);
  std::vector<float> node_rates(double seconds);
  void sample_then(std::move_only_function<void()> done);
  io::Flow<> sample_all();
  void sample_loops(std::function<void()> done);
  void sample_shard(std::size_t shard, std::vector<PartitionId> idle, std::size_t page, std::function<void()> done);
  void absorb(const Counters& counters);

  const Sources sources_;
  RecordAges ages_;
  LedPartitions led_;
  LedPartitions::Figures led_figures_;
  TopicTraffic traffic_;
  NodeMetrics node_;
  DiskUses disk_uses_;
  Counters totals_;
  Counters since_tick_;
  std::uint64_t leader_changes_at_tick_ = 0;
  std::vector<float> rates_ = std::vector<float>(kNodeColumns);
  History node_history_;
  History topic_history_;
  History group_history_;
  std::vector<bool> awaited_;  // for each shard, then the node loop: it has not responded to the last sample
  std::vector<std::move_only_function<void()>> waiting_;
  io::TimePoint node_asked_at_{};
  io::TimePoint sampled_at_{};
  io::TimePoint looked_at_{};
  io::TimePoint measured_at_{};
  io::TimePoint next_measure_{};
  io::TimePoint ticked_at_;
  io::Timer tick_;
  io::RunningFlow sampling_;
};

}  // namespace walrus::stats
