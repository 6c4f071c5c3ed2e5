// The members of a classic group that have not been heard since before an outage. They get a whole new session, but a
// rebalance does not wait for one whose old session is over: its client has given up, and joins as a new member. Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "consumer_groups/group_members.h"

namespace walrus::consumer_groups {

class SilentMembers {
 public:
  /// Members that are still trying have this long to find the coordinator.
  static constexpr std::chrono::seconds kTimeToReturn{3};

  SilentMembers() = default;
  /// The group is opened at `now`, and no coordinator has heard its members for `silence`.
  SilentMembers(io::TimePoint now, io::Duration silence) : opened_at_(now), silence_(silence) {}

  std::optional<io::TimePoint> next_deadline(const GroupMembers& group) const {
    std::optional<io::TimePoint> next = group.next_deadline();
    each_awaited(group, [&](const std::string&, io::TimePoint until) { next = std::min(next.value_or(until), until); });
    return next;
  }

  void remove_overdue(GroupMembers& group, io::TimePoint now) const {
    std::vector<std::string> overdue;
    each_awaited(group, [&](const std::string& id, io::TimePoint until) {
      if (until <= now) overdue.push_back(id);
    });
    for (const std::string& id : overdue) group.leave({id}, now);
  }

 private:
  void each_awaited(const GroupMembers& group, const auto& visit) const {
    if (silence_ == io::Duration(0) || group.state() != GroupMembers::State::kPreparing) return;
    for (const auto& [id, member] : group.members()) {
      const bool is_silent = !member.join && member.expires == opened_at_ + member.session_timeout;
      if (is_silent) visit(id, std::max(member.expires - silence_, opened_at_ + kTimeToReturn));
    }
  }

  io::TimePoint opened_at_{};
  io::Duration silence_{};
};

}  // namespace walrus::consumer_groups
