// The chunks of segment files that a shard has read ahead, or has read a moment ago (docs/internals/adr/0037).
// CachedRead fills and uses it.
//
// The oldest chunk is evicted first. A chunk that was read ahead is reserved for its reader for a moment: with more
// readers than fit, some get no read-ahead, instead of all evicting each other's chunks. Every chunk expires after a
// few seconds, so the cache of an idle shard is empty. Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "io/loop.h"
#include "storage/segment.h"

namespace walrus::storage {

class ReadCache {
 public:
  /// The id of a file's content, and the position of the chunk in it.
  using Key = std::pair<std::uint64_t, std::uint64_t>;
  struct Batch {
    Offset base;
    Offset end;
    SharedBytes bytes;
  };
  struct Chunk {
    Key key;
    std::size_t bytes = 0;
    io::TimePoint expires;
    io::TimePoint reserved_until;  ///< reset when a reader has reached its end
    bool loading = true;
    std::vector<Batch> batches = {};     ///< checked; empty if the read has failed or found damage
    std::vector<io::Task> waiters = {};  ///< while it is loading
  };
  using ChunkPtr = std::shared_ptr<Chunk>;

  ReadCache(io::Loop& loop, std::size_t capacity) : loop_(loop), capacity_(capacity) {}

  /// A file takes a new content id when it is cut, so that its old chunks are never found again.
  std::uint64_t new_content_id() { return ++last_content_id_; }
  ChunkPtr find(Key key) const;
  /// A chunk for the caller to load. Null when there is no space for it. REQUIRES: find() finds none.
  ChunkPtr add(Key key, std::size_t bytes, bool ahead);
  /// Runs `read_ahead` after a short delay: a response should be on its way before the loop reads for the next one.
  void defer(io::Task read_ahead);
  std::size_t bytes() const { return bytes_; }
  /// Drops all chunks. Waiters and deferred tasks never run.
  void clear();

 private:
  using Chunks = std::deque<ChunkPtr>;
  Chunks::iterator erase(Chunks::iterator chunk);
  void expire();

  io::Loop& loop_;
  const std::size_t capacity_;
  std::size_t bytes_ = 0;
  std::uint64_t last_content_id_ = 0;
  Chunks by_age_;  // the oldest first
  std::map<Key, ChunkPtr> by_key_;
  io::Timer expiry_;
  std::vector<io::Task> deferred_;
  io::Timer deferral_;
};

}  // namespace walrus::storage
