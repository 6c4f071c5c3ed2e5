// A disk whose files charge their writes and syncs to one class of a scheduler (disk_scheduler.h), and never wait for
// it. For Raft. Any thread, as the disk below.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/disk_scheduler.h"
#include "io/file.h"

namespace walrus::io {

class ChargedDisk final : public Disk {
 public:
  /// `disk` outlives this disk, which outlives its files.
  ChargedDisk(Disk& disk, std::shared_ptr<DiskScheduler> scheduler, DiskClass disk_class)
      : disk_(disk), scheduler_(std::move(scheduler)), class_(disk_class) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenOptions options, Loop* loop) override;
  Status make_directories(const std::string& path) override { return disk_.make_directories(path); }
  Status rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Status remove(const std::string& path) override { return disk_.remove(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status sync_directory(const std::string& path) override;
  void async_sync_directory(const std::string& path, Loop& loop, Done done) override;
  std::unique_ptr<DiskWorker> make_worker(Loop& loop) override { return disk_.make_worker(loop); }
  Result<DiskSpace> space(const std::string& path) override { return disk_.space(path); }
  std::size_t max_open_files() const override { return disk_.max_open_files(); }
  Result<std::unique_ptr<DirectoryLock>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  Disk& disk_;
  const std::shared_ptr<DiskScheduler> scheduler_;
  const DiskClass class_;
};

}  // namespace walrus::io
