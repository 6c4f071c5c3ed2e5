#include "controller/self_check.h"

#include <algorithm>

namespace walrus::controller {
namespace {

using metadata::Trouble;

/// Longer than the share of its period that a throttled process gets.
constexpr auto kProbeDelay = std::chrono::milliseconds(10);
constexpr auto kLateProbe = std::chrono::milliseconds(40);
/// One long pause is no sign of slowness.
constexpr unsigned kLeastLateProbes = 4;
/// A loop that applies more commands between two looks is late because of its own work, as all others are.
constexpr std::uint64_t kBusyCommands = 50;

}  // namespace

Trouble SelfCheck::look(std::uint64_t version) {
  const io::TimePoint now = loop_.now();
  if (version - std::exchange(version_, version) > kBusyCommands) late_probes_ = 0;
  if (late_probes_ >= kLeastLateProbes && now - late_since_ >= limits::kSlowAfter) note_slow(Trouble::kStarved);
  if (disk_.lags && disk_.lags->exchange(false)) note_slow(Trouble::kDiskSlow);
  if (disk_.free_bytes && disk_.free_bytes() < limits::kLeastFreeBytes) full_until_ = now + limits::kTroublePause;
  probe();
  if (stopping_) return Trouble::kStopping;
  if (now < full_until_) return Trouble::kDiskFull;
  return now < slow_until_ ? slow_ : Trouble::kNone;
}

void SelfCheck::probe() {
  probe_ = loop_.after(kProbeDelay, [this, begun = loop_.now()] {
    if (loop_.now() - begun < kLateProbe) {
      late_probes_ = 0;
    } else if (late_probes_++ == 0) {
      late_since_ = begun;
    }
  });
}

void SelfCheck::note_slow(Trouble trouble) {
  const io::TimePoint now = loop_.now();
  if (now < slow_until_) {
    slow_until_ = std::max(slow_until_, now + limits::kTroublePause);
    return;
  }
  if (now - slow_until_ > limits::kLongestTroublePause) slow_pause_.reset();
  slow_ = trouble;
  slow_until_ = now + slow_pause_.next();
}

}  // namespace walrus::controller
