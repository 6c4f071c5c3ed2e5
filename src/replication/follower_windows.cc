#include "replication/follower_windows.h"

#include <algorithm>

namespace walrus::replication {
namespace {

constexpr auto kComparisonInterval = std::chrono::milliseconds(500);
static_assert(kLargestMemory.follower_windows / 2 < limits::kMaxPeerQueuedBytes);

}  // namespace

FollowerWindow::FollowerWindow(io::Loop& loop, const MemoryAmounts& memory, std::function<void()> falls_behind)
    : admission_(loop, {.target = kTarget, .max_bytes = memory.follower_windows / 2}),
      falls_behind_(std::move(falls_behind)),
      unsent_{.max_bytes = memory.unsent_batches / 2} {
  admission_.on_queue([this] { compare_rates_later(); });
}

void FollowerWindow::compare_rates_later() {
  appended_bytes_ = 0;
  acknowledged_bytes_ = 0;
  comparison_ = admission_.loop().after(kComparisonInterval, [this] {
    if (admission_.has_caught_up()) return;
    if (acknowledged_bytes_ < appended_bytes_ && 2 * acknowledged_bytes_ >= appended_bytes_) falls_behind_();
    compare_rates_later();
  });
}

io::Duration FollowerWindows::background_pause(NodeId node, std::uint64_t bytes) const {
  const auto window = windows_.find(node);
  return std::max(writes_.background_pause(bytes),
                  window != windows_.end() ? window->second->admission().background_pause(bytes) : io::Duration(0));
}

std::shared_ptr<FollowerWindow> FollowerWindows::of(NodeId follower) {
  std::shared_ptr<FollowerWindow>& window = windows_[follower];
  if (window) return window;
  window = std::make_shared<FollowerWindow>(writes_.loop(), memory_, guard_.wrap([this] { wait_for_replicas(); }));
  writes_.add_stage(window->admission());
  for (const auto& [node, each] : windows_) {
    each->unsent().max_bytes = memory_.unsent_batches / std::max<std::size_t>(windows_.size(), 2);
  }
  return window;
}

/// Followers of a segment get the same buffers, so the one that lags most counts.
MemoryAmounts FollowerWindows::memory() const {
  MemoryAmounts used;
  for (const auto& [node, window] : windows_) {
    used.unsent_batches = std::max(used.unsent_batches, window->unsent().bytes);
    used.follower_windows = std::max<std::size_t>(used.follower_windows, window->admission().in_flight());
  }
  return used;
}

}  // namespace walrus::replication
