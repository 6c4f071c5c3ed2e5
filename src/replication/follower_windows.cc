#include "replication/follower_windows.h"

#include <algorithm>

namespace walrus::replication {
namespace {

constexpr auto kComparisonInterval = std::chrono::milliseconds(500);

}  // namespace

FollowerWindow::FollowerWindow(io::Loop& loop, std::function<void()> falls_behind)
    : admission_(loop, {.target = kTarget, .max_bytes = limits::kMaxPeerQueuedBytes * 3 / 4}),
      falls_behind_(std::move(falls_behind)) {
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
  window = std::make_shared<FollowerWindow>(writes_.loop(), guard_.wrap([this] { wait_for_replicas(); }));
  writes_.add_stage(window->admission());
  return window;
}

}  // namespace walrus::replication
