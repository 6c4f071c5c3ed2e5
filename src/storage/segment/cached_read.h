// One read of a segment file through the shard's ReadCache. It loads the chunks that the cache lacks. For a sequential
// reader it also reads ahead, so that the next batches are read and checked while the reader works on these.
//
// What the cache cannot serve goes to a SegmentRead: the end of the file, small reads, and reads that find the cache
// full. A read also goes there if its chunk cannot be loaded, and the SegmentRead reports why. Loop thread only.
#pragma once

#include <memory>
#include <vector>

#include "storage/segment/read_cache.h"
#include "storage/segment/segment_file.h"

namespace walrus::storage {

class CachedRead : public std::enable_shared_from_this<CachedRead> {
 public:
  /// As Segment::read(), but `done` never gets batches before the call has returned.
  static void start(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
                    std::size_t max_bytes, BatchesDone done);

  CachedRead(std::shared_ptr<SegmentFile> segment, io::DiskClass disk_class, Offset from, Offset limit,
             std::size_t max_bytes, BatchesDone done);

 private:
  std::vector<ReadCache::ChunkPtr> request_chunks(bool ahead);
  ReadCache::ChunkPtr load(const ChunkRange& range, bool ahead, FileCache::FilePtr& file);
  void finish_when_loaded();
  Batches collect();

  const std::shared_ptr<SegmentFile> segment_;
  SegmentContext& context_;
  const io::DiskClass class_;
  const std::uint64_t content_id_;
  const Offset from_;
  const Offset limit_;
  const std::size_t max_bytes_;
  BatchesDone done_;
  std::vector<ReadCache::ChunkPtr> chunks_;  // consecutive; the first one has from_
};

}  // namespace walrus::storage
