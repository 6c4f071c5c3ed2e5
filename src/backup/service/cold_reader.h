// Reads segments from the bucket: first the index, then one block. A reader that reaches the end of a block gets the
// next ones in advance, twice as many each time and across segments. Loop thread only.
#pragma once

#include <map>
#include <memory>

#include "backup/service/download_cache.h"
#include "sealed/cold_source.h"
#include "storage/plain_batch.h"

namespace walrus::backup {

class ColdReader : public sealed::ColdSource {
 public:
  ColdReader(const Context& context, storage::DecompressionBudget& budget, ReportFailedRead failed_read);

  void read(PartitionId partition, const metadata::SegmentInfo& segment, Offset from, std::size_t max_bytes,
            storage::BatchesDone done) override;
  bool must_wait(const metadata::SegmentInfo& segment, Offset from, io::Task ended) override;
  void find_time(const metadata::SegmentInfo& segment, std::int64_t timestamp_ms, storage::OffsetDone done) override;
  io::Flow<Result<SharedBytes>> read_producers(std::shared_ptr<const metadata::Upload> upload) override;

 private:
  using IndexDone = std::move_only_function<void(const Result<UploadIndex>&)>;
  struct Loaded {
    Extent index;
    Extent extent;
    Offset base;
    Offset end;
    SharedBytes bytes = {};
  };
  using BlockDone = std::move_only_function<void(const Result<Loaded>&)>;

  DownloadCache& cache_of(const Extent& block) { return blocks_.fits(block) ? blocks_ : oversized_block_; }
  void load_index(const metadata::SegmentInfo& segment, IndexDone done);
  void load_block(const metadata::SegmentInfo& segment, Offset from, BlockDone done);
  Result<storage::Batches> take(PartitionId partition, const Loaded& block, Offset from, std::size_t max_bytes);
  void read_ahead(PartitionId id, const Loaded& finished);
  Result<Offset> find_in(const Loaded& block, std::int64_t timestamp_ms);

  const Context& context_;
  storage::DecompressionBudget& budget_;
  const ReportFailedRead failed_read_;
  DownloadCache indexes_;
  DownloadCache blocks_;
  // One block at a time of those that are larger than all of `blocks_`. There it would wait for an empty cache, and
  // all other readers would wait behind it.
  DownloadCache oversized_block_{context_, 0};
  // How many blocks to read ahead, by the offset at which each reader continues.
  std::map<std::pair<PartitionId, Offset>, std::size_t> windows_;
};

}  // namespace walrus::backup
