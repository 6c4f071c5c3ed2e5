// Keeps this node's count of passed time (passed_time.h), saves it in a small file for the next start, and logs it when
// the system clock was set.
//
// Happy path: keep_in() reads the file; observe(), called several times a second, writes it once a minute; save()
// writes it at the end. A node that is killed loses the count of its last minute. After each start, ask_others() takes
// over what the other nodes know of the time before this count began, so that a new node does not prolong retention.
//
// Failure: without a readable file the count restarts. A file that cannot be written is logged once, and retried.
//
// Loop thread only; keep_in() and save() block it.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "controller/deletion/passed_time.h"
#include "io/callback_guard.h"
#include "io/file.h"
#include "io/loop.h"
#include "io/transport.h"
#include "io/write_queue.h"
#include "metadata/state/view.h"

namespace walrus::controller {

class TimeKeeper {
 public:
  static constexpr auto kSaveInterval = std::chrono::minutes(1);
  /// The smallest jump of the system clock that is logged, and the minimum time between two such lines.
  static constexpr auto kNoticedStep = std::chrono::seconds(1);
  static constexpr auto kNoticeInterval = std::chrono::minutes(1);
  static constexpr auto kAskInterval = std::chrono::seconds(5);

  explicit TimeKeeper(io::Loop& loop) : loop_(loop) {}

  /// Before the first observe(). `disk` outlives this.
  void keep_in(io::Disk& disk, std::string path);
  /// Notes that the metadata has reached `version`.
  void observe(metadata::Version version);
  /// Asks each node that is up and has not responded yet, at most once in kAskInterval.
  void ask_others(io::Transport& transport, const metadata::View& view, NodeId self);
  /// The reply to another node's ask_others().
  Result<io::Message> tell() const;
  void save();
  const PassedTime& passed() const { return passed_; }

 private:
  void queue_save();
  void watch_system_clock();

  io::Loop& loop_;
  io::Disk* disk_ = nullptr;
  std::string path_;
  PassedTime passed_;
  io::TimePoint next_save_{};
  bool save_failed_ = false;                  // only the queued writes use it
  bool observed_ = false;                     // whether a version was observed since the start
  std::map<NodeId, io::TimePoint> next_ask_;  // max() once the node has responded

  std::optional<std::int64_t> clock_ahead_ms_;  // system clock minus monotonic clock, as last logged
  bool step_seen_ = false;                      // the last check saw the clock jump; a second check confirms the jump
  io::TimePoint next_notice_{};
  std::optional<io::WriteQueue> writes_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
