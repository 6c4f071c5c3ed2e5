#include "kafka/handlers/configs.h"

#include <set>
#include <string>
#include <utility>

#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "kafka/handlers/audited.h"
#include "kafka/handlers/joint_response.h"
#include "kafka/partitions.h"

namespace walrus::kafka {
namespace {

using metadata::Operation;
using metadata::Resource;

DescribeConfigsResponse::Config describe(const admin::TopicConfig& config, bool wants_synonyms) {
  const ConfigSource source = config.is_default ? ConfigSource::kDefault : ConfigSource::kTopic;
  DescribeConfigsResponse::Config described{
      .name = config.name, .value = config.value, .is_default = config.is_default, .source = source};
  if (wants_synonyms) described.synonyms = {{.name = config.name, .value = config.value, .source = source}};
  return described;
}

/// The change that a request wants; an error when it has an operation that is not served.
Result<admin::ConfigChange> change_of(const AlterConfigsRequest::Resource& resource) {
  admin::ConfigChange change{.replace_all = true};
  for (const auto& config : resource.configs) {
    if (config.value) change.set.emplace(config.name, *config.value);
  }
  return change;
}
Result<admin::ConfigChange> change_of(const IncrementalAlterConfigsRequest::Resource& resource) {
  admin::ConfigChange change;
  for (const auto& config : resource.configs) {
    if (config.operation == ConfigOperation::kSet && config.value) {
      change.set.emplace(config.name, *config.value);
    } else if (config.operation == ConfigOperation::kDelete) {
      change.unset.emplace_back(config.name);
    } else {
      return fail(ErrorCode::kInvalidArgument, std::string(config.name) + ": say its whole value");
    }
  }
  return change;
}

KafkaError config_error(ErrorCode code) {
  return code == ErrorCode::kInvalidArgument ? KafkaError::kInvalidConfig : write_error(code);
}

template <class Request>
void alter(const Context& context, const Caller& caller, const Kept<Request>& request, Responder responder) {
  AlterConfigsResponse outline;
  for (const auto& resource : request->resources) {
    outline.resources.push_back({.type = resource.type, .name = std::string(resource.name)});
  }
  refuse_repeated(outline.resources);
  auto one = [&context, request](const Caller& asking, AlterConfigsResponse& response, std::size_t i, Steps& steps) {
    AlterConfigsResponse::Resource& place = response.resources[i];
    if (place.error != KafkaError::kNone) return;
    if (place.type != ResourceType::kTopic || !valid_topic(place.name)) {
      return refuse(place, KafkaError::kInvalidRequest, "only topics have configs; a node has settings of walrusd");
    }
    const std::string what = "alter configs of topic " + place.name;
    if (!may_change(asking, Operation::kAlterConfigs, Resource::kTopic, place.name, what, place)) return;
    auto change = change_of(request->resources[i]);
    if (!change) {
      refuse(place, config_error(change.error().code), change.error().message());
    } else if (request->only_validate) {
      const metadata::TopicPtr topic = context.metadata.view()->find_topic(place.name);
      const auto plan = topic ? admin::plan_configs(*topic, *change) : fail(ErrorCode::kTopicNotFound);
      if (!plan) refuse(place, config_error(plan.error().code), plan.error().message());
    } else {
      admin::configure_topic(context.metadata, place.name, *std::move(change),
                             [&place, what, user = asking.user, done = steps.call()](const auto& changed) {
                               audit(user, what, changed);
                               if (!changed) {
                                 refuse(place, config_error(changed.error().code), changed.error().message());
                               }
                               done();
                             });
    }
  };
  answer_in_steps(context, caller, std::move(outline), std::move(responder), request->resources.size(),
                  AtOnce::kChanges, one);
}

}  // namespace

void answer_describe_configs(const Context& context, const Caller& caller, Kept<DescribeConfigsRequest> request,
                             Responder responder) {
  auto one = [&context, request](const Caller& asking, DescribeConfigsResponse& response, std::size_t i, Steps&) {
    const DescribeConfigsRequest::Resource& asked = request->resources[i];
    auto& place = response.resources.emplace_back();
    place.type = asked.type;
    place.name = asked.name;
    const bool of_node = asked.type == ResourceType::kNode;
    const Status allowed = of_node ? asking.check(Operation::kDescribeConfigs, Resource::kCluster)
                                   : asking.check(Operation::kDescribeConfigs, Resource::kTopic, asked.name);
    if (!allowed) {
      return refuse(place, of_node ? KafkaError::kClusterAuthorizationFailed : KafkaError::kTopicAuthorizationFailed,
                    allowed.error().message());
    }
    if (of_node) return;
    const metadata::ViewPtr view = context.metadata.view();
    const metadata::TopicPtr topic = asked.type == ResourceType::kTopic ? find_log(*view, asked.name, 0) : nullptr;
    if (!topic) return refuse(place, KafkaError::kUnknownTopicOrPartition, "topic not found");
    std::set<std::string_view> keys;
    if (asked.keys) keys.insert(asked.keys->begin(), asked.keys->end());
    for (const admin::TopicConfig& config : admin::all_configs(*view, *topic)) {
      if (!asked.keys || keys.contains(config.name)) place.configs.push_back(describe(config, request->wants_synonyms));
    }
  };
  answer_in_steps(context, caller, DescribeConfigsResponse(), std::move(responder), request->resources.size(),
                  AtOnce::kLookups, one);
}

void answer_alter_configs(const Context& context, const Caller& caller, Kept<AlterConfigsRequest> request,
                          Responder responder) {
  alter(context, caller, request, std::move(responder));
}

void answer_incremental_alter_configs(const Context& context, const Caller& caller,
                                      Kept<IncrementalAlterConfigsRequest> request, Responder responder) {
  alter(context, caller, request, std::move(responder));
}

}  // namespace walrus::kafka
