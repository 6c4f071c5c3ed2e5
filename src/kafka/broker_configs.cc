#include "kafka/broker_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/limits.h"
#include "consumer_groups/group_members.h"
#include "kafka/config_help.h"
#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::kafka {

std::vector<admin::TopicConfig> broker_configs(const Context& context) {
  using enum admin::ConfigType;
  const Options& own = context.options;
  std::vector<admin::TopicConfig> configs;
  const auto setting = [&](const char* name, admin::ConfigType type, const auto& value) {
    configs.push_back({.name = name, .value = fmt::to_string(value), .type = type});
  };
  const auto constant = [&](const char* name, admin::ConfigType type, const auto& value) {
    setting(name, type, value);
    configs.back().is_default = true;
  };
  const auto in_ms = [](auto time) { return std::chrono::milliseconds(time).count(); };
  setting("auto.create.topics.enable", kBoolean, own.creates_topics);
  setting("broker.id", kInt, context.self.value());
  setting("node.id", kInt, context.self.value());
  if (!own.rack.empty()) setting("broker.rack", kString, own.rack);
  setting("default.replication.factor", kInt, own.topic_defaults.replicas);
  setting("num.partitions", kInt, own.topic_defaults.partitions);
  setting("transaction.max.timeout.ms", kInt, own.max_transaction_timeout_ms);
  constant("transactional.id.expiration.ms", kInt, in_ms(limits::kTransactionalIdLife));
  setting("log.dirs", kList, own.directory);
  constant("delete.topic.enable", kBoolean, true);
  constant("log.cleaner.enable", kBoolean, true);
  constant("fetch.max.bytes", kInt, limits::kMaxReadBytes);
  constant("socket.request.max.bytes", kInt, limits::kMaxKafkaFrameBytes);
  constant("group.coordinator.rebalance.protocols", kList, "classic,consumer,share");
  constant("group.initial.rebalance.delay.ms", kInt, in_ms(consumer_groups::kInitialRebalanceDelay));
  constant("group.min.session.timeout.ms", kInt, in_ms(consumer_groups::kMinSessionTimeout));
  constant("group.max.session.timeout.ms", kInt, in_ms(consumer_groups::kMaxSessionTimeout));
  constant("group.max.size", kInt, consumer_groups::kMaxMembers);
  constant("offset.metadata.max.bytes", kInt, metadata::kMaxPositionMetadataBytes);
  constant("offsets.retention.minutes", kInt, std::chrono::minutes(limits::kConsumerPositionLife).count());
  for (admin::TopicConfig& config :
       admin::all_configs(*context.metadata.view(), {}, own.topic_defaults.replicas, own.topic_defaults)) {
    const std::string_view name = find_config_help(config.name)->broker_name;
    if (name.empty()) continue;
    config.is_default = config.value == admin::find_config(config.name)->value;
    config.name = name;
    configs.push_back(std::move(config));
  }
  std::ranges::sort(configs, {}, &admin::TopicConfig::name);
  return configs;
}

}  // namespace walrus::kafka
