#include "mirror/commits_past_cut.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <ranges>
#include <set>
#include <string>

#include "base/limits.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/mirrors/copied_offsets.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kMaxNamedPartitions = 2;  // a notice has at most 400 bytes

/// An offset in an open transaction replaces the committed one soon.
const metadata::ConsumerPosition* latest_position(const metadata::ConsumerGroup& group, PartitionId partition) {
  for (const metadata::PendingPositions& pending : group.pending | std::views::reverse) {
    if (const metadata::ConsumerPosition* const position = pending.positions.find(partition)) return position;
  }
  return group.positions.find(partition);
}

void check_group(const metadata::View& view, const std::string& name, const metadata::TopicInfo& topic,
                 Notices& notices) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
  std::vector<std::string> named;
  std::size_t count = 0;
  for (std::uint32_t index = 0; group && index < topic.partitions; ++index) {
    const metadata::PartitionPtr partition = view.find_partition(topic, index);
    const metadata::ConsumerPosition* const position = latest_position(*group, partition->id);
    const auto cut = position != nullptr ? metadata::cut_before(view, *partition, *position) : std::nullopt;
    if (!cut || ++count > kMaxNamedPartitions) continue;
    named.push_back(fmt::format("offset {} of partition {}, which was cut at {}", position->offset, index, *cut));
  }
  if (count == 0) return;
  if (count > named.size()) {
    named.push_back(fmt::format("{} more such offsets (mirror history has the cuts)", count - named.size()));
  }
  notices.add_warning(
      fmt::format("group {} has committed {}. If it had read that far before the reversal, it skips the records in "
                  "between: stop it, and reset each such partition to its own cut",
                  name.substr(0, limits::kMaxTopicNameBytes), fmt::join(named, ", and ")),
      topic.name);
}

}  // namespace

Notices find_commits_past_cut(const metadata::View& view, const std::vector<metadata::TopicPtr>& topics) {
  Notices notices;
  std::set<PartitionId> checked;
  for (const metadata::TopicPtr& listed : topics) {
    const metadata::TopicPtr topic = view.find_topic(listed->id);
    const bool was_cut =
        topic && metadata::find_finished_reversal(view, *topic) && view.mirrors().last_set_asides.contains(topic->id);
    if (!was_cut || !checked.insert(topic->id).second) continue;
    for (const std::string& name : metadata::groups_in_topic(view, topic->id)) check_group(view, name, *topic, notices);
  }
  return notices;
}

}  // namespace walrus::mirror
