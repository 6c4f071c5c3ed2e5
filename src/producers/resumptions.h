// Where the Kafka producers that a partition has forgotten would go on. A batch with exactly that epoch and sequence
// has no unwritten one before it, so it need not be refused first (refused_starts.h).
//
// Holds a hash of 8 bytes for each of the last kMaxResumptions producers. The hashes are stored, and sent to other
// nodes. Pure. One thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "base/producer.h"

namespace walrus::producers {

inline constexpr std::size_t kMaxResumptions = 16'384;

class Resumptions {
 public:
  Resumptions() = default;
  /// Keeps the last kMaxResumptions of them.
  explicit Resumptions(std::span<const std::uint64_t> hashes)
      : hashes_(hashes.end() - static_cast<std::ptrdiff_t>(std::min(hashes.size(), kMaxResumptions)), hashes.end()) {}

  void add(const ProducerStamp& next) {
    if (hashes_.size() == kMaxResumptions) drop_older_half();
    hashes_.push_back(hash_of(next));
  }
  bool contains(const ProducerStamp& stamp) const { return std::ranges::count(hashes_, hash_of(stamp)) > 0; }
  void remove(const ProducerStamp& stamp) { std::erase(hashes_, hash_of(stamp)); }
  void drop_older_half() { *this = Resumptions(hashes().last(hashes_.size() / 2)); }

  /// The oldest first.
  std::span<const std::uint64_t> hashes() const { return hashes_; }

 private:
  static std::uint64_t hash_of(const ProducerStamp& stamp) {
    constexpr std::uint64_t kGoldenRatio = 0x9e3779b97f4a7c15;
    return stamp.id.value() * kGoldenRatio + (std::uint64_t{stamp.epoch} << 32 | stamp.sequence);
  }

  std::vector<std::uint64_t> hashes_;
};

}  // namespace walrus::producers
