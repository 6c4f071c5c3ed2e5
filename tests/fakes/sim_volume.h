// A cloud volume with a page cache above it, in virtual time: for what a load costs the device, and how long it waits.
//
// The device serves requests in order, within a limit of bytes and one of operations, and counts them. The file
// system's own writes are one operation for each sync. The page cache never evicts, and never writes by itself. Another
// disk keeps the names and the content; blocking calls go straight to it. One thread; outlives its files.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "io/disk_class.h"
#include "io/file.h"
#include "io/sim/sim_loop.h"

namespace walrus::testing_fakes {

/// The defaults are those of Amazon's gp3.
struct VolumeLimits {
  std::int64_t bytes_per_second = 125'000'000;
  std::int64_t operations_per_second = 3'000;
  io::Duration latency = std::chrono::milliseconds(1);
  io::Duration burst = std::chrono::milliseconds(20);  ///< unused time that can be made up for
};

class SimVolume final : public io::Disk {
 public:
  struct Counts {
    std::uint64_t read_bytes = 0;
    std::uint64_t written_bytes = 0;
    std::uint64_t operations = 0;
  };

  SimVolume(io::SimWorld& world, io::Disk& content, VolumeLimits limits = {})
      : world_(world), content_(content), limits_(limits) {}

  void set_limits(VolumeLimits limits) { limits_ = limits; }
  /// Saves memory: asynchronous writes store nothing, and asynchronous reads succeed without filling the buffer.
  void discard_content() { keeps_content_ = false; }
  /// Empties the page cache. REQUIRES: no page is dirty.
  void drop_cache() {
    for (auto& [path, pages] : cache_) pages.clear();
  }
  const Counts& counts() const { return counts_; }

  Result<std::unique_ptr<io::File>> open(const std::string& path, io::OpenOptions options, io::Loop* loop) override {
    WALRUS_ASSIGN(auto file, content_.open(path, options, nullptr));
    return std::make_unique<File>(*this, std::move(file), cache_[path], options.aligned(), loop);
  }
  Status make_directories(const std::string& path) override { return content_.make_directories(path); }
  Status rename(const std::string& from, const std::string& to) override { return content_.rename(from, to); }
  Status remove(const std::string& path) override { return content_.remove(path); }
  Result<std::vector<std::string>> list(const std::string& path) override { return content_.list(path); }
  Result<bool> exists(const std::string& path) override { return content_.exists(path); }
  Status sync_directory(const std::string& path) override {
    ++counts_.operations;
    return content_.sync_directory(path);
  }
  Result<io::DiskSpace> space(const std::string& path) override { return content_.space(path); }
  Result<std::unique_ptr<io::DirectoryLock>> lock(const std::string& path) override { return content_.lock(path); }

 private:
  static constexpr std::uint64_t kPageBytes = limits::kDirectAlignment;
  enum class Page : std::uint8_t { kAbsent, kClean, kDirty };
  using Pages = std::vector<Page>;

  class File final : public io::File {
   public:
    File(SimVolume& volume, std::unique_ptr<io::File> content, Pages& pages, bool direct, io::Loop* loop)
        : volume_(volume), content_(std::move(content)), pages_(pages), direct_(direct), loop_(loop) {}

    Result<std::size_t> read(std::uint64_t position, char* into, std::size_t size) override {
      return content_->read(position, into, size);
    }
    Status write(std::uint64_t position, std::string_view bytes) override { return content_->write(position, bytes); }
    Status sync() override {
      volume_.transfer(kPageBytes, volume_.counts_.written_bytes);
      return content_->sync();
    }
    Status truncate(std::uint64_t size) override { return content_->truncate(size); }
    Result<std::uint64_t> size() override { return content_->size(); }
    Status prewrite(std::uint64_t size) override { return content_->prewrite(size); }

    std::optional<std::size_t> read_cached(std::uint64_t position, char* into, std::size_t size) override {
      const auto [first, end] = pages_of(position, size);
      if (direct_ || std::find(first, end, Page::kAbsent) != end) return std::nullopt;
      return read_content(position, into, size).value();
    }
    void will_read(std::uint64_t position, std::uint64_t size) override { fetch(position, size); }

    void async_write(std::uint64_t position, std::string_view bytes, io::Done done) override {
      const Status status = volume_.keeps_content_ ? content_->write(position, bytes) : Status();
      const auto [first, end] = pages_of(position, bytes.size());
      std::fill(first, end, direct_ ? Page::kAbsent : Page::kDirty);
      finish(direct_ ? volume_.transfer(bytes.size(), volume_.counts_.written_bytes) : volume_.world_.now(),
             [status, done = std::move(done)]() mutable { done(status); });
    }
    /// Only the sync that follows costs the volume something.
    bool async_allocate(std::uint64_t position, std::uint64_t size, io::Done done) override {
      const bool grows = volume_.keeps_content_ && position + size > content_->size().value();
      const Status status = grows ? content_->truncate(position + size) : Status();
      finish(volume_.world_.now(), [status, done = std::move(done)]() mutable { done(status); });
      return true;
    }
    void async_write_back(std::uint64_t position, std::uint64_t size, io::Done done) override {
      finish(make_clean(position, size, Page::kDirty, volume_.counts_.written_bytes),
             [done = std::move(done)]() mutable { done({}); });
    }
    void async_read(std::uint64_t position, char* into, std::size_t size, io::ReadDone done) override {
      finish(direct_ ? volume_.transfer(size, volume_.counts_.read_bytes) : fetch(position, size),
             [read = read_content(position, into, size), done = std::move(done)]() mutable { done(read); });
    }
    void async_sync(io::Done done) override {
      const io::TimePoint data = make_clean(0, pages_.size() * kPageBytes, Page::kDirty, volume_.counts_.written_bytes);
      const io::TimePoint journal = volume_.transfer(kPageBytes, volume_.counts_.written_bytes);
      finish(std::max(data + volume_.limits_.latency, journal), [done = std::move(done)]() mutable { done({}); });
    }

   private:
    std::pair<Pages::iterator, Pages::iterator> pages_of(std::uint64_t position, std::uint64_t size) {
      const std::uint64_t end = (position + size + kPageBytes - 1) / kPageBytes;
      if (pages_.size() < end) pages_.resize(end);
      return {pages_.begin() + static_cast<std::ptrdiff_t>(position / kPageBytes),
              pages_.begin() + static_cast<std::ptrdiff_t>(end)};
    }
    /// Transfers each run of pages in this state. Returns when the last is done.
    io::TimePoint make_clean(std::uint64_t position, std::uint64_t size, Page state, std::uint64_t& count) {
      io::TimePoint done = volume_.world_.now();
      auto [page, end] = pages_of(position, size);
      while ((page = std::find(page, end, state)) != end) {
        const auto after = std::find_if(page, end, [state](Page other) { return other != state; });
        done = volume_.transfer(static_cast<std::uint64_t>(after - page) * kPageBytes, count);
        std::fill(page, after, Page::kClean);
      }
      return done;
    }
    io::TimePoint fetch(std::uint64_t position, std::uint64_t size) {
      return make_clean(position, size, Page::kAbsent, volume_.counts_.read_bytes);
    }
    Result<std::size_t> read_content(std::uint64_t position, char* into, std::size_t size) {
      return volume_.keeps_content_ ? content_->read(position, into, size) : size;
    }
    void finish(io::TimePoint at, io::Task task) { volume_.complete(at, *loop_, std::move(task)); }

    SimVolume& volume_;
    const std::unique_ptr<io::File> content_;
    Pages& pages_;
    const bool direct_;
    io::Loop* const loop_;
  };

  /// Returns when the device has done it.
  io::TimePoint transfer(std::uint64_t bytes, std::uint64_t& count) {
    const io::DiskCost cost = io::DiskCost::of_transfer(bytes);
    count += cost.bytes;
    counts_.operations += cost.operations;
    const io::TimePoint now = world_.now();
    const auto pay = [&](io::TimePoint& paid_at, std::uint64_t amount, std::int64_t per_second) {
      paid_at = std::max(paid_at, now - limits_.burst) +
                io::Duration(std::chrono::seconds(static_cast<std::int64_t>(amount))) / per_second;
    };
    pay(bytes_paid_at_, cost.bytes, limits_.bytes_per_second);
    pay(operations_paid_at_, cost.operations, limits_.operations_per_second);
    return std::max({now, bytes_paid_at_, operations_paid_at_}) + limits_.latency;
  }
  void complete(io::TimePoint at, io::Loop& loop, io::Task task) {
    const std::uint64_t number = ++requests_;
    in_flight_[number] =
        world_.environment().after(at - world_.now(), [this, number, &loop, task = std::move(task)]() mutable {
          loop.post(std::move(task));
          in_flight_.erase(number);
        });
  }

  io::SimWorld& world_;
  io::Disk& content_;
  VolumeLimits limits_;
  bool keeps_content_ = true;
  Counts counts_;
  io::TimePoint bytes_paid_at_{};
  io::TimePoint operations_paid_at_{};
  std::map<std::string, Pages> cache_;
  std::map<std::uint64_t, io::Timer> in_flight_;
  std::uint64_t requests_ = 0;
};

}  // namespace walrus::testing_fakes
