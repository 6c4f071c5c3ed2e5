#include "controller/failover_rules.h"

#include <algorithm>

namespace walrus::controller {
namespace {

constexpr auto kRetryStep = std::chrono::milliseconds(50);
constexpr auto kMaxRecoveryRetryDelay = std::chrono::milliseconds(1000);
constexpr auto kHandOverDelay = std::chrono::milliseconds(100);
constexpr std::uint64_t kAttemptsPerTurn = 2;  // each lasts SegmentRecovery::kTimeout at most
// Limits how often kHandOverDelay and kAttemptsPerTurn double while a segment is passed around without success.
constexpr unsigned kMaxDoublings = 2;

unsigned backoff_factor(unsigned hand_overs) { return 1u << std::min(hand_overs, kMaxDoublings); }

}  // namespace

bool should_hand_over(ErrorCode failure, std::uint64_t attempts, unsigned hand_overs) {
  if (failure == ErrorCode::kPoisoned) return true;  // this node's own replica is damaged, or its WAL hangs
  if (failure == ErrorCode::kFenced) return false;   // another recoverer is at work; the view will name it
  // Another node may reach replicas that this one does not, and have space on its disk.
  return attempts >= kAttemptsPerTurn * backoff_factor(hand_overs);
}

io::Duration hand_over_delay(unsigned hand_overs) { return kHandOverDelay * backoff_factor(hand_overs); }

io::Duration retry_delay(std::uint64_t attempts) {
  return std::min<io::Duration>(attempts * kRetryStep, kMaxRecoveryRetryDelay);
}

bool needs_cut(const metadata::SegmentInfo& segment, const metadata::SegmentInfo* earlier, SegmentId newest,
               bool cut_begun) {
  if (earlier != nullptr) return !earlier->sealed() || earlier->end > segment.end;
  // The segment was sealed while this node was away. Only the newest cut can have been interrupted by a crash; the
  // scrubber finds any older cut that was interrupted.
  const bool newest_sealed = segment.id.value() + 2 >= newest.value();
  return newest_sealed || !cut_begun;
}

}  // namespace walrus::controller
