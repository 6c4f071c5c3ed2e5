// The callback that watches a segment's durable end. While it runs it may replace or remove itself, and may remove the
// segment, so the caller keeps the segment alive. Loop thread only.
#pragma once

#include <functional>
#include <optional>
#include <utility>

namespace walrus::storage {

class SegmentWatcher {
 public:
  using Callback = std::move_only_function<void()>;

  /// An empty callback removes the current one.
  void set(Callback changed) {
    if (running_) {
      next_ = std::move(changed);
    } else {
      changed_ = std::move(changed);
    }
  }

  /// False when the callback is running already: it then has to run once more, after it has returned.
  bool run() {
    if (!changed_) return true;
    if (std::exchange(running_, true)) return false;
    changed_();
    running_ = false;
    if (next_) changed_ = *std::exchange(next_, std::nullopt);
    return true;
  }

  /// Several events may share one run of the callback. True for the first event since taken().
  bool mark_due() { return !std::exchange(is_due_, true); }
  void taken() { is_due_ = false; }

 private:
  Callback changed_;
  std::optional<Callback> next_;  // set while the current callback runs
  bool running_ = false;
  bool is_due_ = false;
};

}  // namespace walrus::storage
