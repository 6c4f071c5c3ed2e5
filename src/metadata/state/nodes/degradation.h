// Why a node that is up is degraded. Such a node leads no partitions and gets no new segments; it still responds to
// clients, and serves the records that it has.
//
// A node reports its degradation to the controller on the Raft leader, which records it in the node table.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/state/feature_level.h"

namespace walrus::metadata {

enum class Degradation : std::uint8_t {
  kNone = 0,
  kStopping = 1,  ///< it was asked to stop, and hands its partitions over first
  kDiskFull = 2,
  kDiskSlow = 3,     ///< followers had records long before its own disk had them
  kStarved = 4,      ///< its timers fire late: it gets too little processor time, or waits for its disk
  kCutOff = 5,       ///< it and another node do not hear each other, while the Raft leader hears both
  kDiskFailing = 6,  ///< writes or syncs give errors
  kUnstable = 7,     ///< it, or its links, have failed repeatedly
  kLinkSlow = 8,     ///< its link is full at a rate that those of other nodes far exceed
};

/// The last value that the nodes of a cluster at this level know.
constexpr Degradation last_degradation(std::uint32_t level) {
  if (level_has(level, Feature::kUnstableNodes)) return Degradation::kLinkSlow;
  return level_has(level, Feature::kDiskStates) ? Degradation::kDiskFailing : Degradation::kCutOff;
}

/// All that passes through the node is slow, and not only what it stores.
constexpr bool slows_its_traffic(Degradation degradation) {
  return degradation == Degradation::kStarved || degradation == Degradation::kLinkSlow;
}

constexpr bool is_slowness(Degradation degradation) {
  return degradation == Degradation::kDiskSlow || slows_its_traffic(degradation);
}

/// Human-readable; empty for kNone.
constexpr std::string_view reason_of(Degradation degradation) {
  switch (degradation) {
    case Degradation::kNone:
      break;
    case Degradation::kStopping:
      return "stopping";
    case Degradation::kDiskFull:
      return "disk full";
    case Degradation::kDiskSlow:
      return "disk too slow";
    case Degradation::kStarved:
      return "machine too slow";
    case Degradation::kCutOff:
      return "cut off from another node";
    case Degradation::kDiskFailing:
      return "disk failing";
    case Degradation::kUnstable:
      return "keeps failing";
    case Degradation::kLinkSlow:
      return "link too slow";
  }
  return {};
}

}  // namespace walrus::metadata
