#include "controller/deletion/time_keeper.h"

#include <cstdlib>
#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "peer.pb.h"

namespace walrus::controller {

using std::chrono::milliseconds;

void TimeKeeper::keep_in(io::Disk& disk, std::string path) {
  disk_ = &disk;
  writes_.emplace(loop_, disk);
  path_ = std::move(path);
  const auto text = disk.read_file(path_);
  if (!text && text.error().code == ErrorCode::kNotFound) return;
  auto passed = text ? PassedTime::parse(*text) : fail(text.error());
  if (passed) {
    passed_ = *std::move(passed);
  } else {
    log::warn("{}: {}; the age of segments is taken from the other nodes, or else counted anew", path_,
              passed.error().message());
  }
}

void TimeKeeper::observe(metadata::Version version) {
  passed_.observe(version, loop_.now(), loop_.wall_ms());
  observed_ = version != 0;
  watch_system_clock();
  if (observed_ && loop_.now() >= next_save_) queue_save();
}

void TimeKeeper::ask_others(io::Transport& transport, const metadata::View& view, NodeId self) {
  for (const auto& [id, node] : view.nodes()) {
    if (id == self || !view.is_up(id) || loop_.now() < next_ask_[id]) continue;
    next_ask_[id] = loop_.now() + kAskInterval;
    transport.call(id, {.type = peer::PASSED_TIME}, limits::kCallTimeout,
                   guard_.wrap([this, asked = id](const Result<io::Message>& reply) {
                     if (!reply && reply.error().code != ErrorCode::kUnsupported) return;
                     next_ask_[asked] = io::TimePoint::max();
                     const auto theirs = reply ? PassedTime::parse(reply->body.view()) : fail(reply.error());
                     if (theirs) passed_.adopt_earlier(*theirs);
                   }));
  }
}

/// Until a node has seen a version, it does not know whether the metadata was restored, which can invalidate its marks.
Result<io::Message> TimeKeeper::tell() const {
  if (!observed_) return fail(ErrorCode::kRaftNotInitialized);
  return io::Message{.type = peer::PASSED_TIME, .body = SharedBytes(passed_.text())};
}

void TimeKeeper::save() {
  if (!writes_) return;
  (void)writes_->finish();
  queue_save();
  (void)writes_->finish();
}

void TimeKeeper::queue_save() {
  next_save_ = loop_.now() + kSaveInterval;
  if (!writes_ || !writes_->idle() || passed_.marks() == 0) return;
  writes_->add([this, text = passed_.text()] {
    const Status saved = disk_->replace_file(path_, text);
    if (!saved && !save_failed_) {
      log::warn("{}: the count of passed time cannot be saved: {}; retried every minute", path_,
                saved.error().message());
    }
    save_failed_ = !saved;
    return Status();
  });
}

void TimeKeeper::watch_system_clock() {
  const std::int64_t ahead_ms =
      loop_.wall_ms() - std::chrono::duration_cast<milliseconds>(loop_.now().time_since_epoch()).count();
  const std::int64_t step_ms = ahead_ms - clock_ahead_ms_.value_or(ahead_ms);
  if (!clock_ahead_ms_) clock_ahead_ms_ = ahead_ms;
  const bool noticed = std::abs(step_ms) >= milliseconds(kNoticedStep).count();
  if (!std::exchange(step_seen_, noticed) || !noticed || loop_.now() < next_notice_) return;
  log::warn("the system clock was set {} s {}: records get its time, but retention goes by the time that has passed",
            std::abs(step_ms) / 1000, step_ms > 0 ? "ahead" : "back");
  clock_ahead_ms_ = ahead_ms;
  next_notice_ = loop_.now() + kNoticeInterval;
}

}  // namespace walrus::controller
