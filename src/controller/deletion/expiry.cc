#include "controller/deletion/expiry.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/text_encoding.h"
#include "controller/deletion/expired_groups.h"
#include "controller/deletion/expired_transactions.h"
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

}  // namespace

io::Flow<> expire_abandoned(io::Loop& loop, metadata::MetadataClient& metadata, const PassedTime& time,
                            metadata::RetentionTimes retention) {
  constexpr std::size_t kGroupStripes = metadata::View::kStripes;
  std::size_t entries = 0;
  for (std::size_t i = 0, paused_at = 0; i < kGroupStripes + metadata::TransactionalIds::kStripes; ++i) {
    const metadata::ViewPtr view = metadata.view();
    std::vector<metadata::Command> commands;
    if (i < kGroupStripes) {
      commands = plan_expired_groups(*view, i, time, retention);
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
  const io::Duration shortest = kExpiryRestPerEntry * entries;
  const auto harmless = std::min({retention.offsets, retention.share_groups, retention.transactional_ids}) / 1'000;
  const bool is_long = harmless > std::chrono::ceil<std::chrono::milliseconds>(kLongestRestFactor * shortest);
  co_await io::delay(loop, std::max<io::Duration>(kMinExpiryRest, is_long ? kLongestRestFactor * shortest : shortest));
}

}  // namespace walrus::controller
