// The batches that a link has not sent yet because its follower's window is full. Without them the link would read
// them back from the leader's disk, which is likely full, too. Loop thread only.
#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/limits.h"

namespace walrus::replication {

class UnsentBatches {
 public:
  /// For all links of a shard to one follower.
  static constexpr std::size_t kMaxBytes = 16 * limits::kMiB;
  /// For one link. take() moves those that stay.
  static constexpr std::size_t kMaxBatches = 4'096;

  /// `bytes_of_all` counts for those links, and outlives the object.
  explicit UnsentBatches(std::size_t& bytes_of_all) : bytes_of_all_(bytes_of_all) {}
  ~UnsentBatches() { clear(); }
  UnsentBatches(const UnsentBatches&) = delete;
  UnsentBatches& operator=(const UnsentBatches&) = delete;

  bool empty() const { return batches_.empty(); }
  /// Keeps the batch of the offsets from `first` to `end` if there is room, and if it follows the last one kept.
  void add(const SharedBytes& batch, Offset first, Offset end);
  /// The size of the first batches that fit into `max_bytes`, or of the first one.
  std::size_t front_bytes(std::size_t max_bytes) const;
  /// Removes the first batches. `bytes` is a result of front_bytes().
  std::vector<SharedBytes> take(std::size_t bytes);
  void clear();

 private:
  std::size_t& bytes_of_all_;
  std::vector<SharedBytes> batches_;
  Offset end_;
};

}  // namespace walrus::replication
