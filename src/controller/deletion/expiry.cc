#include "controller/deletion/expiry.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/log.h"
#include "base/text_encoding.h"
#include "controller/deletion/expired_groups.h"
#include "controller/deletion/expired_transactions.h"
#include "controller/deletion/inactive_groups.h"
#include "metadata/await_proposal.h"
#include "metadata/scan.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::controller {
namespace {

constexpr auto kMinExpiryRest = std::chrono::seconds(1);
constexpr auto kExpiryRestPerEntry = std::chrono::microseconds(50);
/// The rest is this many times as long if that stays below a thousandth of the retention times.
constexpr int kLongestRestFactor = 10;

void log_expired_groups(const metadata::View& view, const metadata::Command& command) {
  for (const auto& change : command.commit_offsets().changes()) {
    if (metadata::find_consumer_group(view, change.group())->positions.size() == 0) continue;
    log::info("consumer group {}: unused for --offsets-retention-ms, its offsets are deleted",
              printable(change.group()));
  }
  for (const auto& group : command.expire_groups().groups()) {
    log::info("group {}: unused for --share-group-retention-ms, {} deleted", printable(group.name()),
              metadata::find_consumer_group(view, group.name()) ? "its work queues are" : "its configs are");
  }
}

/// Returns how many groups are gone. A command whose outcome is unknown may still delete some, so all are logged first.
io::Flow<std::size_t> delete_inactive(metadata::MetadataClient& metadata, metadata::Command command) {
  std::vector<std::string> names;
  for (const auto& change : command.commit_offsets().changes()) names.push_back(change.group());
  for (const auto& group : command.expire_groups().groups()) names.push_back(group.name());
  const auto is_gone = [&](const std::string& name) { return !metadata::find_consumer_group(*metadata.view(), name); };
  std::erase_if(names, is_gone);
  for (const std::string& name : names) {
    log::warn(
        "group {}: inactive, and deleted since the metadata is short of space; its offsets (topic:partition:offset): "
        "{}",
        printable(name), describe_offsets(*metadata.view(), name));
  }
  (void)co_await metadata::await_proposal(metadata, std::move(command));
  co_return static_cast<std::size_t>(std::ranges::count_if(names, is_gone));
}

}  // namespace

io::Flow<> expire_abandoned(io::Loop& loop, metadata::MetadataClient& metadata, const PassedTime& time,
                            metadata::RetentionTimes retention, DeletedGroups& deleted) {
  InactiveGroups inactive(time, retention);
  constexpr std::size_t kGroupStripes = metadata::View::kStripes;
  std::size_t entries = 0;
  for (std::size_t i = 0, paused_at = 0; i < kGroupStripes + metadata::TransactionalIds::kStripes; ++i) {
    const metadata::ViewPtr view = metadata.view();
    std::vector<metadata::Command> commands;
    if (i < kGroupStripes) {
      commands = plan_expired_groups(*view, i, time, retention);
      inactive.add_stripe(*view, i);
      entries += view->stripe(i).consumer_groups.size() + view->stripe(i).group_configs.size();
    } else {
      commands = plan_expired_ids(*view, i - kGroupStripes, time, retention.transactional_ids);
      entries += view->transactions().ids.stripe(i - kGroupStripes).size();
    }
    for (metadata::Command& command : commands) {
      log_expired_groups(*view, command);
      (void)co_await metadata::await_proposal(metadata, std::move(command));
    }
    if (entries - paused_at < metadata::kScannedEntriesPerTurn) continue;
    co_await io::delay(loop, metadata::kScanPause);
    paused_at = entries;
  }
  std::size_t gone = 0;
  std::vector<metadata::Command> deletions = inactive.plan(*metadata.view());
  for (metadata::Command& command : deletions) {
    const std::size_t more = co_await delete_inactive(metadata, std::move(command));
    if (more == 0) break;
    gone += more;
    deleted = {deleted.count + more, loop.now()};
  }
  // After a round that has deleted as many as it may, more are probably due.
  const io::Duration shortest = kExpiryRestPerEntry * (gone > InactiveGroups::kMaxDeleted / 2 ? 0 : entries);
  const auto harmless =
      std::min({retention.offsets.value_or(limits::kInactiveGroupTime),
                retention.share_groups.value_or(limits::kShareGroupLife), retention.transactional_ids}) /
      1'000;
  const bool is_long = harmless > std::chrono::ceil<std::chrono::milliseconds>(kLongestRestFactor * shortest);
  const io::Duration rest = is_long ? kLongestRestFactor * shortest : shortest;
  co_await io::delay(loop, std::max<io::Duration>(kMinExpiryRest, rest));
}

}  // namespace walrus::controller
