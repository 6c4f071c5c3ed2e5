// Which WAL files are needed: those with data that a segment does not have synced in its own file yet, or with a cut
// that is not synced. The others are released, oldest first. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "io/loop.h"
#include "storage/segment/local_segment.h"

namespace walrus::storage {

class NeededLogFiles {
 public:
  using SegmentPtr = std::shared_ptr<LocalSegment>;

  /// Syncs the segments that segments_in() names.
  using SyncBelow = std::function<void(std::uint64_t below)>;

  NeededLogFiles(std::shared_ptr<SegmentContext> context, WalWriter& wal, SyncBelow sync_below)
      : context_(std::move(context)), wal_(wal), sync_below_(std::move(sync_below)) {}

  /// The WAL adds nothing more to this file.
  void on_file_complete(std::uint64_t file);

  /// Recovery needs `file` of the WAL until the segment is synced up to its present write limit.
  void mark(const SegmentPtr& segment, std::uint64_t file);
  /// The segment's data up to this position is synced in its own file, or not needed any more.
  void drop(LocalSegment& segment, std::uint64_t up_to);

  /// The segments to sync so that the files below `below` are not needed any more.
  std::vector<SegmentPtr> segments_in(std::uint64_t below);
  /// How many complete WAL files to keep while segments gather more data. The number grows with the segments that share
  /// the WAL, so that each sync is worth its cost.
  std::uint64_t worth_keeping() const;

  /// Releases the WAL files that are not needed, after the names of new segment files are durable.
  void release() { release(SIZE_MAX); }
  /// For a clean stop, which releases the files by itself: release() does nothing from now on.
  void stop() {
    stopped_ = true;
    slow_wal_.cancel();
  }
  /// Makes durable the other state that only the WAL files below `number` have: the names of segment files, their
  /// lengths, and promises.
  Status before_release(std::uint64_t number);

  /// The oldest file that a segment needs, or may still need.
  std::uint64_t first() const;
  /// No segment needs anything in the WAL.
  bool none() const;

 private:
  struct File {
    std::size_t segments = 0;         ///< how many segments have unsynced data in this file
    std::vector<SegmentPtr> to_sync;  ///< segments with data in it that segments_in() has yet to hand out
  };

  /// Of the file that has the most.
  std::size_t most_segments() const;
  void release(std::size_t unsynced_before);
  void sync_directories_first();
  void keep_files(const Error& error);

  const std::shared_ptr<SegmentContext> context_;
  WalWriter& wal_;
  const SyncBelow sync_below_;
  io::Timer slow_wal_;
  std::map<std::uint64_t, File> files_;  // by number
  std::uint64_t released_below_ = 0;
  bool syncs_directories_ = false;
  bool stopped_ = false;
};

}  // namespace walrus::storage
