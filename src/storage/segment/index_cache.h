// Limits the memory that the indexes of a shard's segments take, which would otherwise grow with the stored records.
//
// The index of a sealed segment is dropped when it was used longest ago, and is read from its file again. The index of
// an open segment has to stay, so it gets fewer entries while such indexes take much of the limit.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <list>
#include <optional>

namespace walrus::storage {

class IndexCache {
 public:
  /// The owner of an index. It calls note() with 0 bytes before it is destroyed.
  class Member {
   protected:
    ~Member() = default;

   private:
    friend class IndexCache;
    /// False if the index is in use, and stays.
    virtual bool try_drop_index() = 0;

    std::size_t counted_bytes_ = 0;
    std::optional<std::list<Member*>::iterator> position_;  // in droppable_
  };

  explicit IndexCache(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  /// The member's index was used, or has changed. May drop the indexes of other members.
  void note(Member& member, std::size_t bytes, bool is_droppable);
  /// The distance between new entries, as a multiple of the usual one.
  std::size_t spacing() const;
  std::size_t bytes() const { return kept_bytes_ + droppable_bytes_; }

 private:
  void forget(Member& member);

  const std::size_t max_bytes_;
  std::size_t kept_bytes_ = 0;
  std::size_t droppable_bytes_ = 0;
  std::list<Member*> droppable_;  // the least recently used first
};

}  // namespace walrus::storage
