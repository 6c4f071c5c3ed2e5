// Reads partitions side by side and hands their records out merged by time, each partition in its own order.
//
// A compressed batch is decompressed when its first timestamp is the oldest. If that needs more memory than a run may
// have, the batches that are decompressed already come first, although their records are newer.
//
// A run ends when its visitor has enough, at the end of all partitions, or after limits::kMaxScanBytes or
// limits::kMaxScanTime; the next run goes on from there. Failure: a partition without a leader is left out of a run
// that has found records elsewhere; otherwise its error is the run's. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "http/exchange.h"
#include "storage/record_batch.h"

namespace walrus::http {

class RecordScan {
 public:
  struct Range {
    metadata::PartitionPtr partition;
    Offset next;
    Offset end;  ///< the high watermark, as last seen
    Offset until = Offset(limits::kMaxOffset);
  };
  enum class Verdict : std::uint8_t { kSkipped, kTaken, kLastTaken };
  using Visit = std::function<Verdict(std::uint32_t partition, const storage::RecordView&)>;

  RecordScan(Exchange& exchange, std::vector<Range> ranges) : exchange_(exchange), ranges_(std::move(ranges)) {}

  /// Waits up to `wait` for a record that `visit` takes.
  io::Flow<Status> run(Visit visit, io::Duration wait = {});

  const std::vector<Range>& ranges() const { return ranges_; }
  /// The next offset of each partition: "0:12,1:40".
  std::string cursor() const;
  /// True if there are records that the scan has not visited yet.
  bool more() const;
  /// No record will ever follow.
  bool finished() const;

 private:
  /// What a run has read of a partition and not yet visited.
  struct Buffer {
    std::deque<SharedBytes> batches;  // the first is decompressed once `reader` is set
    std::optional<storage::BatchReader> reader;
    std::optional<storage::RecordView> head;
    std::optional<std::int64_t> compressed_ms;  // instead of `head`: the first timestamp of a batch that is compressed
    bool asked = false;                         // the last refill got no batches for the partition
  };
  /// Counts the buffers of a run in Context::scan_bytes.
  struct Run {
    std::size_t& all_bytes;
    std::size_t& reading_scans;
    std::vector<Buffer> buffers;
    std::size_t bytes = 0;
    std::size_t read_bytes = 0;
    std::size_t open_batches = 0;  // buffers with a `reader`
    std::optional<Error> retriable = {};
    bool taken = false;
    bool is_reading = false;  // counted in reading_scans

    void set_reading(bool now) {
      reading_scans = reading_scans + (now ? 1 : 0) - (std::exchange(is_reading, now) ? 1 : 0);
    }
    ~Run() {
      all_bytes -= bytes;
      set_reading(false);
    }
  };

  /// Waits while other runs use the memory. kOverloaded after limits::kMaxScanTime.
  io::Flow<Status> await_memory(const Run& run);
  bool others_fill_memory(const Run& run) const;
  io::Flow<Status> refill(Run& run, io::Duration wait);
  Status advance(Run& run, std::size_t index, bool may_decompress = false);
  /// False if the run must finish other batches first.
  Result<bool> decompress(Run& run, std::size_t index);
  std::size_t max_run_bytes() const;
  /// Visits records until a partition needs to be read again. True when the visitor has enough.
  Result<bool> merge(Run& run, const Visit& visit);

  Exchange& exchange_;
  std::vector<Range> ranges_;
  const std::shared_ptr<const void> alive_ = std::make_shared<char>();
};

}  // namespace walrus::http
