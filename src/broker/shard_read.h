// The part of one PartitionReader::read() that covers the partitions of one shard. It decides which partition is read
// when; a PartitionFetch keeps the state of each.
//
//   run() → poll() each partition, a few at a time → on_read() → end_pass(): report, and wait if that was too little
//     └──────────────────────────── on_tail_moved() ←──────────────┘
//
// A pass polls its partitions in order, reads until the byte limits are reached, and reports all results at once. Only
// the leader knows the high watermark, so it is requested even for a partition that is not read. With fewer than
// min_bytes, each partition gets a Waiter (partition_tails.h). Those that then receive records make up the next pass.
//
// The PartitionReader owns this object and may drop it on another thread, at any moment; callbacks in flight keep it
// alive. Everything else runs on the loop of the shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <vector>

#include "broker/partition_fetch.h"
#include "broker/partition_reader.h"
#include "broker/partition_tails.h"

namespace walrus::broker {

class ShardRead final : public TailWaiter, public std::enable_shared_from_this<ShardRead> {
 public:
  struct PartitionResult {
    std::uint32_t index = 0;          ///< among the partitions of this ShardRead, as every `index` below
    std::uint32_t request_index = 0;  ///< in the request, which spans all shards
    Result<PartitionReader::Part> part;
    bool is_declined = false;  ///< for lack of room in Bounds::counted_in
  };
  /// `first`: this is the first report, which has a result for every partition.
  using Report = std::function<void(std::vector<PartitionResult> results, bool first)>;

  /// `bounds` are this shard's share. The read is cancelled when `read` expires.
  ShardRead(PartitionTails& tails, std::vector<PartitionFetch> partitions, const PartitionReader::Bounds& bounds,
            std::weak_ptr<const void> read, Report report);

  void start();
  void on_tail_moved(std::uint32_t index) override;

 private:
  /// The calls whose results a pass waits for. Each ends with run().
  struct InFlight {
    std::size_t reads = 0;  // a metadata barrier counts as one
    std::size_t read_bytes = 0;
    std::size_t end_requests = 0;
  };
  enum class State : std::uint8_t { kIdle, kRunning, kPosted };

  const QueueContext& context() const { return tails_.context(); }
  std::size_t bytes_left() const;
  /// The partition's result in this pass, created on first use.
  Result<PartitionReader::Part>& part_of(std::uint32_t index);

  void run();
  void run_later();
  void poll(std::uint32_t index);
  void refresh_metadata(std::uint32_t index);
  /// False if no request was sent: the leader is down, or was already asked in this pass.
  bool request_high_watermark(std::uint32_t index, const metadata::PartitionInfo& partition, bool poll_again);
  /// This node's replica, if the client wants to read from it and it has the next record. Otherwise null.
  storage::Segment* own_replica(const PartitionFetch& fetch, const metadata::PartitionInfo& partition) const;
  void read(std::uint32_t index, const metadata::PartitionPtr& partition);
  void on_read(std::uint32_t index, const metadata::PartitionInfo& partition, Offset from,
               Result<leader::TailRead>& read);
  void end_pass();

  // Records that only the bucket has. A pass does not wait for a download, which would delay the other partitions.

  /// True if the partition is dealt with in one of these ways.
  bool poll_cold(std::uint32_t index, const metadata::View& view, const metadata::PartitionPtr& partition);
  /// Reads downloaded records. Their aborted ranges may need another download.
  void read_cold(std::uint32_t index, const metadata::PartitionPtr& partition);
  void on_downloaded(std::uint32_t index);

  PartitionTails& tails_;
  const std::weak_ptr<const void> broker_;  // expires when the node stops
  const std::weak_ptr<const void> owner_;   // expires when the whole read has completed, or is cancelled
  const PartitionReader::Bounds bounds_;
  const Report report_;
  std::vector<PartitionFetch> partitions_;
  std::size_t bytes_read_ = 0;       // in all passes
  bool metadata_refreshed_ = false;  // once set, a partition that is not in the view does not exist
  bool first_ = true;                // nothing was reported yet

  // The current pass.
  std::deque<std::uint32_t> to_poll_;
  std::vector<std::uint32_t> unknown_;  // not in the view; they wait for refresh_metadata()
  std::vector<PartitionResult> results_;
  InFlight in_flight_;
  State state_ = State::kIdle;
};

}  // namespace walrus::broker
