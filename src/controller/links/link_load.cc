#include "controller/links/link_load.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "base/limits.h"

namespace walrus::controller {
namespace {

constexpr auto kIdleInterval = std::chrono::milliseconds(250);
constexpr std::uint64_t kIdleBytes = limits::kKiB;
constexpr auto kLateTimer = std::chrono::milliseconds(10);
constexpr double kSampleWeight = 0.125;
/// A full link is idle for moments, too: between two large batches, and while a window grows.
constexpr double kLastingShare = 0.4;

bool note(double& share, bool is_so) {
  share += kSampleWeight * ((is_so ? 1 : 0) - share);
  return share >= kLastingShare;
}

}  // namespace

LinkLoad LinkMeter::sum() const {
  LinkLoad all;
  for (const LinkLoad& load : std::views::values(shards_)) {
    all.traffic = all.traffic + load.traffic;
    all.is_late = all.is_late || load.is_late;
    for (const NodeId node : load.queued_for) {
      if (std::ranges::count(all.queued_for, node) == 0) all.queued_for.push_back(node);
    }
  }
  return all;
}

LinkSampler::LinkSampler(Parts parts) : parts_(std::move(parts)) { sample_after(kIdleInterval); }

void LinkSampler::sample_after(io::Duration interval) {
  timer_ = parts_.loop.after(interval, [this, due = parts_.loop.now() + interval] { sample(parts_.loop.now() - due); });
}

void LinkSampler::sample(io::Duration lateness) {
  LinkLoad load{.traffic = parts_.transport.traffic(), .is_late = note(late_share_, lateness >= kLateTimer)};
  const metadata::ViewPtr view = parts_.metadata.view();
  for (const NodeId node : std::views::keys(view->nodes())) {
    if (note(queue_shares_[node], parts_.transport.has_queue(node))) load.queued_for.push_back(node);
  }
  const io::LinkBytes moved = load.traffic.with_nodes - std::exchange(moved_, load.traffic.with_nodes);
  const bool is_idle = moved.sent + moved.received < kIdleBytes && load.queued_for.empty();
  sample_after(is_idle ? io::Duration(kIdleInterval) : io::kLinkQueueDelay);
  parts_.on_sample(std::move(load));
}

}  // namespace walrus::controller
