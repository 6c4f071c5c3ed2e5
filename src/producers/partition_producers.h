// Checks the batches of a partition's idempotent producers for the leader of the open segment. The metadata view has
// the epochs of producers, but not of Kafka producers. The producers' last batches come from the previous leader
// (ProducerHandover) or from the partition (ProducerHistory), when the first batch of a producer comes.
//
// A Kafka producer is remembered for --producer-id-expiration-ms. When the partition or the shard has reached its limit
// of Kafka producers, one that has been silent for limits::kKafkaProducerRetryTime is evicted; if there is none, the
// new producer is refused. Loop thread only.
#pragma once

#include <memory>
#include <optional>

#include "base/limits.h"
#include "base/problems.h"
#include "producers/producer_handover.h"
#include "producers/producer_history.h"

namespace walrus::producers {

class PartitionProducers {
 public:
  /// See ProducerHistory.
  PartitionProducers(io::Loop& loop, sealed::SealedReader& reader, ProducerHandover& handover,
                     metadata::MetadataClient& metadata, PartitionId partition, Offset open_end,
                     ProducerHistory::ReadOpen read_open)
      : loop_(loop),
        reader_(reader),
        handover_(handover),
        metadata_(metadata),
        partition_(partition),
        open_end_(open_end),
        read_open_(std::move(read_open)) {}
  ~PartitionProducers() {
    table_.reset();
    count_kafka_producers();
  }
  PartitionProducers(const PartitionProducers&) = delete;
  PartitionProducers& operator=(const PartitionProducers&) = delete;

  /// As ProducerTable::check(); kUnavailable while the table is being filled; kTooManyProducers.
  Result<std::optional<Offset>> check(const ProducerStamp& stamp, std::uint32_t records);
  /// The batch was appended at `first`. REQUIRES: check() has accepted it in the same turn of the loop.
  void note(const ProducerStamp& stamp, std::uint32_t records, Offset first);
  /// Keeps the table for the next leader. REQUIRES: the segment was sealed with exactly the batches in the table.
  void hand_over(SegmentId segment);
  /// Null until the table is filled, and after hand_over().
  ProducerTable* table() { return table_ ? &*table_ : nullptr; }
  /// Returns the table, and begins to fill it if necessary. kUnavailable until it is filled.
  Result<ProducerTable*> load();
  /// `loaded` runs when the table is filled, possibly within load() or check().
  void on_loaded(std::function<void()> loaded) { loaded_ = std::move(loaded); }
  /// Forgets Kafka producers that have expired. To be called periodically.
  void forget_silent(io::Duration life = limits::kKafkaProducerLife);
  /// Reads the partition again if the last read has failed, also when no producer asks. To be called periodically.
  void retry_failed_read();
  /// Each read of the partition has failed for kProblemAfter, so every batch of a producer is refused.
  bool cannot_be_read() const { return failing_ && failing_->last - failing_->first >= kProblemAfter; }

 private:
  /// The Raft index at which the producer got its epoch; 0 for a Kafka producer. kUnknownProducer, kProducerFenced.
  Result<std::uint64_t> registration(const ProducerStamp& stamp) const;
  void read_history();
  void read_partition(const metadata::PartitionPtr& partition, std::optional<ProducerTable> known);
  /// Makes room for a Kafka producer that is not in the table.
  Status evict_if_full(const ProducerStamp& stamp);
  /// Tells the shard's leaders how many Kafka producers the table has.
  void count_kafka_producers();

  io::Loop& loop_;
  sealed::SealedReader& reader_;
  ProducerHandover& handover_;
  metadata::MetadataClient& metadata_;
  const PartitionId partition_;
  const Offset open_end_;
  ProducerHistory::ReadOpen read_open_;
  std::optional<ProducerTable> table_;  // empty until it is filled
  std::size_t kafka_producers_ = 0;     // as counted last
  std::function<void()> loaded_ = [] {};
  bool reading_ = false;
  struct FailedReads {
    io::TimePoint first;
    io::TimePoint last;
  };
  std::optional<FailedReads> failing_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace walrus::producers
