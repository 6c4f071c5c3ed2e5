#include "cleaner/key_map.h"

#include <algorithm>
#include <bit>
#include <limits>

#include "base/bytes.h"

namespace walrus::cleaner {
namespace {

constexpr std::uint64_t kMaxSlots = std::numeric_limits<std::uint32_t>::max();
/// In a fuller table the search for a key that is not there gets long.
constexpr std::size_t kMaxLoadPercent = 80;

struct SipState {
  std::uint64_t v0, v1, v2, v3;

  void round() {
    v0 += v1;
    v2 += v3;
    v1 = std::rotl(v1, 13) ^ v0;
    v3 = std::rotl(v3, 16) ^ v2;
    v0 = std::rotl(v0, 32) + v3;
    v2 += v1;
    v1 = std::rotl(v1, 17) ^ v2;
    v3 = std::rotl(v3, 21) ^ v0;
    v2 = std::rotl(v2, 32);
  }
  void add(std::uint64_t word) {
    v3 ^= word;
    round();
    v0 ^= word;
  }
  std::uint64_t result() {
    for (int i = 0; i < 3; ++i) round();
    return v0 ^ v1 ^ v2 ^ v3;
  }
};

}  // namespace

Bits128 sip_hash(const Bits128& secret, std::string_view bytes) {
  SipState state{secret[0] ^ 0x736f6d6570736575, secret[1] ^ 0x646f72616e646f6d ^ 0xee, secret[0] ^ 0x6c7967656e657261,
                 secret[1] ^ 0x7465646279746573};
  std::uint64_t last = std::uint64_t{bytes.size()} << 56;
  for (; bytes.size() >= 8; bytes.remove_prefix(8)) state.add(load_little<std::uint64_t>(bytes.data()));
  for (std::size_t i = 0; i < bytes.size(); ++i) last |= std::uint64_t{static_cast<unsigned char>(bytes[i])} << (8 * i);
  state.add(last);
  state.v2 ^= 0xee;
  const std::uint64_t first = state.result();
  state.v1 ^= 0xdd;
  return {first, state.result()};
}

std::size_t KeyMap::bytes_for(std::uint64_t keys) {
  return (std::min(keys, kMaxSlots) * 100 / kMaxLoadPercent + 1) * sizeof(Slot);
}

Result<KeyMap> KeyMap::make(std::size_t bytes, const Bits128& secret) {
  KeyMap map;
  map.size_ = std::clamp<std::size_t>(bytes / sizeof(Slot), 2, kMaxSlots);
  map.secret_ = secret;
  // calloc()'s pages are zeroed when they are first used. Clearing all of them now would block the loop.
  map.slots_.reset(static_cast<Slot*>(std::calloc(map.size_, sizeof(Slot))));
  if (map.slots_ == nullptr) return fail(ErrorCode::kOverloaded, "no memory for the map of keys");
  return map;
}

KeyMap::Slot& KeyMap::slot_of(const Bits128& hash) const {
  for (std::size_t i = (hash[1] >> 32) * size_ >> 32;; i = i + 1 == size_ ? 0 : i + 1) {
    Slot& slot = slots_[i];
    if (slot.end == 0 || (slot.hash == hash[0] && slot.more_hash == static_cast<std::uint32_t>(hash[1]))) return slot;
  }
}

bool KeyMap::put(std::string_view key, Offset offset) {
  if (keys_ == 0) base_ = offset;
  if (offset - base_ >= std::numeric_limits<std::uint32_t>::max()) return false;
  const Bits128 hash = sip_hash(secret_, key);
  Slot& slot = slot_of(hash);
  if (slot.end == 0) {
    if ((keys_ + 1) * 100 > size_ * kMaxLoadPercent) return false;
    ++keys_;
  }
  slot = {hash[0], static_cast<std::uint32_t>(hash[1]), static_cast<std::uint32_t>(offset - base_ + 1)};
  return true;
}

bool KeyMap::has_newer(std::string_view key, Offset offset) const {
  const Slot& slot = slot_of(sip_hash(secret_, key));
  return slot.end != 0 && base_ + slot.end > offset + 1;
}

}  // namespace walrus::cleaner
