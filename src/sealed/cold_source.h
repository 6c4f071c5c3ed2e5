// Where a SealedReader gets the segments that no node holds; backup/service/cold_reader.h reads them from the bucket.
//
// REQUIRES: the segment is fully_uploaded(). Every failure is kUnavailable. Loop thread only.
#pragma once

#include <memory>

#include "io/flow.h"
#include "metadata/state/partitions/segments.h"
#include "storage/segment.h"

namespace walrus::sealed {

class ColdSource {
 public:
  virtual ~ColdSource() = default;

  /// As SealedReader::read_sealed().
  virtual void read(PartitionId partition, const metadata::SegmentInfo& segment, Offset from, std::size_t max_bytes,
                    storage::BatchesDone done) = 0;
  /// False if read() would complete at once. Otherwise it starts a download, and `ended` runs later.
  virtual bool must_wait(const metadata::SegmentInfo& segment, Offset from, io::Task ended) = 0;
  /// As SealedReader::find_time().
  virtual void find_time(const metadata::SegmentInfo& segment, std::int64_t timestamp_ms, storage::OffsetDone done) = 0;
  /// The producer snapshot of the upload. Unlike the other calls, it fails with kCorrupt if that is damaged or missing.
  virtual io::Flow<Result<SharedBytes>> read_producers(std::shared_ptr<const metadata::Upload> upload) = 0;
};

}  // namespace walrus::sealed
