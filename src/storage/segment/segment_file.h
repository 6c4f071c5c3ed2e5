// Reads and writes the files of one segment, `.log` (docs/internals/format/segment.md) and `.idx`
// (docs/internals/format/index.md). LocalSegment decides which batches may be written to them.
//
// Happy path: open() examines the files. append() writes batches at the end. sync() makes them durable, and writes the
// index entries of durable batches. complete() adds the footer of a sealed segment. read() reads batches, also during a
// write. cut() drops the end of the file.
//
// Failure: after a failed write or sync nothing is written to the file any more, because nobody knows what the kernel
// still has of it. That also applies after a sync that finds the file's name gone (kNotFound). Only a write that finds
// no space, or no file descriptor, can be retried. A read that meets damaged bytes fails with kCorrupt, file and
// position; the batches before and after them stay readable.
//
// Loop thread only. Completions do nothing once the shard's store is gone.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/disk_queue.h"
#include "io/file.h"
#include "storage/segment.h"
#include "storage/segment/file_cache.h"
#include "storage/segment/index_cache.h"
#include "storage/segment/page_writer.h"
#include "storage/segment/read_ends.h"
#include "storage/segment/segment_context.h"
#include "storage/segment/segment_index.h"
#include "storage/segment/segment_scan.h"

namespace walrus::storage {

/// The end of a batch, and what is known of the content before it.
struct SegmentEnd {
  OffsetPosition location;
  std::uint64_t hash = 0;
  std::int64_t latest_ms = INT64_MIN;
};

class SegmentFile final : public std::enable_shared_from_this<SegmentFile>, private IndexCache::Member {
 public:
  struct Found {
    OffsetPosition end;
    std::uint64_t hash = 0;  ///< of the content up to `end`
    std::optional<TimeRange> times;
    bool sealed = false;
    std::string damage;  ///< what is damaged, and where; the segment then accepts no appends
  };

  SegmentFile(std::shared_ptr<SegmentContext> context, SegmentKey key, Offset base);
  ~SegmentFile() { context_->indexes.note(*this, 0, false); }

  /// Blocking. Reads the index and checks the batches after its last entry. kCorrupt when the file is that of a
  /// segment with another base offset.
  Result<Found> open();

  /// The end of the last batch written, and of the last one known to be durable in the file.
  const OffsetPosition& written() const { return written_; }
  const OffsetPosition& synced() const { return synced_; }

  /// A write or sync has failed permanently.
  bool failed() const { return failure_.has_value(); }
  /// There was no sync() since the last cut(). Meanwhile synced() is at the beginning of the segment.
  bool cut_unsynced() const { return cut_unsynced_; }

  PageWriter& writer() { return writer_; }

  /// Writes batches at the end of the file. `is_run`: a sync() follows at once, and writers wait for it. REQUIRES: no
  /// other append() is in flight. A sync() may be.
  void append(std::vector<SharedBytes> batches, bool is_run, io::Done done);
  /// Makes everything durable that was written before the call. REQUIRES: no sync() or complete() is in flight.
  void sync(io::Done done);
  /// Makes the name of the file durable. On success `done` may run before the call returns. REQUIRES: something was
  /// written.
  void sync_name(io::Done done);
  bool is_name_synced() const { return name_synced_; }
  /// Blocking. Writes batches at the end of the file and returns its path, for Disk::sync_together(). They count as
  /// written only after on_synced_together(); without it append() writes them again. REQUIRES: all is synced, and only
  /// reads are in flight.
  Result<std::string> write_now(const std::vector<SharedBytes>& batches);
  void on_synced_together(const std::vector<SharedBytes>& batches);
  /// Adds the footer to the index. REQUIRES: everything written is synced, and no sync() or complete() is in flight.
  void complete(io::Done done);

  /// Blocking. Finds the batch that ends with offset `end`; kInvalidArgument when there is none. REQUIRES: `end` is not
  /// past what is written.
  Result<SegmentEnd> find_end(Offset end);
  /// Blocking. Drops the batches from `to` on, and the index file. Durable after the next sync() and the next sync of
  /// the directory. REQUIRES: only reads are in flight.
  Status cut(OffsetPosition to);

  /// As Segment::read(), for the batches in the file.
  void read(io::DiskClass disk_class, Offset from, Offset limit, std::size_t max_bytes, BatchesDone done);

  /// Where to start looking for the first record at or after this time.
  void find_time(std::int64_t timestamp_ms, std::move_only_function<void(Offset)> done);

  /// Deletes the files. Reads that are in flight still succeed.
  Status remove();

  /// Blocking. Moves the segment file, if there is one, to quarantine/ under a new name. remove() is to follow.
  Status move_to_quarantine();

  const SegmentIndex& index() const { return index_; }

 private:
  friend class DamagedFile;
  friend class IndexMending;
  friend class SegmentRead;

  Result<Found> examine(io::File& data_file, std::uint64_t size);
  std::string position_text(std::uint64_t position) const;

  Result<FileCache::FilePtr> open_for_writing();
  void complete_later(Status status, io::Done done);
  void finish_append(const std::vector<SharedBytes>& batches, Status status, io::Done done);
  Status check_name();
  Error missing_file() const;
  void save_index(io::Done done);
  void write_index(std::size_t to, const std::string& footer, io::Done done);
  void load_index(io::DiskClass disk_class, io::Task then);
  Status load_index_now();
  Status continue_index();
  void note_index() { context_->indexes.note(*this, index_.memory_bytes(), index_complete_); }
  bool try_drop_index() override;
  Status cut_files(OffsetPosition to);
  OffsetPosition locate(Offset offset) const;

  const std::shared_ptr<SegmentContext> context_;
  const SegmentKey key_;
  const Offset base_;
  const std::string data_path_;
  const std::string index_path_;

  std::uint64_t content_id_ = 0;  // changes when the file is cut, or its index is replaced
  OffsetPosition written_;
  OffsetPosition synced_;
  FileCache::FilePtr dirty_;  // the open file while it holds writes that are not synced
  PageWriter writer_{*context_, data_path_};
  bool ends_at_damage_ = false;  // the file goes on after written_
  bool appending_ = false;
  bool name_synced_ = false;
  bool cut_unsynced_ = false;
  std::optional<Error> failure_;  // of a write or sync: nothing is written any more

  SegmentIndex index_;
  bool index_loaded_ = true;     // false for a sealed segment until a read needs the index
  bool index_complete_ = false;  // the index file has all entries, and its footer
  std::size_t index_saved_ = 0;  // entries that the index file has; 0: the file is written anew
  ReadEnds read_ends_;
};

}  // namespace walrus::storage
