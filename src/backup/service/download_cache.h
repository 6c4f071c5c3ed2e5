// Downloads extents of the bucket once for all who ask, and keeps them within a bound that also counts the downloads in
// flight. Only an extent that is larger than the bound exceeds it, alone.
//
// An extent that a reader has asked for stays until it is read to its end, or has lain unused for a while. So if there
// are too many readers, they queue and do not evict each other's downloads. A download outlives its request.
//
// Failure: kUnavailable, which is remembered for a second. Loop thread only.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <vector>

#include "backup/format/upload_index.h"
#include "backup/service/context.h"

namespace walrus::backup {

class DownloadCache {
 public:
  using Done = std::move_only_function<void(const Result<SharedBytes>&)>;

  DownloadCache(const Context& context, std::size_t max_bytes) : context_(context), max_bytes_(max_bytes) {}

  /// False if the extent is larger than the bound.
  bool fits(const Extent& extent) const;
  /// What get() would give at once.
  std::optional<Result<SharedBytes>> peek(const Extent& extent);
  void get(const Extent& extent, Done done);
  /// Downloads the extent if there is space to spare; false if there is none.
  bool prefetch(const Extent& extent);
  /// Tells the cache that the extent's reader no longer needs it.
  void release(const Extent& extent);

 private:
  struct Entry {
    Extent extent;
    std::optional<Result<SharedBytes>> result = {};
    std::vector<Done> waiters = {};
    io::TimePoint used = {};
    std::list<Entry>* list = nullptr;
    io::RunningFlow download = {};
  };
  using Position = std::list<Entry>::iterator;

  std::optional<Position> find(const Extent& extent);
  Position add(const Extent& extent);
  void move(Position entry, std::list<Entry>& to);
  void erase(Position entry);
  bool make_space(std::size_t bytes, std::size_t bound, bool for_reader);
  void start_queued();
  io::Flow<> download(Position entry);

  const Context& context_;
  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  std::size_t waiters_ = 0;
  std::map<std::pair<std::string, std::uint64_t>, Position> entries_;
  // Each entry is in one of these, the least recently used first.
  std::list<Entry> queued_;
  std::list<Entry> loading_;
  std::list<Entry> prefetched_;
  std::list<Entry> wanted_;
  std::list<Entry> released_;
  io::Timer retry_;
  io::TimePoint next_warning_ = {};
};

}  // namespace walrus::backup
