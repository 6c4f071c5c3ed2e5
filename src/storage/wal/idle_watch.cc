#include "storage/wal/idle_watch.h"

#include <utility>

#include "base/limits.h"

namespace walrus::storage {

IdleWatch::IdleWatch(io::Loop& loop, Wal wal, io::Duration quiet_delay, io::Task write_mark, io::Task on_quiet)
    : loop_(loop),
      wal_(wal),
      quiet_delay_(quiet_delay),
      write_mark_(std::move(write_mark)),
      on_quiet_(std::move(on_quiet)) {}

void IdleWatch::stop() {
  stopped_ = true;
  mark_timer_.cancel();
  quiet_timer_.cancel();
}

void IdleWatch::start_mark_timer() {
  if (!wal_.files.status()) return;
  mark_timer_ = loop_.after(limits::kWalMarkDelay, [this] {
    if (!unmarked_) return;
    if (wal_.pending.empty() && wal_.window.empty()) return write_mark_();
    mark_later();
  });
}

void IdleWatch::start_quiet_timer() {
  quiet_timer_ = loop_.after(quiet_delay_, [this, last = wal_.window.last_taken().group] {
    if (last != wal_.window.last_taken().group || !wal_.window.empty()) return watch_quiet();
    on_quiet_();
  });
}

}  // namespace walrus::storage
