#include "io/slow_lane.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace walrus::io {
namespace {

/// The pause is the last step's duration divided by this: other clients' requests need several loop iterations.
constexpr int kPauseDivisor = 4;
constexpr int kYieldingPauseFactor = 2;
/// A step may take long because the process was stopped.
constexpr Duration kMaxYieldingPause = std::chrono::milliseconds(250);

}  // namespace

void SlowLane::add(const Connection& connection, Job job) {
  std::deque<Job>& jobs = jobs_[connection];
  jobs.push_back(std::move(job));
  if (jobs.size() == 1) turns_.push_back(connection);
  if (!next_step_.armed()) next_step_ = loop_.after(Duration(0), [this] { step(); });
}

void SlowLane::step() {
  const TimePoint begun = loop_.now();
  const Connection connection = turns_.front();
  turns_.pop_front();
  std::deque<Job>& jobs = jobs_.at(connection);
  if (connection.expired()) {
    jobs.clear();
  } else if (jobs.front()()) {
    jobs.pop_front();
  }
  if (jobs.empty()) {
    jobs_.erase(connection);
  } else {
    turns_.push_back(connection);
  }
  if (turns_.empty()) return;
  const Duration took = loop_.now() - begun;
  const Duration yielded = must_yield_() ? std::min(kYieldingPauseFactor * took, kMaxYieldingPause) : Duration(0);
  next_step_ = loop_.after(std::max(took / kPauseDivisor, yielded), [this] { step(); });
}

}  // namespace walrus::io
