// The batches that a link has not sent yet because its follower's window is full. Without them the link would read
// them back from the leader's disk, which is likely full, too. Loop thread only.
#pragma once

#include <cstddef>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace walrus::replication {

class UnsentBatches {
 public:
  /// Of all links of a shard to one follower.
  struct Budget {
    std::size_t max_bytes = 0;
    std::size_t bytes = 0;
  };
  /// For one link. take() moves those that stay.
  static constexpr std::size_t kMaxBatches = 4'096;

  /// `budget` outlives the object.
  explicit UnsentBatches(Budget& budget) : budget_(budget) {}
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
  Budget& budget_;
  std::vector<SharedBytes> batches_;
  Offset end_;
};

}  // namespace walrus::replication
