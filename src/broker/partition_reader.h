// Fetches whole record batches from many partitions at once, for clients that track their own offsets. Any node serves
// any partition.
//
// Happy path: read() collects the available batches in the order of the requests, up to the byte limits, and passes
// them to `done` on the caller's loop. With fewer than min_bytes it waits: a partition that gets new records notifies
// the read, and only that partition is read again. No thread blocks, and there is no busy waiting.
//
//   PartitionReader → for each shard one ShardRead → PartitionTails, where it waits
//
// Only records below the high watermark, or the last stable offset, are returned, as in Kafka. An empty result is not
// confirmed by a quorum (fetch_queue.h adds that). Failure: each partition has its own result. kNotLeader stands for
// all retriable errors: the client retries, here or on another node. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/memory_pools.h"
#include "base/result.h"
#include "base/transaction.h"
#include "broker/partition_watches.h"
#include "broker/retry_pauses.h"
#include "broker/shard_directory.h"
#include "io/fetch_reads.h"
#include "io/flow.h"
#include "io/loop.h"
#include "metadata/state/view.h"
#include "peer.pb.h"
#include "storage/segment.h"

namespace walrus::broker {

/// One of the searches of PartitionReader.
struct OffsetQuery {
  enum class What : std::uint8_t { kStart, kEnd, kTime, kMaxTime };
  std::string partition;
  What what = What::kStart;
  std::int64_t timestamp_ms = 0;  ///< kTime
  Isolation isolation = Isolation::kReadUncommitted;
};

class PartitionReader {
 public:
  struct PartitionRead {
    std::string partition;  ///< its name: "logs", or "logs#3" for its partition 3
    Offset from;
    std::size_t max_bytes = 0;  ///< the last batch may exceed it
    PartitionId id = {};        ///< a re-created partition of that name is not read; none: any
    bool own_replica = false;   ///< a follower reads its own replica of the open segment, up to its end
    bool at_end = false;        ///< the leader has just reported `from` as the readable end, or past it
    std::optional<SegmentId> leader_epoch = {};  ///< as the client knows it: kFenced if a truncation has followed
  };
  struct Bounds {
    std::size_t min_bytes = 1;
    std::size_t max_bytes = 0;  ///< in total, at most 16 MiB; the last batch of each shard may exceed it
    io::Duration max_wait{0};   ///< for min_bytes
    Isolation isolation = Isolation::kReadUncommitted;
    /// A partition whose records are being downloaded has none in the result, and does not delay the others.
    bool skips_cold = false;
    /// stop_waiting() completes the read even if partitions have no result yet.
    bool ends_at_stop = false;
    /// May be null; outlives the read. Without room there, a read that may wait completes at once.
    io::FetchReads* counted_in = nullptr;
  };
  struct Part {
    storage::Batches batches;       ///< the first one may begin before `from`
    std::vector<SegmentId> epochs;  ///< of each batch; see sent_batches()
    Offset start;                   ///< of the partition
    Offset end;                     ///< high watermark, as far as this node knows
    Offset last_stable = {};        ///< last stable offset, as far as this node knows
    AbortedRanges aborted = {};     ///< in a committed read: the ranges that overlap the batches, each once
  };
  /// In the order of the requests. kOffsetOutOfRange before the start or past the end; kTopicNotFound; kCorrupt, kIo …
  using Done = std::move_only_function<void(std::vector<Result<Part>>)>;

  struct Found {
    Offset offset;
    std::int64_t timestamp_ms = -1;  ///< of the record there; -1 without one
    SegmentId epoch = {};            ///< Kafka's leader epoch of that offset
  };
  using FoundList = std::vector<Result<Found>>;
  /// Expires when nobody wants the results any more.
  using SearchClient = std::optional<std::weak_ptr<const void>>;

  PartitionReader(io::Loop& loop, const ShardDirectory& directory,
                  std::size_t max_partitions = kLargestMemory.partition_reads);
  ~PartitionReader();

  /// `done` never runs before the call returns. The read is cancelled, without `done`, when `reader` expires.
  /// kOverloaded for all partitions when too many partition reads are in flight. Without requests it only waits.
  /// Returns a number for end_wait().
  std::uint64_t read(std::vector<PartitionRead> requests, const Bounds& bounds, std::weak_ptr<const void> reader,
                     Done done);
  /// Completes the read with the data that it has, after the call has returned. Does nothing if it has completed.
  void end_wait(std::uint64_t number);
  PartitionWatches& watches() { return watches_; }
  /// Completes every read with the data that it has. Later reads do not wait, and no request is retried.
  void stop_waiting();
  bool is_stopping() const { return stopped_; }
  RetryPauses& retry_pauses() { return retry_pauses_; }
  const ShardDirectory& brokers() const { return directory_; }

  // Searches (offset_search.h), as steps of a flow on this reader's loop.

  /// The results are in the order of the queries. Costs one message to each shard and one back.
  io::Flow<FoundList> find_offsets(std::vector<OffsetQuery> queries, SearchClient client = {});
  /// The first record that is kept.
  io::Flow<Result<Found>> find_start(std::string partition);
  /// The high watermark, or the last stable offset.
  io::Flow<Result<Found>> find_end(std::string partition, Isolation isolation = Isolation::kReadUncommitted);
  /// The first record that is not older than `timestamp_ms`; the end, without a timestamp, when there is none.
  io::Flow<Result<Found>> find_time(std::string partition, std::int64_t timestamp_ms,
                                    Isolation isolation = Isolation::kReadUncommitted);
  /// The first record with the greatest timestamp; the end, without a timestamp, when there is no record.
  io::Flow<Result<Found>> find_max_time(std::string partition, Isolation isolation = Isolation::kReadUncommitted);

  /// The end of the log once all that the leader has accepted is committed. The leader's view has at least this
  /// `version`; kUnavailable until it has.
  io::Flow<Result<Offset>> await_appended(metadata::PartitionPtr partition, metadata::Version version);
  /// What the leader knows of the partition's producers.
  io::Flow<Result<peer::ProducersReply>> describe_producers(metadata::PartitionPtr partition);
  /// The size of the partition on this node, in bytes. Never fails: 0 for an unknown partition.
  io::Flow<std::uint64_t> measure(std::string partition);

  /// The number of partitions in all reads, including reads that wait.
  std::size_t partitions_in_flight() const { return partitions_in_flight_; }

 private:
  struct Read;
  using ReadPtr = std::shared_ptr<Read>;

  void begin(const ReadPtr& read, std::vector<PartitionRead> requests, const Bounds& bounds);
  void complete_if_ready(const ReadPtr& read);
  void complete(const ReadPtr& read);
  void arm(const ReadPtr& read);
  void drop_abandoned();

  io::Loop& loop_;
  const ShardDirectory& directory_;
  const std::size_t max_partitions_;
  // For reads of several partitions without Bounds::counted_in. It has no limit, and only notices oversized batches.
  const std::shared_ptr<io::FetchReads> other_reads_ = std::make_shared<io::FetchReads>(SIZE_MAX);
  std::map<std::uint64_t, ReadPtr> reads_;  // by number: the order in which they end must not depend on addresses
  std::uint64_t next_number_ = 0;
  std::size_t partitions_in_flight_ = 0;
  bool stopped_ = false;
  io::Timer drop_abandoned_;
  RetryPauses retry_pauses_{loop_};
  PartitionWatches watches_{loop_, directory_};
};

/// The batches in Kafka's wire format, as pieces to send in order. Each gets its leader epoch,
/// which stored batches lack. Of a large batch only the first 16 bytes are copied.
std::vector<SharedBytes> sent_batches(const PartitionReader::Part& part, std::size_t max_count = SIZE_MAX);

}  // namespace walrus::broker
