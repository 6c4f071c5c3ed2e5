#include "mirror/commits_past_cut.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "base/limits.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/mirrors/mirrors.h"

namespace walrus::mirror {
namespace {

/// An offset without a leader epoch counts, since it may have been read before the reversal.
bool is_in_set_aside_records(const metadata::ConsumerPosition& position, const metadata::PartitionInfo& partition,
                             const metadata::Reversal::Partition& reversed) {
  return !position.mirrored && position.offset.value() > reversed.cut() &&
         position.offset.value() <= reversed.former_end() &&
         std::cmp_less(position.leader_epoch, partition.first_intact_epoch().value());
}

void check_group(const metadata::View& view, const std::string& name, const metadata::TopicInfo& topic,
                 const metadata::Reversal& reversal, Notices& notices) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
  for (int index = 0; group && index < reversal.partitions_size(); ++index) {
    const metadata::PartitionPtr partition = view.find_partition(topic, static_cast<std::uint32_t>(index));
    const metadata::ConsumerPosition* const position = partition ? group->positions.find(partition->id) : nullptr;
    if (position == nullptr || !is_in_set_aside_records(*position, *partition, reversal.partitions(index))) continue;
    return notices.add_warning(
        fmt::format("group {} has committed offset {} of partition {}, which was cut at {} by the reversal. It may "
                    "skip the records in between: stop the group, and reset its offsets or delete it here",
                    name.substr(0, limits::kMaxTopicNameBytes), position->offset.value(), index,
                    reversal.partitions(index).cut()),
        topic.name);
  }
}

}  // namespace

Notices find_commits_past_cut(const metadata::View& view, const std::vector<metadata::TopicPtr>& topics) {
  Notices notices;
  for (const auto& [version, record] : view.mirrors().promotions) {
    const metadata::Reversal& reversal = record->reversal();
    const PartitionId id(reversal.topic_id());
    if (reversal.set_aside_id() == 0 || version < view.mirrors().last_promotions.get(id)) continue;
    const metadata::TopicPtr topic = view.find_topic(id);
    if (!topic || std::ranges::none_of(topics, [&](const auto& each) { return each->id == id; })) continue;
    for (const std::string& name : metadata::groups_in_topic(view, id)) {
      check_group(view, name, *topic, reversal, notices);
    }
  }
  return notices;
}

}  // namespace walrus::mirror
