// A real disk that also adds every change to a Recording. Reads are not recorded.
//
// Threads: as PosixDisk. REQUIRES: the recording outlives it.
#pragma once

#include <memory>
#include <string>

#include "io/posix_disk.h"
#include "tests/unit/embedded/recording.h"

namespace walrus::test {

class RecordingDisk final : public io::Disk {
 public:
  /// Records changes below `root` only, with paths relative to it.
  RecordingDisk(Recording& recording, std::string root) : recording_(recording), root_(std::move(root)) {}

  /// Plants a bug in files that are opened later: a direct write is reported as done, but is durable only when the
  /// next one is done, or when its file is closed.
  void acknowledge_early() { acknowledges_early_ = true; }

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenOptions options, io::Loop* loop) override;
  Status make_directories(const std::string& path) override;
  Status rename(const std::string& from, const std::string& to) override;
  Status remove(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status sync_directory(const std::string& path) override;
  Result<io::DiskSpace> space(const std::string& path) override { return disk_.space(path); }
  Result<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override;

 private:
  bool is_below_root(const std::string& path) const { return path == root_ || path.starts_with(root_ + "/"); }
  std::string below_root(const std::string& path) const { return path.substr(root_.size()); }
  /// Executes `change`, and records it if it is below the root.
  template <class Change>
  auto recorded(const std::string& path, DiskEvent event, Change change);

  Recording& recording_;
  const std::string root_;
  io::PosixDisk disk_;
  bool acknowledges_early_ = false;
};

}  // namespace walrus::test
