#include "kafka/partitions.h"

#include <algorithm>

#include "base/limits.h"

namespace walrus::kafka {
namespace {

bool valid_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_' || c == '-';
}

}  // namespace

bool valid_topic(std::string_view name) {
  return !name.empty() && name.size() <= limits::kMaxTopicNameBytes && name != "." && name != ".." &&
         std::ranges::all_of(name, valid_character);
}

metadata::TopicPtr find_log(const metadata::View& view, std::string_view topic, std::int32_t partition) {
  if (!valid_topic(topic)) return nullptr;
  const metadata::TopicPtr head = view.find_topic(topic);
  if (!head || partition < 0) return nullptr;
  return view.find_partition(head, static_cast<std::uint32_t>(partition));
}

FoundLog find_log(const Caller& caller, metadata::Operation operation, const metadata::View& view,
                  std::string_view topic, std::int32_t partition) {
  if (!caller.may(operation, metadata::Resource::kTopic, topic)) {
    return {.log = nullptr, .error = KafkaError::kTopicAuthorizationFailed};
  }
  FoundLog found{.log = find_log(view, topic, partition)};
  if (!found.log) found.error = KafkaError::kUnknownTopicOrPartition;
  return found;
}

std::int32_t leader_epoch(const metadata::TopicInfo& log, Offset offset) {
  const metadata::SegmentInfo* const segment = log.holding(offset);
  return static_cast<std::int32_t>((segment != nullptr ? *segment : log.segments.front()).id.value());
}

std::int32_t leader_epoch(const metadata::TopicInfo& log) { return static_cast<std::int32_t>(log.last().id.value()); }

}  // namespace walrus::kafka
