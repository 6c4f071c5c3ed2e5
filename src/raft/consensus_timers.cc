// Consensus: libraft's timeouts, and the suspension of a member whose disk is full or far behind.
#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"
#include "raft/consensus.h"

namespace walrus::raft {
namespace {

constexpr std::chrono::seconds kSuspension{1};

}  // namespace

void Consensus::arm_timer() {
  const std::optional<io::TimePoint> earliest = leads() ? io::TimePoint() : waits_.earliest_election();
  if (!earliest) return timer_.cancel();
  const io::TimePoint due = std::max(core_->next_timeout(), *earliest);
  // Avoids a busy loop: libraft's timeout stays in the past for a member to which it sends nothing.
  const io::Duration min_delay = std::chrono::milliseconds(1);
  timer_ = loop_.after(std::max<io::Duration>(due - loop_.now(), min_delay), [this] { on_timeout(); });
}

void Consensus::on_timeout() {
  process(core_->timeout(loop_.now()));
  if (core_ && timer_.armed() && core_->next_timeout() <= loop_.now()) {
    timer_ = loop_.after(options_.timing.heartbeat / 2, [this] { on_timeout(); });
  }
}

/// The state of a member whose disk lags falls behind. So it must neither lead nor seem to be in touch with a leader.
void Consensus::pause_for_disk() {
  forget_core();
  stalled_ = true;
  suspended_ = "its disk stores the metadata much later than those of the other nodes";
  log::warn("raft: this node pauses: {}", suspended_);
  resume_when_written();
  host_.state_changed();
}

void Consensus::resume_when_written() {
  timer_ = loop_.after(options_.timing.heartbeat, [this] {
    if (!stored_.writes().idle()) return resume_when_written();
    stalled_ = false;
    if (const Status written = stored_.writes().status(); !written) return suspend_or_fail(written.error());
    suspended_.clear();
    log::info("raft: works again");
    start();
  });
}

void Consensus::forget_core() {
  core_.reset();
  updates_.clear();
  waits_ = {};
  handover_.reset();
  snapshots_.cancel();
  timer_.cancel();
  disk_lag_.cancel();
}

void Consensus::suspend_or_fail(const Error& error) {
  forget_core();
  if (stopped_) return;
  if (!is_retriable(error)) {
    stop();
    host_.failed(error);
    return;
  }
  suspended_ = error.message();
  log::error("raft: suspended, retrying every second: {}", suspended_);
  restart_after(kSuspension);
}

/// Forgets what is not durable, as a crash would.
void Consensus::restart_after(io::Duration pause) {
  forget_core();
  timer_ = loop_.after(pause, [this] {
    if (auto status = load(); !status) return suspend_or_fail(status.error());
    start();
    if (core_ && !std::exchange(suspended_, {}).empty()) log::info("raft: works again");
  });
}

}  // namespace walrus::raft
