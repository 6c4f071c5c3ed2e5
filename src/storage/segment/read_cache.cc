#include "storage/segment/read_cache.h"

#include <chrono>
#include <iterator>

#include "base/limits.h"

namespace walrus::storage {

ReadCache::ChunkPtr ReadCache::find(Key key) const {
  const auto found = by_key_.find(key);
  return found == by_key_.end() ? nullptr : found->second;
}

ReadCache::ChunkPtr ReadCache::add(Key key, std::size_t bytes, bool ahead) {
  if (bytes > capacity_ / 4) return nullptr;
  const io::TimePoint now = loop_.turn_time();
  const auto stays = [now](const ChunkPtr& chunk) { return chunk->loading || now < chunk->reserved_until; };
  std::size_t staying = bytes;
  for (const ChunkPtr& chunk : by_age_) staying += stays(chunk) ? chunk->bytes : 0;
  if (staying > (ahead ? capacity_ / 4 * 3 : capacity_)) return nullptr;
  for (auto old = by_age_.begin(); bytes_ + bytes > capacity_;) old = stays(*old) ? std::next(old) : erase(old);
  auto chunk = std::make_shared<Chunk>(key, bytes, now + limits::kReadCacheLife,
                                       ahead ? now + limits::kReadAheadReservation : now);
  by_age_.push_back(chunk);
  by_key_.emplace(key, chunk);
  bytes_ += bytes;
  if (!expiry_.armed()) expire();
  return chunk;
}

ReadCache::Chunks::iterator ReadCache::erase(Chunks::iterator chunk) {
  bytes_ -= (*chunk)->bytes;
  by_key_.erase((*chunk)->key);
  return by_age_.erase(chunk);
}

/// A chunk stays while it is loading, so that the capacity also bounds the reads that wait for a disk that hangs.
void ReadCache::expire() {
  for (auto chunk = by_age_.begin(); chunk != by_age_.end() && (*chunk)->expires <= loop_.turn_time();) {
    chunk = (*chunk)->loading ? std::next(chunk) : erase(chunk);
  }
  if (!by_age_.empty()) expiry_ = loop_.after(std::chrono::seconds(1), [this] { expire(); });
}

void ReadCache::defer(io::Task read_ahead) {
  deferred_.push_back(std::move(read_ahead));
  if (deferral_.armed()) return;
  deferral_ = loop_.after(std::chrono::milliseconds(1), [this] {
    for (io::Task& task : std::exchange(deferred_, {})) task();
  });
}

void ReadCache::clear() {
  deferral_.cancel();
  deferred_.clear();
  expiry_.cancel();
  for (auto chunk = by_age_.begin(); chunk != by_age_.end(); chunk = erase(chunk)) (*chunk)->waiters.clear();
}

}  // namespace walrus::storage
