#include "leader/high_watermark_waiters.h"

#include <algorithm>
#include <utility>

namespace walrus::leader {

void HighWatermarkWaiters::add(Isolation isolation, Offset beyond, io::Duration max_wait, const Watermarks& now,
                               WatermarksDone done) {
  now_ = now;
  if (now.readable_end(isolation) > beyond || max_wait <= io::Duration(0)) return done(now);
  waiting_.push_back(
      {.isolation = isolation, .beyond = beyond, .until = loop_.now() + max_wait, .done = std::move(done)});
  arm();
}

void HighWatermarkWaiters::moved(const Watermarks& now) {
  now_ = now;
  if (waiting_.empty()) return;
  std::list<Waiting> due;
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    const auto next = std::next(at);
    if (at->beyond < now.readable_end(at->isolation)) due.splice(due.end(), waiting_, at);
    at = next;
  }
  for (Waiting& waiting : due) waiting.done(now);
}

void HighWatermarkWaiters::end(const Error& error) {
  timer_.cancel();
  for (Waiting& waiting : std::exchange(waiting_, {})) waiting.done(fail(error));
}

void HighWatermarkWaiters::arm() {
  if (timer_.armed() || waiting_.empty()) return;
  const io::TimePoint first = std::ranges::min_element(waiting_, {}, &Waiting::until)->until;
  timer_ = loop_.after(std::max(first - loop_.now(), io::Duration(0)), [this] { expire(); });
}

void HighWatermarkWaiters::expire() {
  const io::TimePoint now = loop_.now();
  std::list<Waiting> due;
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    const auto next = std::next(at);
    if (at->until <= now) due.splice(due.end(), waiting_, at);
    at = next;
  }
  arm();
  for (Waiting& waiting : due) waiting.done(now_);
}

}  // namespace walrus::leader
