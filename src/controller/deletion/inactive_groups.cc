#include "controller/deletion/inactive_groups.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "controller/deletion/expired_groups.h"
#include "metadata/state/budget.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/consumer_groups/group_expiry.h"
#include "metadata/state/consumer_groups/inactivity.h"

namespace walrus::controller {
namespace {

constexpr std::size_t kMaxDescribedOffsets = 100;

/// How much of the budget is used beyond kFilledPercent.
std::uint64_t excess_bytes(const metadata::View& view) {
  const std::uint64_t used = metadata::usage_of(view).bytes();
  return used - std::min(used, metadata::budget_of(view) / 100 * InactiveGroups::kFilledPercent);
}

}  // namespace

InactiveGroups::InactiveGroups(const PassedTime& time, const metadata::RetentionTimes& retention)
    : consumer_groups_up_to_(retention.offsets ? 0 : time.last_older_than(limits::kInactiveGroupTime)),
      share_groups_up_to_(retention.share_groups ? 0 : time.last_older_than(limits::kShareGroupLife)) {}

void InactiveGroups::add_stripe(const metadata::View& view, std::size_t stripe) {
  if (!view.has(metadata::Feature::kBudget) || excess_bytes(view) == 0) return;
  for (const auto& [name, group] : view.stripe(stripe).consumer_groups) {
    const bool is_share = group->type == metadata::GroupType::kShare;
    if (!metadata::Inactivity{is_share ? share_groups_up_to_ : consumer_groups_up_to_}.covers(*group)) continue;
    std::uint64_t bytes = metadata::cost_of(name, *group).bytes + metadata::cost_of_offsets(*group).bytes;
    if (!is_share) {
      add({group->changed, bytes, name});
      continue;
    }
    const std::optional<metadata::Version> last_use = metadata::last_use_of_group(view, name);
    if (!last_use || *last_use > share_groups_up_to_) continue;
    for (const metadata::PartitionPtr& partition : metadata::share_partitions(view, name)) {
      bytes += metadata::cost_of(name, *metadata::find_queue(view, *partition, name)).bytes;
    }
    add({*last_use, bytes, name});
  }
}

void InactiveGroups::add(Candidate candidate) {
  bytes_ += candidate.bytes;
  oldest_.push_back(std::move(candidate));
  std::ranges::push_heap(oldest_, {}, &Candidate::last_use);
  if (oldest_.size() <= kMaxDeleted) return;
  std::ranges::pop_heap(oldest_, {}, &Candidate::last_use);
  oldest_.pop_back();
}

std::vector<metadata::Command> InactiveGroups::plan(const metadata::View& view) {
  const std::uint64_t assured = metadata::budget_of(view) / 100 * kAssuredPercent;
  std::uint64_t excess = std::min(excess_bytes(view), bytes_ - std::min(bytes_, assured));
  std::ranges::sort_heap(oldest_, {}, &Candidate::last_use);
  std::vector<metadata::Command> commands;
  for (const Candidate& one : std::exchange(oldest_, {})) {
    if (excess == 0) break;
    const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, one.name);
    if (!group || group->changed > one.last_use) continue;
    if (group->type == metadata::GroupType::kShare) {
      add_deletion(one.name, one.last_use, commands);
    } else {
      add_deletion(one.name, *group, commands);
    }
    excess -= std::min(excess, one.bytes);
  }
  return commands;
}

std::string describe_offsets(const metadata::View& view, const std::string& group) {
  std::string text;
  std::size_t count = 0;
  const auto add = [&](const metadata::PartitionInfo& partition, Offset offset) {
    if (count++ >= kMaxDescribedOffsets) return;
    text += fmt::format("{}{}:{}:{}", text.empty() ? "" : " ", partition.topic->name, partition.index, offset);
  };
  metadata::find_consumer_group(view, group)->positions.each([&](const metadata::ConsumerPosition& position) {
    const metadata::PartitionPtr partition = view.find_partition(position.partition);
    if (partition && position.has_offset()) add(*partition, position.offset);
  });
  for (const metadata::PartitionPtr& partition : metadata::share_partitions(view, group)) {
    add(*partition, metadata::find_queue(view, *partition, group)->offset);
  }
  if (count > kMaxDescribedOffsets) text += fmt::format(" and {} more", count - kMaxDescribedOffsets);
  return count == 0 ? "none" : text;
}

}  // namespace walrus::controller
