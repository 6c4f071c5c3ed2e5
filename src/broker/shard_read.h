// The part of one PartitionReader::read() that covers the partitions of one shard.
//
// It works in passes. A pass polls its partitions in order, reads a few at a time until the byte limits are reached,
// and reports all results at once. Only the leader knows the high watermark, so it is requested even for a partition
// that is not read. With fewer than min_bytes, each partition gets a Waiter (partition_tails.h). The partitions that
// then receive records make up the next pass.
//
// The PartitionReader owns this object and may drop it on another thread, at any moment; callbacks in flight keep it
// alive. Everything else runs on the loop of the shard.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/partition_reader.h"
#include "broker/partition_tails.h"

namespace walrus::broker {

class ShardRead : public std::enable_shared_from_this<ShardRead> {
 public:
  static constexpr std::size_t kNone = ~std::size_t{0};
  /// A request, which advances as it is served: `from` is the next offset to read, `max_bytes` the rest of its limit.
  /// While `at_end` is set, `end` comes from the request, not from the leader.
  struct PartitionState : PartitionReader::PartitionRead {
    std::uint32_t request_index = 0;  ///< position in the request, which spans all shards
    std::optional<Watermarks> end = at_end ? std::optional(Watermarks{from}) : std::nullopt;  ///< if known in this pass
    bool end_requested = false;        ///< the leader was asked in this pass
    std::size_t result_index = kNone;  ///< in results_, during a pass
    std::uint32_t failures = 0;        ///< retriable errors in a row
    bool failed = false;               ///< failed permanently, and is not polled again
    bool downloading = false;          ///< is polled again when the download ends

    void learn(const Watermarks& marks) {
      if (end) {
        end->raise_to(marks);
      } else {
        end = marks;
      }
    }
  };
  struct PartitionResult {
    std::uint32_t request_index = 0;
    Result<PartitionReader::Part> part;
  };
  /// `first`: this is the first report, which has a result for every partition.
  using Report = std::function<void(std::vector<PartitionResult> results, bool first)>;

  /// `bounds` are this shard's share. The read is cancelled when `read` expires.
  ShardRead(PartitionTails& tails, std::vector<PartitionState> partitions, const PartitionReader::Bounds& bounds,
            std::weak_ptr<const void> read, Report report);

  void start();
  /// A partition that this read waits for may have new records. Here and below, `index` is into partitions_.
  void on_tail_moved(std::uint32_t index);

 private:
  void run();
  void run_later();
  void poll(std::uint32_t index);
  void refresh_metadata(std::uint32_t index);
  /// This node's replica, if the client wants to read from it and it has the next record. Otherwise null.
  storage::Segment* own_replica(const PartitionState& entry, const metadata::PartitionInfo& partition) const;
  /// False if no request was sent: the leader is down, or was already asked in this pass.
  bool request_high_watermark(std::uint32_t index, const metadata::PartitionInfo& partition, bool poll_again);
  /// True if the next record has to be downloaded first, and this pass does not wait for that.
  bool skip_cold(std::uint32_t index, const metadata::PartitionInfo& partition);
  /// Reads downloaded records. If their aborted ranges have to be downloaded, too, this pass does not wait for that.
  void read_cold(std::uint32_t index, const metadata::PartitionPtr& partition);
  void on_downloaded(std::uint32_t index);
  void read(std::uint32_t index, const metadata::PartitionPtr& partition);
  void on_read(std::uint32_t index, const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment,
               Result<leader::TailRead> read);
  void fail_permanently(std::uint32_t index, const Error& error);
  void fail_retriably(std::uint32_t index, const Error& error);
  /// The partition's result in this pass, created on first use.
  Result<PartitionReader::Part>& part_of(std::uint32_t index);
  void set_result_end(std::uint32_t index);
  void end_pass();
  std::size_t bytes_left() const;

  PartitionTails& tails_;
  const std::weak_ptr<const void> broker_;  // expires when the node stops
  std::vector<PartitionState> partitions_;
  const PartitionReader::Bounds bounds_;
  const std::weak_ptr<const void> owner_;
  const Report report_;
  std::deque<std::uint32_t> to_poll_;     // still to be polled in this pass
  std::vector<std::uint32_t> unknown_;    // not in the view; they wait for refresh_metadata()
  std::vector<std::uint32_t> polled_;     // have a result in this pass
  std::vector<PartitionResult> results_;  // in the order of polled_
  std::size_t bytes_read_ = 0;            // in all passes
  std::size_t bytes_reserved_ = 0;        // for the reads in flight
  std::size_t in_flight_ = 0;             // reads and metadata barriers
  std::size_t end_requests_ = 0;          // high watermark requests in flight
  bool metadata_refreshed_ = false;       // once set, a partition that is not in the view does not exist
  bool first_ = true;                     // nothing was reported yet
  enum class State : std::uint8_t { kIdle, kRunning, kPosted } state_ = State::kIdle;
};

}  // namespace walrus::broker
