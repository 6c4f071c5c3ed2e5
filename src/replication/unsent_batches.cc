#include "replication/unsent_batches.h"

#include <iterator>
#include <utility>

namespace walrus::replication {

void UnsentBatches::add(const SharedBytes& batch, Offset first, Offset end) {
  const bool has_room = budget_.bytes + batch.size() <= budget_.max_bytes && batches_.size() < kMaxBatches;
  if (!has_room || (!empty() && first != end_)) return;
  batches_.push_back(batch);
  budget_.bytes += batch.size();
  end_ = end;
}

std::size_t UnsentBatches::front_bytes(std::size_t max_bytes) const {
  std::size_t bytes = 0;
  for (const SharedBytes& batch : batches_) {
    if (bytes > 0 && bytes + batch.size() > max_bytes) break;
    bytes += batch.size();
  }
  return bytes;
}

std::vector<SharedBytes> UnsentBatches::take(std::size_t bytes) {
  budget_.bytes -= bytes;
  auto end = batches_.begin();
  for (; bytes > 0; ++end) bytes -= end->size();
  if (end == batches_.end()) return std::exchange(batches_, {});
  std::vector<SharedBytes> taken(std::make_move_iterator(batches_.begin()), std::make_move_iterator(end));
  batches_.erase(batches_.begin(), end);
  return taken;
}

void UnsentBatches::clear() { budget_.bytes -= total_size(std::exchange(batches_, {})); }

}  // namespace walrus::replication
