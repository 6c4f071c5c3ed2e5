// What the header of a batch says about its place in a segment file, for bytes that may be damaged. Pure.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/bytes.h"

namespace walrus::storage {

/// Unchecked, so the numbers may be impossible.
struct ClaimedExtent {
  /// `header` has kBatchHeaderBytes.
  explicit ClaimedExtent(const char* header)
      : base(load_big<std::uint64_t>(header)),
        offsets(std::uint64_t{1} + load_big<std::uint32_t>(header + kLastOffsetDeltaAt)),
        bytes(kLengthEndsAt + load_big<std::uint32_t>(header + kLengthAt)) {}

  std::uint64_t base;
  std::uint64_t offsets;
  std::uint64_t bytes;

  static constexpr std::size_t kLengthAt = 8;
  static constexpr std::uint64_t kLengthEndsAt = 12;
  static constexpr std::size_t kLastOffsetDeltaAt = 23;
};

}  // namespace walrus::storage
