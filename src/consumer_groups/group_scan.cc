#include "consumer_groups/group_scan.h"

#include <chrono>

#include "metadata/scan.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {
namespace {

/// Just after a failover or a start, proposals can fail and the view can lag.
constexpr int kFullScansPerChange = 5;
constexpr std::size_t kStripesPerQuietTick = metadata::View::kStripes / 60 + 1;
/// A visit without contact unloads the group, which an ordinary election should not do.
constexpr std::size_t kTicksOfElection = 2;
/// The failovers of partitions need Raft at the same time.
constexpr int kMaxOpeningGroups = 64;
constexpr auto kGroupScanPause = std::chrono::milliseconds(5);
/// The groups of an outage are opened within this time. A later opening has another cause.
constexpr auto kReopenedWithin = std::chrono::seconds(10);

}  // namespace

GroupScan::Candidates GroupScan::candidates() const {
  Candidates found;
  if (!metadata_.in_contact()) return found;
  const metadata::ViewPtr view = metadata_.view();
  for (const auto& [id, node] : view->nodes()) {
    const bool is_stable = node.degradation != metadata::Degradation::kUnstable;
    if (view->is_up(id)) found.emplace_back(id, node.stays() && is_stable && !node.kafka_address.empty());
  }
  return found;
}

void GroupScan::tick() {
  if (Candidates now = candidates(); now != candidates_) {
    candidates_ = std::move(now);
    full_scans_left_ = kFullScansPerChange;
  }
  ticks_without_contact_ = metadata_.in_contact() ? 0 : ticks_without_contact_ + 1;
  const bool may_be_election =
      ticks_without_contact_ > 0 && ticks_without_contact_ <= kTicksOfElection && !metadata_.contact().is_detached();
  if (may_be_election || stripes_left_ > 0) return;
  stripes_left_ = full_scans_left_ > 0 ? metadata::View::kStripes : kStripesPerQuietTick;
  if (full_scans_left_ > 0) --full_scans_left_;
  visit_stripes();
}

io::Duration GroupScan::silence_of(const metadata::ConsumerGroup& group) const {
  const metadata::Contact::Outage& outage = metadata_.contact().last_outage;
  const bool was_opened_since = group.epoch.value() > outage.version;
  if (was_opened_since || loop_.now() - outage.ended > kReopenedWithin) return {};
  return loop_.now() - outage.began;
}

void GroupScan::visit_stripes() {
  const metadata::ViewPtr view = metadata_.view();
  for (std::size_t entries = 0; stripes_left_ > 0; --stripes_left_) {
    if (entries >= metadata::kScannedEntriesPerTurn || until_open_.use_count() > kMaxOpeningGroups) {
      pause_ = loop_.after(kGroupScanPause, [this] { visit_stripes(); });
      return;
    }
    for (const auto& [name, group] : view->stripe(next_stripe_++ % metadata::View::kStripes).consumer_groups) {
      ++entries;
      if (group->members > 0) visit_(name, until_open_);
    }
  }
}

}  // namespace walrus::consumer_groups
