// A member of a share group has a session on each node that it fetches from, and only one session at a time may give it
// a record at its last attempt (docs/internals/adr/0040). This table says whose turn it is. A turn lapses unless it is
// taken again, so the table is not stored. Pure; one thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>

#include "base/limits.h"
#include "io/loop.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::cursors {

inline constexpr std::chrono::seconds kTurnTime{5};

class MemberTurns {
 public:
  /// False while another session of the member has the turn.
  bool take(metadata::LeaseHolder holder, io::TimePoint now) {
    std::erase_if(turns_, [now](const auto& entry) { return entry.second.until <= now; });
    const auto found = turns_.find(holder.member);
    if (found != turns_.end() && found->second.session != holder.session) return false;
    if (found != turns_.end() || turns_.size() < limits::kMaxLeases) {
      turns_[holder.member] = {holder.session, now + kTurnTime};
    }
    return true;
  }
  void end(metadata::LeaseHolder holder) {
    const auto found = turns_.find(holder.member);
    if (found != turns_.end() && found->second.session == holder.session) turns_.erase(found);
  }

 private:
  struct Turn {
    std::uint32_t session = 0;
    io::TimePoint until;
  };
  std::map<std::uint64_t, Turn> turns_;  // by member
};

}  // namespace walrus::cursors
