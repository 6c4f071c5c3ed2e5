// The hash of the name of a partition or group (FNV-1a 64 with a final mix). It chooses coordinators and is stored, so
// it must be the same on every node and in every version.
#pragma once

#include <cstdint>
#include <string_view>

namespace walrus {

constexpr std::uint64_t name_hash(std::string_view name) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char byte : name) {
    hash ^= static_cast<unsigned char>(byte);
    hash *= 0x100000001b3;
  }
  // FNV alone leaves the high bits of short names poorly mixed; this is the finalizer of MurmurHash3.
  hash ^= hash >> 33;
  hash *= 0xff51afd7ed558ccd;
  hash ^= hash >> 33;
  hash *= 0xc4ceb9fe1a85ec53;
  hash ^= hash >> 33;
  return hash;
}

}  // namespace walrus
