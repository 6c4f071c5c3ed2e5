#include "controller/links/link.h"

namespace walrus::controller {
namespace {

constexpr auto kLargeBrokenAfter = 3 * kLargeProbeInterval + kProbeInterval;
constexpr auto kPeerProbeLasts = 2 * kLargeProbeInterval + kProbeInterval;
/// Any break loses the large probes of one connection. A second connection shows that small packets still pass.
constexpr unsigned kFewestLargeLosses = 2;
/// A connection that a large probe has blocked is made anew within this time.
constexpr auto kLargeLossLasts = 3 * limits::kPeerSilenceLimit;

}  // namespace

void Link::on_small_answer(const Answer& answer, io::TimePoint sent_at, io::TimePoint now) {
  if (answer_.process != 0 && answer.process != answer_.process) {
    if (!std::exchange(expects_stop_, false)) process_.recover(answered_at_, now);
    has_restarted_ = is_broken_;
  }
  answer_ = answer;
  answered_at_ = now;
  if (!is_broken_) diagnosis_ = {};
  round_trip_ = now - sent_at;
}

void Link::on_large_answer(io::TimePoint now) {
  answered_at_ = large_answered_at_ = now;
  large_lost_ = 0;
  if (works()) return;
  // An older version does not tell whether it has restarted.
  if (has_worked_ && !has_restarted_ && !std::exchange(expects_stop_, false)) link_.recover(since_, now);
  has_worked_ = true;
  is_broken_ = has_restarted_ = false;
  since_ = now;
  diagnosis_ = {};
}

void Link::on_large_lost(io::TimePoint sent_at, io::TimePoint now) {
  if (!is_connected_ || sent_at <= large_lost_at_) return;  // there was no connection, or it is counted already
  ++large_lost_;
  large_lost_at_ = now;
}

void Link::on_probe_of_peer(bool is_large, io::TimePoint now) {
  called_at_ = now;
  if (is_large) probed_at_ = now;
}

void Link::on_corrupt_frame(io::TimePoint now) {
  ++corrupt_frames_;
  corrupt_at_ = now;
}

void Link::judge(io::TimePoint now, bool is_connected) {
  is_connected_ = is_connected;
  if (now - large_lost_at_ > kLargeLossLasts) large_lost_ = 0;
  if (is_broken_ || (now - answered_at_ < kBrokenAfter && now - large_answered_at_ < kLargeBrokenAfter)) return;
  is_broken_ = true;
  since_ = now;
  if (has_worked_) ++failures_;
}

bool Link::works_both_ways(io::TimePoint now) const {
  return works() && !is_unstable(now) && probed_at_ && now - *probed_at_ < kPeerProbeLasts;
}

LinkState Link::state(io::TimePoint now) const {
  if (works()) return is_unstable(now) ? LinkState::kUnstable : LinkState::kUp;
  if (large_lost_ >= kFewestLargeLosses) return LinkState::kLosesLargePackets;
  return is_connected_ ? LinkState::kNoAnswer : LinkState::kCannotConnect;
}

}  // namespace walrus::controller
