// REGISTER, TOPICS, DESCRIBE, ALTER, TRIM, DELETE and RECOVER.
#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <utility>

#include "admin/topics.h"
#include "api/shared_forms.h"
#include "metadata/state/nodes/health.h"
#include "text/admin/requests.h"

namespace walrus::text {
namespace {

using Json = nlohmann::ordered_json;

/// Leader and offsets are those of partition 0.
std::string topics_json(const admin::TopicPage& page) {
  auto list = Json::array();
  for (const metadata::TopicPtr& topic : page.topics) {
    const metadata::PartitionPtr first = page.view->find_partition(*topic, 0);
    std::size_t segments = 0;
    std::uint64_t bytes = 0;
    auto copies_up = metadata::replicas_up(*page.view, *first);
    for (std::uint32_t index = 0; index < topic->partitions; ++index) {
      const metadata::PartitionPtr partition = page.view->find_partition(*topic, index);
      segments += partition->segments.size();
      bytes += partition->segments.bytes();
      if (index > 0) copies_up = std::min(copies_up, metadata::replicas_up(*page.view, *partition));
    }
    list.push_back({{"topic", topic->name},
                    {"segments", segments},
                    {"replicas", topic->replicas_wanted},
                    {"leader_node", first->last().leader.value()},
                    {"start_offset", first->start().value()},
                    {"sealed_end_offset", first->last().base.value()},
                    {"sealed_bytes", bytes},
                    {"copies_up", copies_up}});
    if (topic->partitions > 1) list.back()["partitions"] = topic->partitions;
  }
  const Json total = page.total ? Json(*page.total) : Json(nullptr);
  return api::json_text({{"topics", std::move(list)}, {"more", page.more}, {"total", total}});
}

Result<std::string> partition_json(const metadata::View& view, const std::string& name) {
  const metadata::PartitionPtr partition = view.find_partition(name);
  if (!partition) return fail(ErrorCode::kTopicNotFound);
  const metadata::TopicInfo& topic = *partition->topic;
  auto segments = Json::array();
  for (const metadata::SegmentInfo& segment : partition->segments) segments.push_back(api::segment_json(segment));
  Json json{{"topic", name},
            {"topic_id", partition->id.value()},
            {"options", api::options_json(topic)},
            {"start_offset", partition->start().value()},
            {"committed_cursor", view.shared_cursor(*partition).value()},
            {"segments", std::move(segments)}};
  if (topic.options.compacted) json["compaction"] = api::compaction_json(*partition);
  if (partition->index == 0 && topic.partitions > 1) {
    json["partitions"] = topic.partitions;
    for (std::uint32_t index = 0; index < topic.partitions; ++index) {
      json["partition_leaders"].push_back(view.find_partition(topic, index)->last().leader.value());
    }
  }
  for (std::uint32_t index = 0; index < topic.partitions; ++index) {
    const metadata::PartitionPtr one = view.find_partition(topic, index);
    if (view.transaction_floor(*one)) json["partitions_in_transactions"].push_back(one->name);
  }
  return api::json_text(json);
}

}  // namespace

TextFlow execute_topic_request(const admin::Call& call, const protocol::Request& request,
                               admin::TopicDefaults defaults) {
  const std::string name(request.topic);
  const auto options = request.get<protocol::TopicOptions>();
  WALRUS_CO_ASSIGN(const admin::TopicChange change,
                   api::change_from(options, protocol::parse_topic_configs(request.payload)));
  switch (request.verb) {
    case protocol::Verb::kRegister: {
      admin::NewTopic topic{.name = name,
                            .partitions = options.partitions,
                            .replicas = options.replicas,
                            .segment_entries = options.segment_entries.value_or(0),
                            .settings = change.settings,
                            .configs = change.configs ? change.configs->set : metadata::TopicConfigs(),
                            .rotates_leader = true,
                            .if_missing = true};
      co_return plain_ok(co_await admin::create_topic(call, std::move(topic), defaults));
    }
    case protocol::Verb::kTopics: {
      WALRUS_CO_ASSIGN(
          const admin::TopicPage page,
          co_await admin::list_topics(call, std::string(request.name), request.get<protocol::TopicPage>().max));
      co_return topics_json(page);
    }
    case protocol::Verb::kDescribe: {
      WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                       co_await admin::current_view(call, access::Action::kDescribeTopic, name));
      co_return partition_json(*view, name);
    }
    case protocol::Verb::kAlter:
      if (change.configs && options != protocol::TopicOptions{}) {
        co_return fail(ErrorCode::kInvalidArgument,
                       "ALTER changes either options or Kafka's configs: send one request for each");
      }
      co_return plain_ok(co_await admin::alter_topic(call, name, change, defaults));
    case protocol::Verb::kTrim: {
      const admin::RecordDeletion deletion{.partition = name, .before = request.get<protocol::TrimOptions>().before};
      WALRUS_CO_ASSIGN(const Offset start, co_await admin::delete_records(call, deletion));
      co_return std::to_string(start.value());
    }
    case protocol::Verb::kDelete:
      co_return plain_ok(co_await admin::delete_topic(call, name, std::nullopt));
    default:
      co_return plain_ok(co_await admin::recover_partition(call, name));
  }
}

}  // namespace walrus::text
