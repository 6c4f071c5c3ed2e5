// Groups that have a position in the WAL, but whose write found the disk full. Zeros were written there before, which
// reserves the space where files are written in place (ext4, xfs), but not on btrfs, ZFS and thin volumes. The groups
// are written again every kStorageRetryInterval: nobody was told that they are durable, and the same bytes at the same
// position are as good later. Loop thread only.
#pragma once

#include <functional>
#include <optional>

#include "base/error.h"
#include "io/loop.h"
#include "storage/wal/write_window.h"

namespace walrus::storage {

class StalledWrites {
 public:
  /// `write` starts the write of a group of the window once more.
  StalledWrites(io::Loop& loop, WriteWindow& window, std::move_only_function<void(const WalGroupPtr&)> write);

  /// The error of the last stalled write; nothing when no write is stalled.
  const std::optional<Error>& error() const { return error_; }
  void add(WalGroup& group, Error error);
  /// A group was written, or has failed.
  void on_done() {
    if (error_) clear_when_none();
  }
  void stop_retries() { timer_.cancel(); }

 private:
  void retry();
  void clear_when_none();

  io::Loop& loop_;
  WriteWindow& window_;
  std::move_only_function<void(const WalGroupPtr&)> write_;
  std::optional<Error> error_;
  io::Timer timer_;
};

}  // namespace walrus::storage
