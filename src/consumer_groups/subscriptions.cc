#include "consumer_groups/subscriptions.h"

#include <set>
#include <string>

#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::consumer_groups {
namespace {

/// Max topics in one change. The remaining topics of a share group follow with the next change.
constexpr int kMaxRecordedTopics = 1'000;

}  // namespace

void add_subscriptions(const metadata::View& view, const Membership& members, metadata::CommitOffsets::Change& change) {
  const metadata::ConsumerGroupPtr known = metadata::find_consumer_group(view, change.group());
  const bool is_share = members.type() == GroupType::kShare;
  if (!known || !view.has(is_share ? metadata::Feature::kQueueUsers : metadata::Feature::kSubscriptions)) return;
  const auto add = [&](PartitionId topic) {
    const bool is_kept = is_share && known->type == GroupType::kShare && known->subscribes_to(topic);
    if (!is_kept && change.subscribed_topics_size() < kMaxRecordedTopics) change.add_subscribed_topics(topic.value());
  };
  if (const AssignedGroup* const assigned = members.assigned()) {
    for (const auto& [name, topic] : assigned->topics) {
      if (topic.partitions > 0) add(topic.id);
    }
  } else if (members.protocol_type() == "consumer") {
    for (const std::string& name : members.subscribed_topics().value_or(std::set<std::string>())) {
      if (const metadata::TopicPtr topic = view.find_topic(name)) add(topic->id);
    }
  }
}

}  // namespace walrus::consumer_groups
