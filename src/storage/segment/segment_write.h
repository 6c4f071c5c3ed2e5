// One write of batches to the end of a segment file.
//
// Small batches are joined, and written through the page cache. A large write bypasses it: O_DIRECT writes the whole
// blocks from an aligned buffer, which is reused. The page cache would cost a new page and a second copy for each 4
// KiB. The first and the last bytes, which
// fill only a part of a block, still go through the page cache, which has the rest of those blocks. No block is written
// in both ways at once.
//
// The write fails when any part of it fails. The parts that were written do no harm: the caller writes them again, or
// never reads them. Durable after a sync of the file. Loop thread only.
#pragma once

#include <memory>
#include <vector>

#include "base/bytes.h"
#include "io/disk_queue.h"
#include "io/file.h"
#include "storage/aligned_buffer.h"

namespace walrus::storage {

/// Buffers of finished writes, kept for later writes. Loop thread only.
class WriteBuffers {
 public:
  /// Of at least `bytes`; must be released.
  AlignedBuffer take(std::size_t bytes);
  void release(AlignedBuffer buffer);
  /// Of the buffers that are taken or kept.
  std::size_t memory_bytes() const;
  /// Frees the memory.
  void clear() { spare_.clear(); }

 private:
  std::vector<AlignedBuffer> spare_;
  std::size_t taken_bytes_ = 0;
};

class SegmentWrite {
 public:
  struct Files {
    io::DiskQueue& queue;  ///< for the direct write
    io::DiskClass disk_class;
    std::shared_ptr<io::File> cached;
    std::shared_ptr<io::File> direct;  ///< null: everything goes through the page cache
  };

  /// How many of `bytes` at `position` are in whole blocks.
  static std::uint64_t whole_blocks(std::uint64_t position, std::uint64_t bytes);

  /// `done` runs after the call has returned. Batches and files are kept until then.
  static void start(std::shared_ptr<WriteBuffers> buffers, Files files, std::uint64_t position,
                    std::vector<SharedBytes> batches, io::Done done);

  SegmentWrite(std::shared_ptr<WriteBuffers> buffers, Files files, std::vector<SharedBytes> batches, io::Done done);

 private:
  using Ptr = std::shared_ptr<SegmentWrite>;
  static void write_cached(const Ptr& self, std::uint64_t position);
  static void write_direct(const Ptr& self, std::uint64_t position);
  static void issue_cached(const Ptr& self, std::uint64_t position, std::string_view bytes);
  void part_done(Status status);

  const std::shared_ptr<WriteBuffers> spare_buffers_;
  const Files files_;
  std::vector<SharedBytes> batches_;
  io::Done done_;
  AlignedBuffer buffer_;
  std::size_t parts_ = 0;  // in flight
  Status status_;          // of the parts that are done
};

}  // namespace walrus::storage
