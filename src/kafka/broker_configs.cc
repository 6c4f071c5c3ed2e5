#include "kafka/broker_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "base/limits.h"
#include "base/memory_pools.h"
#include "consumer_groups/group_members.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/partitions/resolved_settings.h"

namespace walrus::kafka {

std::vector<admin::TopicConfig> broker_configs(const Context& context) {
  using enum admin::ConfigType;
  const Options& own = context.options;
  std::vector<admin::TopicConfig> configs;
  const auto setting = [&](const char* name, admin::ConfigType type, const auto& value, std::string_view help) {
    configs.push_back({.name = name, .value = fmt::to_string(value), .type = type, .help = {help}});
  };
  const auto constant = [&](const char* name, admin::ConfigType type, const auto& value, std::string_view help) {
    setting(name, type, value, help);
    configs.back().is_default = true;
  };
  const auto in_ms = [](auto time) { return std::chrono::milliseconds(time).count(); };
  setting("auto.create.topics.enable", kBoolean, own.creates_topics,
          "Whether an unknown topic is created at its first use.");
  setting("broker.id", kInt, context.self.value(), "The id of this node.");
  setting("node.id", kInt, context.self.value(), "The id of this node.");
  if (!own.rack.empty()) setting("broker.rack", kString, own.rack, "The rack of this node.");
  setting("default.replication.factor", kInt, own.topic_defaults.replicas, "The replicas of a new topic.");
  setting("num.partitions", kInt, own.topic_defaults.partitions, "The partitions of a new topic.");
  setting("transaction.max.timeout.ms", kInt, own.max_transaction_timeout_ms,
          "The longest timeout that a transactional producer may ask for.");
  setting("transactional.id.expiration.ms", kInt, in_ms(own.retention_times.transactional_ids),
          "How long an unused transactional id is kept.");
  configs.back().is_default = own.retention_times.transactional_ids == limits::kTransactionalIdLife;
  setting("log.dirs", kList, own.directory, "The data directory of this node.");
  constant("inter.broker.protocol.version", kString, "4.4", "The version of Kafka whose clients and tools are served.");
  constant("delete.topic.enable", kBoolean, true, "Whether topics can be deleted.");
  constant("log.cleaner.enable", kBoolean, true, "Whether topics can be compacted.");
  constant("fetch.max.bytes", kInt, limits::kMaxReadBytes, "The most bytes in the response to a Fetch.");
  constant("socket.request.max.bytes", kInt, max_request_bytes(own.memory), "The largest request.");
  constant("group.coordinator.rebalance.protocols", kList, "classic,consumer,share",
           "The kinds of groups that are served.");
  setting("group.initial.rebalance.delay.ms", kInt, in_ms(own.initial_rebalance_delay),
          "How long a new classic group waits for more members.");
  configs.back().is_default = own.initial_rebalance_delay == limits::kInitialRebalanceDelay;
  constant("group.min.session.timeout.ms", kInt, in_ms(consumer_groups::kMinSessionTimeout),
           "The shortest session of a classic group's member.");
  constant("group.max.session.timeout.ms", kInt, in_ms(consumer_groups::kMaxSessionTimeout),
           "The longest session of a classic group's member.");
  constant("group.max.size", kInt, consumer_groups::kMaxMembers, "The most members of a group.");
  constant("offset.metadata.max.bytes", kInt, metadata::kMaxPositionMetadataBytes,
           "The most bytes of metadata with a committed offset.");
  constexpr std::chrono::milliseconds kLongest = std::chrono::minutes(INT32_MAX);
  setting("offsets.retention.minutes", kInt,
          std::chrono::ceil<std::chrono::minutes>(std::min(own.retention_times.offsets.value_or(kLongest), kLongest))
              .count(),
          "How long the offsets of an unused group are kept.");
  configs.back().is_default = !own.retention_times.offsets;
  const metadata::ViewPtr view = context.metadata.view();
  for (admin::TopicConfig& config :
       admin::all_configs(*view, {}, own.topic_defaults.replicas, own.topic_defaults, view->cluster_defaults())) {
    if (config.help.broker_name.empty()) continue;
    config.is_default = !config.is_cluster_wide && config.value == admin::find_config(config.name)->value;
    config.name = config.help.broker_name;
    configs.push_back(std::move(config));
  }
  std::ranges::sort(configs, {}, &admin::TopicConfig::name);
  return configs;
}

bool is_hidden(const admin::TopicConfig& config) {
  return metadata::is_walrus_config(config.name) && config.source() == "default";
}

ConfigSource source_of(const admin::TopicConfig& config, ConfigSource if_set) {
  if (config.is_cluster_wide) return ConfigSource::kCluster;
  if (config.is_of_creation) return ConfigSource::kNode;
  return config.is_default ? ConfigSource::kDefault : if_set;
}

}  // namespace walrus::kafka
