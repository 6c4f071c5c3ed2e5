#include "storage/segment/index_cache.h"

#include <algorithm>

namespace walrus::storage {

void IndexCache::note(Member& member, std::size_t bytes, bool is_droppable) {
  is_droppable = is_droppable && bytes > 0;
  if (bytes == member.counted_bytes_ && is_droppable == member.position_.has_value()) {
    if (member.position_) droppable_.splice(droppable_.end(), droppable_, *member.position_);
    return;
  }
  forget(member);
  member.counted_bytes_ = bytes;
  (is_droppable ? droppable_bytes_ : kept_bytes_) += bytes;
  if (is_droppable) member.position_ = droppable_.insert(droppable_.end(), &member);
  if (bytes == 0) return;
  for (auto next = droppable_.begin(); next != droppable_.end() && this->bytes() > max_bytes_;) {
    Member& oldest = **next++;
    if (&oldest != &member && oldest.try_drop_index()) forget(oldest);
  }
}

/// Each quarter of the limit holds the entries of four times as many records as the one before.
std::size_t IndexCache::spacing() const {
  const std::size_t quarters = kept_bytes_ / std::max<std::size_t>(max_bytes_ / 4, 1);
  return std::size_t{1} << 2 * std::min<std::size_t>(quarters, 3);
}

void IndexCache::forget(Member& member) {
  (member.position_ ? droppable_bytes_ : kept_bytes_) -= member.counted_bytes_;
  if (member.position_) droppable_.erase(*member.position_);
  member.position_.reset();
  member.counted_bytes_ = 0;
}

}  // namespace walrus::storage
