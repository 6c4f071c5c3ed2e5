#include "kafka/handlers/configs.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "admin/cluster_defaults.h"
#include "admin/group_configs.h"
#include "admin/mirrored_options.h"
#include "admin/reversals.h"
#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "kafka/broker_configs.h"
#include "kafka/brokers.h"
#include "kafka/handlers/admin_call.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/partitions/resolved_settings.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

// Describing.

DescribeConfigsResponse::Config describe(const admin::TopicConfig& config, ResourceType of) {
  const bool of_node = of == ResourceType::kNode;
  const ConfigSource if_set = of_node                      ? ConfigSource::kNode
                              : of == ResourceType::kGroup ? ConfigSource::kGroup
                                                           : ConfigSource::kTopic;
  return {.name = config.name,
          .value = config.value,
          // Tools that copy configs to Apache Kafka leave out the read-only ones.
          .read_only = (of_node && !config.is_cluster_wide) || metadata::is_walrus_config(config.name),
          .is_default = config.is_default,
          .source = source_of(config, if_set),
          .type = static_cast<std::int8_t>(config.type)};
}

/// The configs of a topic or group for which none is set.
std::vector<admin::TopicConfig> default_configs(const Context& context, ResourceType of) {
  const metadata::ViewPtr view = context.metadata.view();
  const admin::TopicDefaults& defaults = context.options.topic_defaults;
  if (of == ResourceType::kTopic) {
    return admin::all_configs(*view, {}, defaults.replicas, defaults, view->cluster_defaults());
  }
  return of == ResourceType::kGroup ? admin::all_group_configs(*view, "") : std::vector<admin::TopicConfig>();
}

/// Adds the value that is set, then the broker config that would apply otherwise: tools show that as the default.
void add_synonyms(DescribeConfigsResponse::Config& config, std::span<const admin::TopicConfig> defaults) {
  if (!config.is_default || defaults.empty()) {
    config.synonyms.push_back({.name = config.name, .value = config.value, .source = config.source});
  }
  const auto fallback = std::ranges::find(defaults, config.name, &admin::TopicConfig::name);
  if (fallback == defaults.end() || fallback->help.broker_name.empty()) return;
  config.synonyms.push_back(
      {.name = std::string(fallback->help.broker_name),
       .value = config.is_default ? config.value : fallback->value,
       .source = config.is_default ? config.source : source_of(*fallback, ConfigSource::kDefault)});
}

/// On an error, sets it in `resource_response` and returns no configs.
std::vector<admin::TopicConfig> configs_of_resource(const Context& context, const Caller& caller,
                                                    const std::set<std::string_view>& keys,
                                                    DescribeConfigsResponse::Resource& resource_response) {
  const metadata::ViewPtr view = context.metadata.view();
  const admin::TopicDefaults& defaults = context.options.topic_defaults;
  if (resource_response.type == ResourceType::kTopic) {
    const FoundTopic found = find_topic(caller, Operation::kDescribeConfigs, *view, resource_response.name);
    if (found.topic) {
      auto configs = admin::all_configs(*view, *found.topic, defaults);
      std::erase_if(configs, [&](const auto& one) { return is_hidden(one) && !keys.contains(one.name); });
      if (keys.contains(admin::kOptionsConfig)) configs.push_back(admin::options_config(*found.topic));
      if (keys.contains(admin::kPromotionConfig)) configs.push_back(admin::promotion_config(*view, *found.topic));
      return configs;
    }
    const bool invalid = found.error == KafkaError::kUnknownTopicOrPartition && !valid_topic(resource_response.name);
    refuse(resource_response, invalid ? KafkaError::kInvalidTopic : found.error, found.message);
  } else if (resource_response.type == ResourceType::kGroup) {
    const Status may = caller.check(Operation::kDescribeConfigs, Resource::kGroup, resource_response.name);
    if (may && !resource_response.name.empty()) return admin::all_group_configs(*view, resource_response.name);
    if (may) {
      refuse(resource_response, KafkaError::kInvalidRequest, "the name of the group is empty");
    } else {
      refuse(resource_response, KafkaError::kGroupAuthorizationFailed, may.error().message());
    }
  } else if (resource_response.type != ResourceType::kNode) {
    refuse(resource_response, KafkaError::kInvalidRequest, "only topics, groups and brokers have configs");
  } else if (const Status allowed = caller.check(Operation::kDescribeConfigs, Resource::kCluster); !allowed) {
    refuse(resource_response, allowed.error());
  } else if (resource_response.name == std::to_string(context.self.value())) {
    return broker_configs(context);
  } else if (resource_response.name.empty()) {  // an empty name means the cluster-wide defaults
    std::vector<admin::TopicConfig> configs = broker_configs(context);
    std::erase_if(configs, [](const admin::TopicConfig& config) { return !config.is_cluster_wide; });
    return configs;
  } else {
    refuse(resource_response, KafkaError::kInvalidRequest, "this is node " + std::to_string(context.self.value()));
  }
  return {};
}

// Altering.

/// Fails only for a malformed request; the configs themselves are validated later.
Result<admin::ConfigChange> change_of(const AlterConfigsRequest::Resource& resource) {
  admin::ConfigChange change{.replace_all = true};
  for (const auto& config : resource.configs) {
    if (!config.value) return fail(ErrorCode::kInvalidArgument, std::string(config.name) + " has no value");
    change.set.emplace(config.name, *config.value);
  }
  return change;
}
Result<admin::ConfigChange> change_of(const IncrementalAlterConfigsRequest::Resource& resource) {
  admin::ConfigChange change;
  for (const auto& config : resource.configs) {
    if (config.operation == ConfigOperation::kDelete) {
      change.unset.emplace_back(config.name);
      continue;
    }
    metadata::TopicConfigs* const to = config.operation == ConfigOperation::kSet        ? &change.set
                                       : config.operation == ConfigOperation::kAppend   ? &change.append
                                       : config.operation == ConfigOperation::kSubtract ? &change.subtract
                                                                                        : nullptr;
    if (to == nullptr || !config.value) {
      return fail(ErrorCode::kInvalidArgument, std::string(config.name) + " has no value, or an unknown operation");
    }
    to->emplace(config.name, *config.value);
  }
  return change;
}

Result<admin::ConfigChange> checked_change_of(const auto& resource) {
  std::set<std::string_view> names;
  for (const auto& config : resource.configs) {
    if (!names.insert(config.name).second) {
      return fail(ErrorCode::kInvalidArgument, std::string(config.name) + " is there twice");
    }
  }
  return change_of(resource);
}

void note_config_outcome(AlterConfigsResponse::Resource& resource_response, const Status& changed) {
  if (!changed && changed.error().code == ErrorCode::kInvalidArgument) {
    return refuse(resource_response, KafkaError::kInvalidConfig, changed.error().message());
  }
  note_outcome(resource_response, changed, true);
}

io::Flow<> alter_group(admin::Call call, admin::ConfigChange change,
                       AlterConfigsResponse::Resource& resource_response) {
  call.group = resource_response.name;
  if (const Status allowed = call.authorize(access::Action::kAlterGroupConfigs); !allowed) {
    co_return refuse(resource_response, KafkaError::kGroupAuthorizationFailed, allowed.error().message());
  }
  if (call.group.empty() || call.group.size() > metadata::kMaxConsumerGroupBytes) {
    co_return refuse(resource_response, KafkaError::kInvalidRequest, "the name of a group has 1 to 1,024 bytes");
  }
  note_config_outcome(resource_response, co_await admin::alter_group_configs(call, std::move(change)));
}

bool is_replication_throttle(std::string_view name) {
  return name == "leader.replication.throttled.rate" || name == "follower.replication.throttled.rate" ||
         name == "replica.alter.log.dirs.io.max.bytes.per.second";
}

io::Flow<> alter_cluster(const Context& context, const Caller& caller, admin::ConfigChange change, bool only_validate,
                         AlterConfigsResponse::Resource& resource_response) {
  // The audit line has the values, because one of them can delete records in every topic. It leaves out other configs,
  // which may be passwords.
  std::string line = change.replace_all ? "replace cluster-wide defaults" : "alter cluster-wide defaults";
  for (const auto& [name, value] : change.set) {
    if (admin::can_be_cluster_wide(name)) line += fmt::format(" {}={}", name, value.substr(0, 32));
  }
  for (const std::string& name : change.unset) {
    if (admin::can_be_cluster_wide(name)) line += fmt::format(" {}=", name);
  }
  const admin::Call call = admin_call(context, caller, std::move(line), only_validate);
  note_outcome(resource_response,
               co_await admin::alter_cluster_defaults(call, std::move(change), context.options.topic_defaults));
}

/// No config of a single node can be set. Deleting its throttles succeeds, since it has none: kafka-reassign-partitions
/// does that after each reassignment.
void alter_node(const Context& context, const Caller& caller, const admin::ConfigChange& change,
                AlterConfigsResponse::Resource& resource_response) {
  const admin::Call call = admin_call(context, caller, "alter configs");
  if (!authorize_first(call, access::Action::kAlterClusterConfigs, {}, resource_response)) return;
  const bool of_node = resource_response.type == ResourceType::kNode;
  if (of_node && std::ranges::any_of(std::views::keys(change.set), is_replication_throttle)) {
    return refuse(resource_response, KafkaError::kInvalidRequest,
                  "replication cannot be throttled, since repair already yields to clients: leave out the throttle");
  }
  const bool only_deletes =
      !change.unset.empty() && change.set.empty() && change.append.empty() && change.subtract.empty();
  if (of_node && only_deletes && std::ranges::all_of(change.unset, is_replication_throttle)) return;
  if (of_node && std::ranges::any_of(std::views::keys(change.set), admin::can_be_cluster_wide)) {
    return refuse(resource_response, KafkaError::kInvalidRequest,
                  "the defaults of topic configs can only be set for all nodes: use --entity-default");
  }
  refuse(resource_response, KafkaError::kInvalidRequest,
         "only those of topics and groups can be changed; a node has settings of walrusd");
}

io::Flow<> alter_one(const Context& context, const Caller& caller, Result<admin::ConfigChange> change,
                     bool only_validate, AlterConfigsResponse::Resource& resource_response) {
  if (resource_response.error != KafkaError::kNone) co_return;
  if (!change) co_return refuse(resource_response, change.error());
  if (resource_response.type == ResourceType::kGroup) {
    co_return co_await alter_group(
        admin_call(context, caller, "alter configs of group " + resource_response.name, only_validate),
        *std::move(change), resource_response);
  }
  if (resource_response.type == ResourceType::kNode && resource_response.name.empty()) {
    co_return co_await alter_cluster(context, caller, *std::move(change), only_validate, resource_response);
  }
  if (resource_response.type != ResourceType::kTopic) co_return alter_node(context, caller, *change, resource_response);
  const admin::Call call =
      admin_call(context, caller, "alter configs of topic " + resource_response.name, only_validate);
  if (!authorize_first(call, access::Action::kAlterTopicConfigs, resource_response.name, resource_response)) co_return;
  if (!valid_topic(resource_response.name)) {
    co_return refuse(resource_response,
                     resource_response.name.empty() ? KafkaError::kInvalidRequest : KafkaError::kInvalidTopic,
                     "no topic has such a name");
  }
  const Status changed = co_await admin::alter_topic(call, resource_response.name, {.configs = *std::move(change)},
                                                     context.options.topic_defaults);
  note_config_outcome(resource_response, changed);
}

template <class Request>
io::Flow<> alter(const Context& context, const Caller& caller, const Request& request, Responder responder) {
  AlterConfigsResponse response;
  for (const auto& resource : request.resources) {
    response.resources.push_back({.type = resource.type, .name = std::string(resource.name)});
  }
  refuse_repeated(response.resources);
  const auto one = [&](std::size_t i) {
    return alter_one(context, caller, checked_change_of(request.resources[i]), request.only_validate,
                     response.resources[i]);
  };
  if (co_await for_each_change(context, caller, request.resources.size(), Concurrency::kChanges, one)) {
    responder.send(response);
  }
}

}  // namespace

io::Flow<> handle_describe_configs(const Context& context, const Caller& caller, const DescribeConfigsRequest& request,
                                   Responder responder) {
  DescribeConfigsResponse response;
  const auto one = [&](std::size_t i) {
    const DescribeConfigsRequest::Resource& resource_request = request.resources[i];
    auto& resource_response = response.resources.emplace_back();
    resource_response.type = resource_request.type;
    resource_response.name = resource_request.name;
    std::set<std::string_view> keys;
    if (resource_request.keys) keys.insert(resource_request.keys->begin(), resource_request.keys->end());
    const auto defaults =
        request.wants_synonyms ? default_configs(context, resource_request.type) : std::vector<admin::TopicConfig>();
    for (const admin::TopicConfig& config : configs_of_resource(context, caller, keys, resource_response)) {
      if (!keys.empty() && !keys.contains(config.name)) continue;
      auto& described = resource_response.configs.emplace_back(describe(config, resource_request.type));
      if (request.wants_synonyms) add_synonyms(described, defaults);
      const std::string_view documentation = config.help.documentation;
      if (request.wants_documentation && !documentation.empty()) described.documentation = documentation;
    }
  };
  if (co_await for_each_item(context, caller, request.resources.size(), Concurrency::kLookups, one)) {
    responder.send(response);
  }
}

io::Flow<> handle_alter_configs(const Context& context, const Caller& caller, const AlterConfigsRequest& request,
                                Responder responder) {
  return alter(context, caller, request, std::move(responder));
}

io::Flow<> handle_incremental_alter_configs(const Context& context, const Caller& caller,
                                            const IncrementalAlterConfigsRequest& request, Responder responder) {
  return alter(context, caller, request, std::move(responder));
}

void handle_list_config_resources(const Context& context, const Caller& caller,
                                  const ListConfigResourcesRequest& request, Responder responder) {
  using enum ResourceType;
  if (!caller.check(Operation::kDescribeConfigs, Resource::kCluster)) {
    return responder.send(ListConfigResourcesResponse{.error = KafkaError::kClusterAuthorizationFailed});
  }
  std::set<ResourceType> types(request.types.begin(), request.types.end());
  const std::set known = {kTopic, kNode, kLogger, kClientMetrics, kGroup};
  if (!std::ranges::includes(known, types)) {
    return responder.send(ListConfigResourcesResponse{.error = KafkaError::kUnsupportedVersion});
  }
  if (types.empty() && responder.version() > 0) types = known;
  ListConfigResourcesResponse response;
  const metadata::ViewPtr view = context.metadata.view();
  if (types.contains(kTopic)) {
    each_topic(*view, [&](const metadata::TopicPtr& topic) { response.resources.push_back({topic->name, kTopic}); });
  }
  for (std::size_t i = 0; types.contains(kGroup) && i < metadata::View::kStripes; ++i) {
    for (const auto& [group, configs] : view->stripe(i).group_configs) response.resources.push_back({group, kGroup});
  }
  for (const NodeId node : std::views::keys(view->nodes())) {
    if (!types.contains(kNode) || !find_live_broker(context, caller, *view, node)) continue;
    response.resources.push_back({std::to_string(node.value()), kNode});
  }
  responder.send(response);
}

}  // namespace walrus::kafka
