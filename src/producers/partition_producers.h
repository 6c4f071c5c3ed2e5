// Checks the batches of a partition's idempotent producers for the leader of the open segment. The metadata view has
// the epochs of producers, but not of Kafka producers. The table is that of this node's replica, which notes each batch
// that the leader appends (replica_producers.h).
//
// A Kafka producer is remembered for --producer-id-expiration-ms. When the partition or the shard has reached its limit
// of Kafka producers, one that has been silent for limits::kKafkaProducerRetryTime is evicted; if there is none, the
// new producer is refused. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/problems.h"
#include "producers/shard_producers.h"

namespace walrus::producers {

class PartitionProducers {
 public:
  /// `segment` is the open segment, which this node leads.
  PartitionProducers(ShardProducers& shard, storage::SegmentKey segment)
      : shard_(shard), context_(shard.context()), segment_(segment) {}
  ~PartitionProducers() { release(); }
  PartitionProducers(const PartitionProducers&) = delete;
  PartitionProducers& operator=(const PartitionProducers&) = delete;

  /// As ProducerTable::check(); also the errors of load(), kTooManyProducers and kEarlierBatchesUnknown. With
  /// `starts_at_zero`, the batch may not skip the sequences that were lost in a restore, or went to another site.
  Result<std::optional<Offset>> check(const ProducerStamp& stamp, std::uint32_t records,
                                      const TransactionTicket& ticket = {});
  /// Tells the shard how many Kafka producers the table has. To be called after a producer's batch was appended.
  void update_count();
  /// The leader has ended, and leaves the table to the replica.
  void release();

  /// Null until load() has succeeded. Once another node leads, it may have that node's batches, too.
  ProducerTable* table() { return snapshot_ ? &snapshot_->table : nullptr; }
  /// Returns the table. kUnavailable while it catches up with the log; kNotLeader once another node leads.
  Result<ProducerTable*> load();
  /// As ProducerSnapshot::last_append_ms, with the errors of load().
  Result<std::int64_t> last_append_time();
  /// `loaded` runs when the table has caught up, possibly within load() or check().
  void on_loaded(std::function<void()> loaded) { loaded_ = std::move(loaded); }
  /// Forgets Kafka producers that have expired. To be called periodically.
  void forget_silent();
  /// Forgets the ranges of the transactions that are no longer listed.
  void forget_finished(const metadata::PartitionTransactions* listed);

  /// Whether producers have been refused: all for kProblemAfter, or a new one lately.
  bool has_problem() const { return waits_for_long() || refuses_new(); }
  void report_problems(std::string_view partition, Problems& problems) const;

 private:
  /// The Raft index at which the producer got its epoch; 0 for a Kafka producer. kUnknownProducer, kProducerFenced.
  Result<std::uint64_t> registration(const ProducerStamp& stamp) const;
  bool owns_table() const {
    return replica_ && snapshot_ && snapshot_ == replica_->snapshot() && snapshot_->end.segment == segment_.segment;
  }
  void take_table();
  /// Makes room for a Kafka producer that is not in the table.
  Status evict_if_full();
  /// For a Kafka producer's batch whose predecessor the table lacks; see refused_starts.h.
  Status require_retry(const ProducerStamp& stamp);
  bool waits_for_long() const {
    return replica_ && !snapshot_ && context_.loop.now() - loading_since_ >= kProblemAfter;
  }
  bool refuses_new() const { return context_.loop.now() < refuses_new_until_; }

  ShardProducers& shard_;
  const Context& context_;
  const storage::SegmentKey segment_;
  std::shared_ptr<ReplicaProducers> replica_;  // from the first load() until release()
  ReplicaProducers::LeaderLink link_;
  ReplicaProducers::SnapshotPtr snapshot_;
  std::size_t kafka_producers_ = 0;  // as counted last
  std::function<void()> loaded_ = [] {};
  io::TimePoint loading_since_{};
  io::TimePoint refuses_new_until_{};
  bool released_ = false;
};

}  // namespace walrus::producers
