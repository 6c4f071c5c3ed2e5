// When an append counts as durable, and so is acknowledged: a setting of a storage engine, topic or segment.
//
//   always         when it is synced: neither a crash nor a power cut loses it
//   interval:<ms>  when the WAL has it; it is synced within the interval: a power cut may lose the last appends
//   never          when the WAL has it; the kernel decides when to sync: a power cut may lose many appends
//
// "The WAL has it" depends on the engine's policy, which decides how the WAL is written. With one of the weaker two the
// kernel has the bytes, and a crash of the program loses nothing. With `always` the WAL bypasses the page cache: an
// append of a segment with a weaker policy counts as soon as it is queued, and is on the disk with the next write, some
// milliseconds later; until then a crash of the program loses it as well.
//
// A segment with a stricter policy than the engine's gets what it asks for; everything written with it then waits for
// the sync, too. Promises, truncations and removals are always synced. Whatever the policy: what a crash leaves of a
// segment is a prefix of what was appended, in order, without holes.
#pragma once

#include <chrono>
#include <string>
#include <string_view>

#include "base/result.h"

namespace walrus {

struct SyncPolicy {
  enum class Kind : unsigned char { kAlways, kInterval, kNever };
  Kind kind = Kind::kAlways;
  std::chrono::milliseconds interval{0};  ///< of kInterval; at least 1 ms

  bool always() const { return kind == Kind::kAlways; }
  friend bool operator==(const SyncPolicy&, const SyncPolicy&) = default;
};

/// Parses the policy names above. kInvalidArgument for anything else.
Result<SyncPolicy> parse_sync_policy(std::string_view text);
std::string to_string(SyncPolicy policy);

}  // namespace walrus
