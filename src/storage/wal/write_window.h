// The groups that are being written to the WAL. Writes end in any order; groups are taken out in the order in which
// they were added. A finished group is reused, with its memory. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "base/assert.h"
#include "base/limits.h"
#include "io/loop.h"
#include "storage/options.h"
#include "storage/wal/wal_group.h"

namespace walrus::storage {

class WriteWindow {
 public:
  explicit WriteWindow(const EngineOptions& options) : options_(options) {}
  ~WriteWindow();
  WriteWindow(const WriteWindow&) = delete;
  WriteWindow& operator=(const WriteWindow&) = delete;

  bool empty() const { return groups_.empty(); }
  /// In the order of the WAL.
  const std::deque<WalGroupPtr>& groups() const { return groups_; }
  /// Groups whose write is not done.
  std::size_t writes() const { return writes_; }

  std::uint64_t bytes() const {
    std::uint64_t sum = 0;
    for (const WalGroupPtr& group : groups_) sum += group->header.size();
    return sum;
  }

  /// A write of this many pending bytes may start now.
  bool may_start(std::uint64_t pending_bytes) const;
  /// Whether another write could start after the pending bytes, counting only the full-size writes that they make.
  bool has_capacity_beyond(std::uint64_t pending_bytes) const {
    return writes_ + pending_bytes / options_.wal_max_write_bytes < options_.wal_writes_in_flight &&
           groups_.size() < limits::kWalMaxGroups;
  }

  /// The memory for the copies that go to the disk, used or not.
  std::size_t buffer_bytes() const;

  /// A group to fill, and then to add().
  WalGroupPtr unused_group();
  void add(const WalGroupPtr& group);
  void on_done(WalGroup& group, io::TimePoint now);

  /// Takes out the first group, which is done. It counts for oldest_file() until it is given to reuse().
  WalGroupPtr take_front() {
    WalGroupPtr group = std::move(groups_.front());
    groups_.pop_front();
    WALRUS_ASSERT(group->header.group > last_taken_.group);
    last_taken_ = {group->header.group, group->header.first_live_file};
    file_taken_ = group->header.file;
    return group;
  }
  void reuse(const WalGroupPtr& group);
  /// Takes out all groups. Those that are still being written keep their memory, but nobody waits for them.
  std::deque<WalGroupPtr> abandon_all();

  /// A group, and the first file that was needed when it was written.
  struct Point {
    std::uint64_t group = 0;
    std::uint64_t first_live_file = 0;
  };
  void begin_after(std::uint64_t group) { last_taken_.group = group; }
  const Point& last_taken() const { return last_taken_; }
  /// The last group that has been written, as have all before it.
  Point written_through() const;
  /// The file of the oldest group that is not finished; nothing when all are.
  std::optional<std::uint64_t> oldest_file() const {
    if (file_taken_) return file_taken_;
    if (groups_.empty()) return std::nullopt;
    return groups_.front()->header.file;
  }

 private:
  void end_write(const WalGroup& group);

  const EngineOptions& options_;
  std::deque<WalGroupPtr> groups_;
  std::size_t writes_ = 0;           // groups in groups_ that are not done
  std::vector<WalGroupPtr> unused_;  // finished groups, kept for their memory
  Point last_taken_;
  std::optional<std::uint64_t> file_taken_;  // from take_front() to reuse()
};

}  // namespace walrus::storage
