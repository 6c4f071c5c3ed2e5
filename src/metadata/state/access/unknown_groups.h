// The mark of a list of groups that may lack some (docs/internals/adr/0051). The DENY of every group applies to a
// client whose list has the mark.
//
// The mark is a member of the sorted list, so it goes wherever the list goes: to other nodes, and into the metadata.
// No group can be mistaken for the mark, since each group has kGroupPrefix. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace walrus::metadata {

/// Sorts before kGroupPrefix.
inline constexpr std::string_view kUnknownGroups = "*";

inline bool has_unknown_groups(std::span<const std::string> groups) {
  return !groups.empty() && groups.front() == kUnknownGroups;
}

/// The list without the mark.
inline std::span<const std::string> known_groups(std::span<const std::string> groups) {
  return groups.subspan(has_unknown_groups(groups) ? 1 : 0);
}

}  // namespace walrus::metadata
