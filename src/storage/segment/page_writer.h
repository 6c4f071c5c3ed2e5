// Decides how the writes of one segment's file reach the disk: past the page cache, or through it and then soon written
// back. It charges them to the disk's scheduler, in the class of the segment's writer.
//
// Loop thread only. Each `done` keeps this object alive, and does not run once the shard's store is gone.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "io/disk_class.h"
#include "io/file.h"
#include "storage/segment/dirty_pages.h"

namespace walrus::storage {

struct SegmentContext;

class PageWriter {
 public:
  /// Both outlive the writer.
  PageWriter(SegmentContext& context, const std::string& path) : context_(context), path_(path) {}

  io::DiskClass disk_class() const { return class_; }
  /// As Segment::set_copied_by().
  void set_class(io::DiskClass disk_class) { class_ = disk_class; }
  bool is_copy() const { return class_ != io::DiskClass::kFlush; }
  /// As Segment::expect_readers().
  void expect_readers() { has_readers_ = true; }

  /// `file` is the handle that uses the page cache, and that is synced. `is_run`: a sync follows at once. `done` runs
  /// after the call has returned.
  void write(std::shared_ptr<io::File> file, std::uint64_t position, std::vector<SharedBytes> batches, bool is_run,
             io::Done done);
  void sync(io::File& file, io::Done done);
  /// Closes the second handle, once no write uses it. The next write may open it again.
  void close() { direct_.reset(); }

 private:
  /// `direct_` stays null if the shard has too many files open.
  Status open_direct();
  bool writes_direct(std::uint64_t position, std::uint64_t bytes, bool is_run) const;
  void write_back(std::uint64_t end, io::Done done);

  SegmentContext& context_;
  const std::string& path_;
  std::shared_ptr<io::File> direct_;  // the file again, opened to bypass the page cache
  DirtyPages dirty_pages_;
  io::DiskClass class_ = io::DiskClass::kFlush;
  bool has_readers_ = false;
};

}  // namespace walrus::storage
