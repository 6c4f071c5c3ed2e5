// Measures the requests of one connection, from the read that brought them to the turn that sends their responses.
//
// Requests that came with one read and complete together are measured as one run, so the clock is not read for each.
// Loop thread only.
#pragma once

#include <cstdint>

#include "base/histogram.h"
#include "io/loop.h"

namespace walrus::net {

class RequestTimer {
 public:
  static constexpr io::TimePoint kUntimed{};

  /// Without a loop nothing is measured.
  void use_clock_of(const io::Loop* loop) { loop_ = loop; }
  /// Sets the histogram for the requests that complete from now on; null: they are not measured.
  void record_in(DurationHistogram* histogram) {
    if (histogram != histogram_) end_run();
    histogram_ = histogram;
  }

  /// Requests are about to be taken from the input.
  void on_input() {
    if (loop_ != nullptr) input_time_ = loop_->turn_time();
  }
  io::TimePoint input_time() const { return input_time_; }

  void on_complete(io::TimePoint begun) {
    if (begun != begun_) {
      end_run();
      begun_ = begun;
    }
    ++count_;
  }
  void end_run(io::TimePoint now) {
    if (count_ != 0 && histogram_ != nullptr && begun_ != kUntimed) histogram_->add(now - begun_, count_);
    count_ = 0;
  }

 private:
  void end_run() {
    if (count_ != 0) end_run(loop_ != nullptr ? loop_->now() : kUntimed);
  }

  const io::Loop* loop_ = nullptr;
  DurationHistogram* histogram_ = nullptr;
  io::TimePoint input_time_ = kUntimed;
  io::TimePoint begun_ = kUntimed;  // start of the current run
  std::uint64_t count_ = 0;         // completed requests of the current run
};

}  // namespace walrus::net
