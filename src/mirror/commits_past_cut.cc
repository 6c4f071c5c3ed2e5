#include "mirror/commits_past_cut.h"

#include <fmt/core.h>

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "base/limits.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/mirrors/copied_offsets.h"

namespace walrus::mirror {
namespace {

void check_group(const metadata::View& view, const std::string& name, const metadata::TopicInfo& topic,
                 Notices& notices) {
  const metadata::ConsumerGroupPtr group = metadata::find_consumer_group(view, name);
  for (std::uint32_t index = 0; group && index < topic.partitions; ++index) {
    const metadata::PartitionPtr partition = view.find_partition(topic, index);
    const metadata::ConsumerPosition* const position = group->positions.find(partition->id);
    const auto cut = position != nullptr ? metadata::cut_before(view, *partition, *position) : std::nullopt;
    if (!cut) continue;
    return notices.add_warning(
        fmt::format("group {} has committed offset {} of partition {}, which was cut at {} by the reversal. If it had "
                    "read that far before, it skips the records in between: stop it, and reset its offsets to the cut",
                    name.substr(0, limits::kMaxTopicNameBytes), position->offset, index, *cut),
        topic.name);
  }
}

}  // namespace

Notices find_commits_past_cut(const metadata::View& view, const std::vector<metadata::TopicPtr>& topics) {
  Notices notices;
  std::set<PartitionId> checked;
  for (const metadata::TopicPtr& listed : topics) {
    const metadata::TopicPtr topic = view.find_topic(listed->id);
    const metadata::PromotionPtr record = topic ? metadata::find_finished_reversal(view, *topic) : nullptr;
    if (!record || record->reversal().set_aside_id() == 0 || !checked.insert(topic->id).second) continue;
    for (const std::string& name : metadata::groups_in_topic(view, topic->id)) check_group(view, name, *topic, notices);
  }
  return notices;
}

}  // namespace walrus::mirror
