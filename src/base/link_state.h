// The state of the link from one node to another, as its probes show it (docs/operating/network-faults.md).
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace walrus {

enum class LinkState : std::uint8_t {
  kUp,
  kUnstable,  ///< it works, but has failed repeatedly
  kCannotConnect,
  kNoAnswer,  ///< although there is a connection
  kLosesLargePackets,
};
inline constexpr std::array<std::string_view, 5> kLinkStateNames = {"up", "unstable", "cannot_connect", "no_answer",
                                                                    "loses_large_packets"};

constexpr bool works(LinkState state) { return state <= LinkState::kUnstable; }

}  // namespace walrus
