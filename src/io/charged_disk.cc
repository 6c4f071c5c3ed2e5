#include "io/charged_disk.h"

namespace walrus::io {
namespace {

constexpr DiskCost kCostOfSync{.bytes = 0, .operations = 1};

class ChargedFile final : public File {
 public:
  ChargedFile(std::unique_ptr<File> file, DiskScheduler& scheduler, DiskClass disk_class)
      : file_(std::move(file)), scheduler_(scheduler), class_(disk_class) {}

  Result<std::size_t> read(std::uint64_t position, char* into, std::size_t size) override {
    return file_->read(position, into, size);
  }
  Status write(std::uint64_t position, std::string_view bytes) override {
    charge_write(bytes.size());
    return file_->write(position, bytes);
  }
  Status sync() override {
    scheduler_.charge(class_, DiskOperation::kSync, kCostOfSync);
    return file_->sync();
  }
  Status truncate(std::uint64_t size) override { return file_->truncate(size); }
  Result<std::uint64_t> size() override { return file_->size(); }
  Status prewrite(std::uint64_t size) override {
    charge_write(size);
    return file_->prewrite(size);
  }
  void will_read(std::uint64_t position, std::uint64_t size) override { file_->will_read(position, size); }
  void drop_cached(std::uint64_t position, std::uint64_t size) override { file_->drop_cached(position, size); }

  void async_write(std::uint64_t position, std::string_view bytes, Done done) override {
    charge_write(bytes.size());
    file_->async_write(position, bytes, std::move(done));
  }
  void async_write_back(std::uint64_t position, std::uint64_t size, Done done) override {
    file_->async_write_back(position, size, std::move(done));
  }
  void async_read(std::uint64_t position, char* into, std::size_t size, ReadDone done) override {
    file_->async_read(position, into, size, std::move(done));
  }
  void async_sync(Done done) override {
    scheduler_.charge(class_, DiskOperation::kSync, kCostOfSync);
    file_->async_sync(std::move(done));
  }

 private:
  /// Small writes share the operation of their sync.
  void charge_write(std::uint64_t bytes) {
    scheduler_.charge(class_, DiskOperation::kWrite, {bytes, bytes / DiskCost::kMaxOperationBytes});
  }

  const std::unique_ptr<File> file_;
  DiskScheduler& scheduler_;
  const DiskClass class_;
};

}  // namespace

Result<std::unique_ptr<File>> ChargedDisk::open(const std::string& path, OpenOptions options, Loop* loop) {
  WALRUS_ASSIGN(auto file, disk_.open(path, options, loop));
  return std::make_unique<ChargedFile>(std::move(file), *scheduler_, class_);
}

Status ChargedDisk::sync_directory(const std::string& path) {
  scheduler_->charge(class_, DiskOperation::kSync, kCostOfSync);
  return disk_.sync_directory(path);
}

void ChargedDisk::async_sync_directory(const std::string& path, Loop& loop, Done done) {
  scheduler_->charge(class_, DiskOperation::kSync, kCostOfSync);
  disk_.async_sync_directory(path, loop, std::move(done));
}

}  // namespace walrus::io
