#include "kafka_protocol/topic_names.h"

#include "base/kafka_topic_name.h"

namespace walrus::kafka {
namespace {

/// The cluster's half of a topic id. Its top bit is clear, so that no id begins with a dash when tools print it.
std::uint64_t cluster_half(const metadata::View& view) { return view.cluster_id().high() >> 1; }

}  // namespace

Uuid topic_uuid(const metadata::View& view, PartitionId topic) { return {cluster_half(view), topic.value()}; }

metadata::TopicPtr find_topic(const metadata::View& view, const Uuid& id) {
  metadata::TopicPtr topic = id.high() == cluster_half(view) ? view.find_topic(topic_id_in(id)) : nullptr;
  return topic && valid_topic(topic->name) ? topic : nullptr;
}

bool is_ahead_of(const metadata::View& view, const Uuid& id) {
  return id.high() == cluster_half(view) && id.low() > view.version();
}

bool valid_topic(std::string_view name) { return is_kafka_topic_name(name); }

metadata::PartitionPtr find_partition(const metadata::View& view, std::string_view topic, std::int32_t partition) {
  const metadata::TopicPtr found = partition < 0 ? nullptr : find_topic(view, topic);
  return found ? view.find_partition(*found, static_cast<std::uint32_t>(partition)) : nullptr;
}

metadata::TopicPtr find_topic(const metadata::View& view, std::string_view name) {
  return valid_topic(name) ? view.find_topic(name) : nullptr;
}

}  // namespace walrus::kafka
