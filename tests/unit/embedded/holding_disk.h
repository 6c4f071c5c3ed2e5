// A real disk that can hold back the writes to some files and fail them later. Until then the program sees writes that
// are in flight and never arrive. It can also refuse to open or remove a file, and have no space for the write-ahead
// log.
//
// Any thread.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "io/posix_disk.h"

namespace walrus::test {

/// Controls the disk. REQUIRES: it outlives the disk.
class HeldWrites {
 public:
  /// Holds back writes to files whose path contains this.
  void hold(std::string part_of_path) {
    const std::lock_guard lock(mutex_);
    part_of_path_ = std::move(part_of_path);
  }
  /// The next open of a file whose path contains this fails.
  void refuse_open(std::string part_of_path) {
    const std::lock_guard lock(mutex_);
    refused_ = std::move(part_of_path);
  }
  bool refuses(const std::string& path) { return hits(path, refused_); }
  /// The next removal of a file whose path contains this fails.
  void refuse_removal(std::string part_of_path) {
    const std::lock_guard lock(mutex_);
    refused_removal_ = std::move(part_of_path);
  }
  bool refuses_removal(const std::string& path) { return hits(path, refused_removal_); }
  /// Fails the writes that are held back. Later ones pass.
  void fail() {
    std::vector<Held> held;
    {
      const std::lock_guard lock(mutex_);
      part_of_path_.clear();
      held.swap(held_);
    }
    for (Held& write : held) {
      write.loop->post(
          [done = std::move(write.done)]() mutable { done(walrus::fail(ErrorCode::kIo, "as the test wants")); });
    }
  }
  std::size_t count() const {
    const std::lock_guard lock(mutex_);
    return held_.size();
  }
  /// The write-ahead log gets no more space than it has now.
  void fill_disk(bool full = true) {
    const std::lock_guard lock(mutex_);
    full_ = full;
  }
  /// Every write to the write-ahead log fails from now on, as on a file system that has become read-only.
  void break_disk() {
    const std::lock_guard lock(mutex_);
    broken_ = true;
  }
  /// How often the write-ahead log has been refused more space.
  std::size_t refused_space() const {
    const std::lock_guard lock(mutex_);
    return refused_space_;
  }
  /// True when the write is held back. Zeros never are: the log writes them in advance, and waits for them.
  bool take(const std::string& path, std::string_view bytes, io::Loop* loop, io::Done& done) {
    const std::lock_guard lock(mutex_);
    if (broken_ && loop != nullptr && path.contains("/wal/")) {
      loop->post([done = std::move(done)]() mutable { done(walrus::fail(ErrorCode::kIo, "as the test wants")); });
      return true;
    }
    const bool zeros = bytes.find_first_not_of('\0') == std::string_view::npos;
    if (zeros && full_ && loop != nullptr && path.contains("/wal/")) {
      ++refused_space_;
      loop->post([done = std::move(done)]() mutable { done(walrus::fail(ErrorCode::kDiskFull, "as the test wants")); });
      return true;
    }
    if (zeros || part_of_path_.empty() || loop == nullptr || !path.contains(part_of_path_)) return false;
    held_.push_back({loop, std::move(done)});
    return true;
  }

 private:
  struct Held {
    io::Loop* loop = nullptr;
    io::Done done;
  };
  /// True once, for the first path that matches.
  bool hits(const std::string& path, std::string& part_of_path) {
    const std::lock_guard lock(mutex_);
    if (part_of_path.empty() || !path.contains(part_of_path)) return false;
    part_of_path.clear();
    return true;
  }

  mutable std::mutex mutex_;
  std::string part_of_path_;
  std::string refused_;
  std::string refused_removal_;
  bool full_ = false;
  bool broken_ = false;
  std::size_t refused_space_ = 0;
  std::vector<Held> held_;
};

class HoldingFile final : public io::File {
 public:
  HoldingFile(HeldWrites& held, std::string path, io::Loop* loop, std::unique_ptr<io::File> file)
      : held_(held), path_(std::move(path)), loop_(loop), file_(std::move(file)) {}

  Result<std::size_t> read(std::uint64_t position, char* into, std::size_t size) override {
    return file_->read(position, into, size);
  }
  Status write(std::uint64_t position, std::string_view bytes) override { return file_->write(position, bytes); }
  Status sync() override { return file_->sync(); }
  Status truncate(std::uint64_t size) override { return file_->truncate(size); }
  Result<std::uint64_t> size() override { return file_->size(); }
  Status prewrite(std::uint64_t size) override { return file_->prewrite(size); }
  void async_write(std::uint64_t position, std::string_view bytes, io::Done done) override {
    if (!held_.take(path_, bytes, loop_, done)) file_->async_write(position, bytes, std::move(done));
  }
  void async_write_back(std::uint64_t position, std::uint64_t size, io::Done done) override {
    file_->async_write_back(position, size, std::move(done));
  }
  void async_read(std::uint64_t position, char* into, std::size_t size, io::ReadDone done) override {
    file_->async_read(position, into, size, std::move(done));
  }
  void async_sync(io::Done done) override { file_->async_sync(std::move(done)); }

 private:
  HeldWrites& held_;
  const std::string path_;
  io::Loop* const loop_;
  const std::unique_ptr<io::File> file_;
};

class HoldingDisk final : public io::Disk {
 public:
  explicit HoldingDisk(HeldWrites& held) : held_(held) {}

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenOptions options, io::Loop* loop) override {
    if (held_.refuses(path)) return walrus::fail(ErrorCode::kIo, path + ": as the test wants");
    WALRUS_ASSIGN(auto file, disk_.open(path, options, loop));
    return std::make_unique<HoldingFile>(held_, path, loop, std::move(file));
  }
  Status make_directories(const std::string& path) override { return disk_.make_directories(path); }
  Status rename(const std::string& from, const std::string& to) override { return disk_.rename(from, to); }
  Status remove(const std::string& path) override {
    if (held_.refuses_removal(path)) return walrus::fail(ErrorCode::kIo, path + ": as the test wants");
    return disk_.remove(path);
  }
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<bool> exists(const std::string& path) override { return disk_.exists(path); }
  Status sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  Result<io::DiskSpace> space(const std::string& path) override { return disk_.space(path); }
  Result<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override { return disk_.lock(path); }

 private:
  HeldWrites& held_;
  io::PosixDisk disk_;
};

}  // namespace walrus::test
