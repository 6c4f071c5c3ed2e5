// Takes the figures of the node as a whole, for METRICS and for the admin loop's statistics. Node loop only.
#pragma once

#include <functional>

#include "io/posix_disk.h"
#include "server/local_risks.h"
#include "server/outside_nodes.h"
#include "server/shard_thread.h"
#include "stats/disk_growth.h"
#include "stats/health_scan.h"
#include "stats/node_metrics.h"

namespace walrus::server {

class MetricsSampler {
 public:
  /// The references outlive the sampler. `stored_partitions` is the number of partitions in the data directory's
  /// metadata.
  MetricsSampler(io::Loop& loop, io::PosixDisk& disk, const ThreadContext& context, const OutsideNodes& outside_nodes,
                 std::size_t stored_partitions)
      : loop_(loop),
        disk_(disk),
        context_(context),
        outside_nodes_(outside_nodes),
        stored_partitions_(stored_partitions) {}

  void sample(std::move_only_function<void(stats::NodeMetrics)> done);

 private:
  stats::NodeMetrics metrics(metadata::PartitionHealth health, Problems problems) const;
  void add_security(const metadata::View& view, stats::NodeMetrics& metrics) const;

  io::Loop& loop_;
  io::PosixDisk& disk_;
  const ThreadContext& context_;
  const OutsideNodes& outside_nodes_;
  const std::size_t stored_partitions_;
  const io::TimePoint started_ = loop_.now();
  const std::int64_t started_ms_ = loop_.wall_ms();
  stats::HealthScan health_{loop_, context_.config.node_id};
  stats::DiskGrowth disk_growth_;
  mutable LocalRisks risks_{disk_, context_.config};  // a cache
};

}  // namespace walrus::server
