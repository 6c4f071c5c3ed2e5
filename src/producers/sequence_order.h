// The order of a producer's sequences, which wrap around.
#pragma once

#include <cstdint>

#include "base/producer.h"

namespace walrus::producers {

/// The half of all sequences that precedes `next` counts as before it.
constexpr bool is_before(std::uint32_t sequence, std::uint32_t next) {
  const std::uint32_t distance = (next - sequence) % kSequences;
  return distance != 0 && distance < kSequences / 2;
}

}  // namespace walrus::producers
