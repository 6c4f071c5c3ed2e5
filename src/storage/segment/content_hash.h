// A hash of a segment's content: a chain over its batches. Equal hashes at equal offsets mean equal content. Each step
// adds the offset of a batch, its size, and its CRC, which covers its records. Not cryptographic. Pure; any thread.
#pragma once

#include <cstdint>

#include "storage/record_batch.h"

namespace walrus::storage {

/// The finalizer of MurmurHash3 (Austin Appleby, public domain): a bijection that spreads every bit.
constexpr std::uint64_t mix_bits(std::uint64_t value) {
  value = (value ^ (value >> 33)) * 0xff51afd7ed558ccdu;
  value = (value ^ (value >> 33)) * 0xc4ceb9fe1a85ec53u;
  return value ^ (value >> 33);
}

/// Returns the hash of the content with `batch`. `before` is the hash without it, and 0 at the base of a segment.
constexpr std::uint64_t extend_hash(std::uint64_t before, const BatchHeader& batch) {
  const std::uint64_t with_offset = mix_bits(before + batch.base_offset.value() + 1);
  return mix_bits(with_offset ^ (static_cast<std::uint64_t>(batch.crc) << 32 | batch.size));
}

}  // namespace walrus::storage
