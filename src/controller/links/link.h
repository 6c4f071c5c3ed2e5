// What the probes of this node have shown of its link to one other node (docs/internals/adr/0078).
//
// A link is broken when no probe has been answered for kBrokenAfter, or no large one for longer. It works again once a
// large probe is answered. Pure: time is an argument.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/link_state.h"
#include "controller/links/hold_down.h"
#include "io/transport.h"

namespace walrus::controller {

inline constexpr auto kProbeInterval = std::chrono::milliseconds(250);
inline constexpr auto kLargeProbeInterval = std::chrono::seconds(1);
inline constexpr auto kBrokenAfter = limits::kSuspectAfter + kProbeInterval;

class Link {
 public:
  /// As peer::RoundTripReply.
  struct Answer {
    std::uint64_t process = 0;
    bool has_leader = false;
    bool peer_has_leader = false;
  };

  explicit Link(io::TimePoint now) : since_(now), answered_at_(now), large_answered_at_(now), called_at_(now) {}

  void on_small_answer(const Answer& answer, io::TimePoint sent_at, io::TimePoint now);
  void on_large_answer(io::TimePoint now);
  /// The probe has failed, and there is no connection any more.
  void on_large_lost(io::TimePoint sent_at, io::TimePoint now);
  void on_probe_of_peer(bool is_large, io::TimePoint now);
  void on_corrupt_frame(io::TimePoint now);
  /// The peer has announced a clean stop, which is no failure.
  void expect_stop() { expects_stop_ = true; }
  /// This process has stood still, so the silence until now says nothing.
  void excuse_silence(io::TimePoint now) { answered_at_ = large_answered_at_ = called_at_ = now; }
  /// To be called before each probe.
  void judge(io::TimePoint now, bool is_connected);
  void set_diagnosis(io::LinkDiagnosis diagnosis) { diagnosis_ = std::move(diagnosis); }

  /// A new link neither works nor is broken.
  bool works() const { return has_worked_ && !is_broken_; }
  bool is_broken() const { return is_broken_; }
  /// The link has failed repeatedly. That includes a failure that lasts, so that other nodes know it before the peer is
  /// back.
  bool is_unstable(io::TimePoint now) const { return link_.holds(now) || (is_broken_ && link_.is_repeat(since_)); }
  bool peer_keeps_crashing(io::TimePoint now) const { return process_.holds(now); }
  /// The last probes were answered. A node that has just died still has a link that works.
  bool is_fresh(io::TimePoint now) const { return !is_broken_ && now - answered_at_ <= 2 * kProbeInterval; }
  /// The peer's probes have stopped coming, so its other calls have, too. Older versions send none.
  bool peer_is_mute(io::TimePoint now) const { return answer_.process != 0 && now - called_at_ >= kBrokenAfter; }
  /// It is stable, and the peer's probes arrive, too.
  bool works_both_ways(io::TimePoint now) const;
  LinkState state(io::TimePoint now) const;

  const Answer& last_answer() const { return answer_; }
  const io::LinkDiagnosis& diagnosis() const { return diagnosis_; }
  /// When it broke, or began to work.
  io::TimePoint since() const { return since_; }
  io::Duration round_trip() const { return round_trip_; }
  std::uint64_t failures() const { return failures_; }
  std::uint64_t corrupt_frames() const { return corrupt_frames_; }
  io::TimePoint corrupt_at() const { return corrupt_at_; }

 private:
  bool has_worked_ = false;
  bool is_broken_ = false;
  bool is_connected_ = false;
  bool expects_stop_ = false;
  bool has_restarted_ = false;  // the peer, since the link broke
  io::TimePoint since_;
  io::TimePoint answered_at_;
  io::TimePoint large_answered_at_;
  io::TimePoint called_at_;                 // by any probe of the peer
  std::optional<io::TimePoint> probed_at_;  // by the peer's last large probe
  unsigned large_lost_ = 0;                 // connections in a row
  io::TimePoint large_lost_at_{};
  Answer answer_;
  io::LinkDiagnosis diagnosis_;
  io::Duration round_trip_{};
  HoldDown link_;
  HoldDown process_;
  std::uint64_t failures_ = 0;
  std::uint64_t corrupt_frames_ = 0;
  io::TimePoint corrupt_at_{};
};

/// By the other node.
using Links = std::map<NodeId, Link>;

}  // namespace walrus::controller
