#include "admin/cluster_defaults.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <string>
#include <utility>

#include "admin/known_configs.h"
#include "admin/topic_configs.h"
#include "base/text_encoding.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::admin {
namespace {

/// The topic config of which `broker_config` is the default.
Result<std::string> topic_config_of(std::string_view broker_config) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} cannot be set for the cluster: {}", printable(broker_config.substr(0, 100)), why));
  };
  if (broker_config.starts_with("log.flush.")) return refuse("walrusd's --fsync decides when records are synced");
  const std::span<const KnownConfig> all = known_configs();
  const auto found = std::ranges::find(all, broker_config, [](const KnownConfig& one) { return one.help.broker_name; });
  if (found != all.end() && !broker_config.empty()) return std::string(found->name);
  if (broker_config == "log.retention.hours" || broker_config == "log.retention.minutes") {
    return refuse("use log.retention.ms");
  }
  if (const KnownConfig* const meant = find_config(broker_config); meant && !meant->help.broker_name.empty()) {
    return refuse(fmt::format("use {}", meant->help.broker_name));
  }
  return refuse("only the defaults of topic configs can, such as log.retention.ms; a node has settings of walrusd");
}

Result<metadata::Command> plan_cluster_defaults(const metadata::View& view, const ConfigChange& change,
                                                const TopicDefaults& node_defaults) {
  if (!change.append.empty() || !change.subtract.empty()) {
    return fail(ErrorCode::kInvalidArgument, "set the whole value of a cluster-wide default");
  }
  const metadata::TopicConfigs before = metadata::with_defaults({}, view.cluster_defaults());
  metadata::TopicConfigs wanted = change.replace_all ? metadata::TopicConfigs() : before;
  for (const auto& [broker_config, value] : change.set) {
    WALRUS_ASSIGN(const std::string name, topic_config_of(broker_config));
    wanted[name] = value;
  }
  for (const std::string& broker_config : change.unset) {
    if (const Result<std::string> name = topic_config_of(broker_config)) wanted.erase(*name);
  }
  WALRUS_ASSIGN(const metadata::TopicConfigs after,
                checked_configs(std::move(wanted), node_defaults.replicas, before, metadata::has_bucket(view)));
  if (const auto policy = after.find("cleanup.policy"); policy != after.end() && policy->second != "delete") {
    return fail(ErrorCode::kInvalidArgument,
                "log.cleanup.policy can only be delete: set cleanup.policy on each topic that is to be compacted");
  }
  metadata::Command command;
  if (after == before) return command;
  metadata::SetClusterDefaults& set = *command.mutable_set_cluster_defaults();
  metadata::write_configs(after, *set.mutable_configs());
  metadata::write_configs(before, *set.mutable_expected());
  *set.mutable_node_defaults() = metadata::to_settings(options_from({}, node_defaults));
  WALRUS_TRY(metadata::allowed_at(view.level(), command));
  return command;
}

}  // namespace

bool can_be_cluster_wide(std::string_view broker_config) { return topic_config_of(broker_config).has_value(); }

Result<ConfigChange> as_broker_configs(const TopicChange& change) {
  if (change.partitions || change.replicas) {
    return fail(ErrorCode::kInvalidArgument, "the defaults of partitions and replicas are settings of walrusd");
  }
  const auto broker_name = [](const std::string& name) {
    const KnownConfig* const known = find_config(name);
    return known != nullptr && !known->help.broker_name.empty() ? std::string(known->help.broker_name) : name;
  };
  WALRUS_ASSIGN(const ConfigChange given, change.with_aliased());
  ConfigChange renamed;
  for (const auto& [name, value] : given.set) renamed.set[broker_name(name)] = value;
  for (const std::string& name : given.unset) {
    WALRUS_TRY(topic_config_of(renamed.unset.emplace_back(broker_name(name))));
  }
  return renamed;
}

io::Flow<Status> alter_cluster_defaults(Call call, ConfigChange change, TopicDefaults node_defaults) {
  WALRUS_CO_TRY(co_await current_view(call, access::Action::kAlterClusterConfigs));
  const auto plan = [&](const metadata::View& view) -> Result<metadata::Command> {
    WALRUS_ASSIGN(metadata::Command command, plan_cluster_defaults(view, change, node_defaults));
    WALRUS_ASSIGN(const auto before, metadata::read_configs(command.set_cluster_defaults().expected()));
    WALRUS_ASSIGN(const auto after, metadata::read_configs(command.set_cluster_defaults().configs()));
    call.values = changed_values(before, after);
    return command;
  };
  const Status outcome = co_await propose(call, plan, OnConflict::kPlanAgain);
  co_return call.audited(outcome);
}

}  // namespace walrus::admin
