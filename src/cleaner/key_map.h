// The newest offset of each key in a range of a partition, in a fixed amount of memory.
//
// A key is known by 96 bits of its SipHash, under a secret that is new for each map. So nobody can choose keys that
// collide, and by chance a full map of the default size mistakes fewer than one in 10^22 keys for another. Pure; one
// thread.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace walrus::cleaner {

using Bits128 = std::array<std::uint64_t, 2>;

/// SipHash-1-3 with a result of 128 bits.
Bits128 sip_hash(const Bits128& secret, std::string_view bytes);

class KeyMap {
 public:
  /// The size of a map that has space for `keys` keys.
  static std::size_t bytes_for(std::uint64_t keys);
  /// kOverloaded if the memory cannot be allocated.
  static Result<KeyMap> make(std::size_t bytes, const Bits128& secret);

  /// False, and nothing has changed, when the map is full or the offset is 2^32 - 1 or more past the first one. The
  /// first call succeeds. REQUIRES: offsets grow from call to call.
  bool put(std::string_view key, Offset offset);
  bool has_newer(std::string_view key, Offset offset) const;
  std::size_t keys() const { return keys_; }

 private:
  struct Slot {
    std::uint64_t hash;
    std::uint32_t more_hash;
    std::uint32_t end;  // the offset after the record, counted from base_; 0: the slot is free
  };
  struct Free {
    void operator()(Slot* slots) const { std::free(slots); }
  };
  KeyMap() = default;
  /// The key's slot, or the free one where it belongs.
  Slot& slot_of(const Bits128& hash) const;

  std::unique_ptr<Slot[], Free> slots_;
  std::size_t size_ = 0;
  std::size_t keys_ = 0;
  Offset base_;
  Bits128 secret_ = {};
};

}  // namespace walrus::cleaner
