#include "consumer_groups/offset_expiry.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/text_encoding.h"
#include "metadata/retention_times.h"
#include "metadata/scan.h"
#include "metadata/state/consumer_groups/inactivity.h"

namespace walrus::consumer_groups {
namespace {

constexpr int kExpiryRoundsPerRetention = 10;
constexpr auto kMinExpiryPause = std::chrono::seconds(1);
constexpr auto kMaxExpiryPause = std::chrono::minutes(10);  // Kafka's offsets.retention.check.interval.ms
/// Few enough for ChangeWriter to keep them in one change.
constexpr int kMaxExpiredAtOnce = 1'000;

/// The partitions whose offsets age by themselves, and were committed before `before_ms`.
std::vector<metadata::PartitionPtr> expired_offsets(const metadata::View& view, const metadata::ConsumerGroup& group,
                                                    std::int64_t before_ms) {
  std::vector<metadata::PartitionPtr> found;
  if (std::ranges::none_of(*group.topics, [&](PartitionId id) { return metadata::ages_by_commits(group, id); })) {
    return found;
  }
  group.positions.each([&](const metadata::ConsumerPosition& position) {
    if (position.committed_ms >= before_ms || position.mirrored || group.is_pending(position.partition)) return;
    metadata::PartitionPtr partition = view.find_partition(position.partition);
    if (partition && metadata::ages_by_commits(group, partition->topic->id)) found.push_back(std::move(partition));
  });
  // Such a group expires as a whole, by the time that has passed, which a wrong clock does not change.
  if (group.members == 0 && found.size() == group.positions.size()) found.clear();
  return found;
}

/// The members know their subscriptions better than the metadata does, but not during a rebalance.
GroupError plan_expiry(const metadata::View& view, const std::string& name, std::int64_t before_ms,
                       const Membership& members, ChangeWriter::Change& change) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
  const std::optional<std::set<std::string>> subscribed = members.subscribed_topics();
  const bool is_settled = members.size() == 0 || members.can_hand_over();
  if (!group || !subscribed || !is_settled || members.size() != group->members) return GroupError::kRebalanceInProgress;
  for (const metadata::PartitionPtr& partition : expired_offsets(view, *group, before_ms)) {
    if (subscribed->contains(partition->topic->name) || change.positions_size() == kMaxExpiredAtOnce) continue;
    metadata::CommitOffsets::Position& position = *change.add_positions();
    position.set_log(partition->id.value());
    position.set_forget(true);
  }
  change.set_revision(group->revision + 1);  // a commit may be on its way
  return change.positions().empty() ? GroupError::kNonEmptyGroup : GroupError::kNone;
}

}  // namespace

void OffsetExpiry::set_retention(std::optional<std::chrono::milliseconds> retention) {
  if (std::exchange(retention_, retention) == retention) return;
  rounds_.cancel();
  if (retention && *retention != metadata::RetentionTimes::kForever) rounds_.start(run(*retention));
}

io::Flow<> OffsetExpiry::run(std::chrono::milliseconds retention) {
  const auto pause =
      std::clamp<std::chrono::milliseconds>(retention / kExpiryRoundsPerRetention, kMinExpiryPause, kMaxExpiryPause);
  for (;;) {
    co_await io::delay(loop_, pause);
    const std::int64_t before_ms = loop_.wall_ms() - retention.count();
    for (std::size_t stripe = 0, entries = 0; stripe < metadata::View::kStripes; ++stripe) {
      const metadata::ViewPtr view = metadata_.view();
      for (const auto& [name, group] : view->stripe(stripe).consumer_groups) {
        ++entries;
        if (!owns_(name) || metadata::coordinator_of(*view, name) != self_) continue;
        entries += group->positions.size();
        if (!expired_offsets(*view, *group, before_ms).empty()) co_await expire(name, before_ms);
      }
      if (entries < metadata::kScannedEntriesPerTurn) continue;
      co_await io::delay(loop_, metadata::kScanPause);
      entries = 0;
    }
  }
}

io::Flow<> OffsetExpiry::expire(std::string name, std::int64_t before_ms) {
  const metadata::ConsumerGroupPtr before = metadata::find_consumer_group(*metadata_.view(), name);
  Coordinator::Plan plan = [&client = metadata_, name, before_ms](const Membership& members,
                                                                  ChangeWriter::Change& change) {
    return plan_expiry(*client.view(), name, before_ms, members, change);
  };
  const GroupError error = co_await io::completion<GroupError>(
      [&](auto done) { coordinator_.change(name, std::move(plan), std::move(done)); });
  const metadata::ConsumerGroupPtr after = metadata::find_consumer_group(*metadata_.view(), name);
  if (error != GroupError::kNone || !before || !after) co_return;
  std::set<std::string> topics;
  before->positions.each([&](const metadata::ConsumerPosition& position) {
    if (after->positions.find(position.partition) != nullptr) return;
    if (const auto partition = metadata_.view()->find_partition(position.partition)) {
      topics.insert(partition->topic->name);
    }
  });
  for (const std::string& topic : topics) {
    log::info("consumer group {}: offsets in {} were unused for --offsets-retention-ms, and are deleted",
              printable(name), topic);
  }
}

}  // namespace walrus::consumer_groups
