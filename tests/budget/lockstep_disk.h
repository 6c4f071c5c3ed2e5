// The machine's disk, for a node whose system calls are counted. How often a loop wakes up depends on how many of its
// disk's operations have completed in the meantime, and so on the speed of the machine. With await_operations() before
// each step of the loop the answer is always "all", and the count is the same on every run.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "io/asio_loop.h"
#include "io/posix_disk.h"

namespace walrus::budget {

class LockstepDisk final : public io::Disk {
 public:
  /// Operations complete on `loop`, whichever loop their caller names: io_uring needs the real one.
  explicit LockstepDisk(io::AsioLoop& loop) : loop_(loop) {}

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenOptions options, io::Loop* loop) override {
    return disk_.open(path, options, loop == nullptr ? nullptr : &loop_);
  }
  void async_sync_directory(const std::string& path, io::Loop& /*loop*/, io::Done done) override {
    disk_.async_sync_directory(path, loop_, std::move(done));
  }
  Status make_directories(const std::string& path) override { return disk_.make_directories(path); }
  Status rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Status remove(const std::string& path) override { return disk_.remove(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  Result<io::DiskSpace> space(const std::string& path) override { return disk_.space(path); }
  std::size_t max_open_files() const override { return disk_.max_open_files(); }
  Result<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  io::AsioLoop& loop_;
  io::PosixDisk disk_;
};

/// The io_uring instances that this process has open when the object is made.
class OpenRings {
 public:
  OpenRings();

  /// Returns when the kernel has completed all operations that were submitted; at once where /proc does not say so
  /// (before Linux 5.16). Throws if they take a minute.
  void await_operations() const;

 private:
  std::vector<std::string> info_files_;
};

}  // namespace walrus::budget
