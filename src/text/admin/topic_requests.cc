// REGISTER, CREATE, TOPICS, DESCRIBE, SETTINGS, DEFAULTS, ALTER, TRIM, DELETE and RECOVER.
#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "admin/cluster_defaults.h"
#include "admin/topics.h"
#include "api/shared_forms.h"
#include "metadata/state/mirrors/mirrors.h"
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
    if (topic->deleted_at != 0) list.back()["being_deleted"] = true;
  }
  const Json total = page.total ? Json(*page.total) : Json(nullptr);
  return api::json_text({{"topics", std::move(list)}, {"more", page.more}, {"total", total}});
}

Result<std::string> partition_json(const metadata::View& view, const std::string& name, bool only_partition) {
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
  if (topic.deleted_at != 0) json["being_deleted"] = true;
  if (metadata::has_unconfirmed_configs(view, topic)) json["unconfirmed_configs"] = true;
  if (topic.options.compacted) json["compaction"] = api::compaction_json(*partition);
  if (partition->index == 0 && topic.partitions > 1 && !only_partition) {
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

TextFlow list_or_change_defaults(const admin::Call& call, std::string_view text, admin::TopicDefaults defaults) {
  if (text.empty()) {
    WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                     co_await admin::current_view(call, access::Action::kDescribeCluster));
    co_return api::json_text({{"settings", api::cluster_defaults_json(*view, defaults)}});
  }
  const auto options = protocol::parse_topic_options(text);
  if (!options && options.error().code == ErrorCode::kInvalidTopicName) {
    co_return fail(ErrorCode::kInvalidArgument, "DEFAULTS takes name=value");
  }
  WALRUS_CO_TRY(options);
  WALRUS_CO_ASSIGN(admin::ConfigChange change,
                   admin::as_broker_configs(api::change_from(*options, protocol::parse_topic_configs(text))));
  co_return plain_ok(co_await admin::alter_cluster_defaults(call, std::move(change), defaults));
}

}  // namespace

TextFlow execute_topic_request(const admin::Call& call, const protocol::Request& request, admin::TopicDefaults defaults,
                               io::Loop& loop) {
  const std::string name(request.topic);
  const admin::TopicChange change =
      api::change_from(request.get<protocol::TopicOptions>(), protocol::parse_topic_configs(request.payload));
  switch (request.verb) {
    case protocol::Verb::kRegister:
    case protocol::Verb::kCreate: {
      admin::NewTopic topic = api::new_topic(name, change);
      topic.if_missing = true;
      topic.must_match = request.verb == protocol::Verb::kCreate;
      co_return plain_ok(co_await admin::create_topic(call, std::move(topic), defaults));
    }
    case protocol::Verb::kSettings: {
      WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                       co_await admin::current_view(call, access::Action::kDescribeTopicConfigs, name));
      const metadata::PartitionPtr partition = view->find_partition(name);
      if (!partition) co_return fail(ErrorCode::kTopicNotFound);
      co_return api::json_text({{"settings", api::settings_json(*view, *partition->topic, defaults)}});
    }
    case protocol::Verb::kDefaults:
      co_return co_await list_or_change_defaults(call, request.payload, defaults);
    case protocol::Verb::kTopics: {
      WALRUS_CO_ASSIGN(
          const admin::TopicPage page,
          co_await admin::list_topics(call, std::string(request.name), request.get<protocol::TopicPage>().max));
      co_return topics_json(page);
    }
    case protocol::Verb::kDescribe: {
      WALRUS_CO_ASSIGN(const metadata::ViewPtr view,
                       co_await admin::current_view(call, access::Action::kDescribeTopic, name));
      co_return partition_json(*view, name, request.names_first_partition);
    }
    case protocol::Verb::kAlter:
      co_return plain_ok(co_await admin::alter_topic(call, name, change, defaults));
    case protocol::Verb::kTrim: {
      const admin::RecordDeletion deletion{.partition = name, .before = request.get<protocol::TrimOptions>().before};
      WALRUS_CO_ASSIGN(const Offset start, co_await admin::delete_records(call, deletion));
      co_return std::to_string(start.value());
    }
    case protocol::Verb::kDelete: {
      const admin::TopicDeletion deletion{.name = name,
                                          .skips_backup = request.get<protocol::DeleteOptions>().skips_backup};
      co_return plain_ok(co_await admin::delete_topic(call, deletion, loop));
    }
    default:
      co_return plain_ok(co_await admin::recover_partition(call, name));
  }
}

}  // namespace walrus::text
