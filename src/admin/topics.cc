#include "admin/topics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "admin/mirrored_options.h"
#include "admin/mirrors.h"
#include "admin/topic_configs.h"
#include "base/limits.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/partitions/topic_settings.h"

namespace walrus::admin {
namespace {

using access::Action;
using metadata::Command;
using metadata::View;

Status change_list(metadata::TopicConfigs& configs, const std::string& name, std::string_view items, bool appends) {
  const KnownConfig* const known = find_config(name);
  if (known == nullptr || known->type != ConfigType::kList) {
    return fail(ErrorCode::kInvalidArgument, name + " is no list: set its whole value");
  }
  std::string& value = configs.try_emplace(name, known->value).first->second;
  std::vector<std::string_view> list = list_items(value);
  for (const std::string_view item : list_items(items.substr(0, limits::kMaxTopicConfigBytes + 1))) {
    if (!appends) std::erase(list, item);
    if (appends && !item.empty()) list.push_back(item);
  }
  value = fmt::to_string(fmt::join(list, ","));
  return {};
}

void add_defaults(const TopicDefaults& defaults, metadata::TopicSettings& settings) {
  if (!settings.has_fsync() && !defaults.fsync.always()) metadata::write_fsync(defaults.fsync, settings);
  if (!settings.has_retention_ms() && defaults.retention_ms != 0) settings.set_retention_ms(defaults.retention_ms);
  if (!settings.has_retention_bytes() && defaults.retention_bytes != 0) {
    settings.set_retention_bytes(defaults.retention_bytes);
  }
  if (!settings.has_max_message_bytes() && defaults.max_message_bytes != 0) {
    settings.set_max_message_bytes(defaults.max_message_bytes);
  }
}

/// Adds the retention that a user has chosen through options to `configs`, where no cluster-wide default replaces it.
metadata::TopicConfigs with_chosen_retention(const View& view, const metadata::TopicSettings& chosen,
                                             metadata::TopicConfigs configs) {
  if (!view.has(metadata::Feature::kClusterDefaults)) return configs;
  const metadata::TopicConfigs values = metadata::configs_of_options(
      {.retention_ms = chosen.retention_ms(), .retention_bytes = chosen.retention_bytes()});
  if (chosen.has_retention_ms()) configs["retention.ms"] = values.at("retention.ms");
  if (chosen.has_retention_bytes()) configs["retention.bytes"] = values.at("retention.bytes");
  return configs;
}

/// kInvalidTopicName for a name that is, or could become, that of a partition, or is one of Kafka's own.
Status check_new_name(std::string_view name) {
  if (name.empty() || name.size() > limits::kMaxTopicNameBytes) return fail(ErrorCode::kInvalidTopicName);
  if (is_internal_to_kafka(name)) {
    return fail(ErrorCode::kInvalidTopicName, fmt::format("{} is internal to Kafka; Walrus has no such topic", name));
  }
  const auto topic = metadata::topic_of_partition_name(name);
  if (!topic) return {};
  return fail(ErrorCode::kInvalidTopicName, fmt::format("{} is the name of a partition of {}", name, *topic));
}

Result<metadata::TopicConfigs> changed_configs(const metadata::TopicInfo& topic, const ConfigChange& change,
                                               const TopicDefaults& defaults, bool has_bucket) {
  const metadata::TopicConfigs before = configs_of(topic, defaults);
  metadata::TopicConfigs configs = change.replace_all ? metadata::TopicConfigs() : before;
  for (const auto& [name, value] : change.set) configs.insert_or_assign(name, value);
  for (const std::string& name : change.unset) configs.erase(name);
  for (const auto& [name, items] : change.append) WALRUS_TRY(change_list(configs, name, items, true));
  for (const auto& [name, items] : change.subtract) WALRUS_TRY(change_list(configs, name, items, false));
  return checked_configs(std::move(configs), topic.replicas_wanted, before, has_bucket);
}

Result<metadata::PartitionPtr> partition_named(const View& view, std::string_view name) {
  if (metadata::PartitionPtr partition = view.find_partition(name)) return partition;
  return fail(ErrorCode::kTopicNotFound);
}

Result<metadata::TopicPtr> topic_named(const View& view, std::string_view name) {
  WALRUS_ASSIGN(const metadata::PartitionPtr partition, partition_named(view, name));
  if (partition->index != 0) return fail(ErrorCode::kRefused, not_a_topic(*partition));
  return partition->topic;
}

TopicPage page_of(const Call& call, metadata::ViewPtr view, std::string_view after, std::uint32_t max) {
  const auto visible = [&](std::string_view name) {
    return call.authorizer == nullptr || call.authorizer->may_see_topic(*call.caller, name);
  };
  const bool sees_all = visible(metadata::kAny);
  std::map<std::string_view, metadata::TopicPtr> first;  // one more than `max`, if there are more
  for (const View::Stripe& stripe : view->stripes()) {
    for (auto it = stripe.partitions.upper_bound(after); it != stripe.partitions.end(); ++it) {
      if (first.size() > max && it->first > first.rbegin()->first) break;
      if (it->second->index != 0 || (!sees_all && !visible(it->first))) continue;
      first.emplace(it->first, it->second->topic);
      if (first.size() > max + 1) first.erase(std::prev(first.end()));
    }
  }
  TopicPage page{.view = std::move(view), .more = first.size() > max};
  if (sees_all) page.total = page.view->topic_count();
  for (auto& [name, topic] : first) {
    if (page.topics.size() < max) page.topics.push_back(std::move(topic));
  }
  return page;
}

/// The topic with the options and configs that the command sets.
Result<metadata::TopicInfo> with_options(metadata::TopicInfo topic, const metadata::SetTopicOptions& command) {
  WALRUS_TRY(metadata::apply_settings(command.settings(), topic.options));
  if (command.has_segment_entries()) topic.segment_entries = command.segment_entries();
  if (command.has_configs()) {
    WALRUS_ASSIGN(topic.configs, metadata::read_configs(command.configs()));
  }
  metadata::inherit_defaults(topic, topic.inherited);
  return topic;
}

/// Refuses a change of a mirrored topic that its mirror would undo.
Status check_not_followed(const View& view, const metadata::TopicInfo& topic, const metadata::TopicInfo& after,
                          const TopicDefaults& defaults) {
  const metadata::MirrorPtr mirror = metadata::find_mirror(view, topic.mirror);
  if (!mirror) return {};
  std::vector<std::pair<std::string, std::string>> changed;
  std::ranges::set_symmetric_difference(configs_of(topic, defaults), configs_of(after, defaults),
                                        std::back_inserter(changed));
  const auto refuse = [&](std::string_view name) {
    return fail(ErrorCode::kRefused, fmt::format("mirror {} copies {}: change it at the source", topic.mirror, name));
  };
  for (const auto& [name, value] : changed) {
    if (follows_config(mirror->config, name)) return refuse(name);
  }
  const std::string_view option = changed_mirrored_option(topic, after, mirror->config.keeps_deleted());
  if (!option.empty() && is_walrus_cluster(mirror->config.source_cluster())) return refuse(option);
  return {};
}

/// The topic that the command would create, without an id.
Result<metadata::TopicPtr> preview(const View& view, const Result<Command>& command) {
  if (!command) return fail(command.error());
  const metadata::SetPartitions& create = command->set_partitions();
  metadata::TopicInfo topic{.name = create.name(), .partitions = create.count(), .replicas_wanted = create.replicas()};
  WALRUS_TRY(metadata::apply_settings(create.settings(), topic.options));
  WALRUS_ASSIGN(topic.configs, metadata::read_configs(create.configs()));
  metadata::inherit_defaults(topic, view.cluster_defaults());
  return std::make_shared<const metadata::TopicInfo>(std::move(topic));
}

Result<Command> plan_growth(const View& view, const std::string& name, std::uint32_t partitions) {
  WALRUS_ASSIGN(const metadata::TopicPtr topic, topic_named(view, name));
  Command command;
  command.mutable_set_partitions()->set_name(name);
  command.mutable_set_partitions()->set_topic_id(topic->id.value());
  command.mutable_set_partitions()->set_count(partitions);
  return command;
}

Result<Command> plan_alteration(const View& view, const std::string& name, const TopicChange& change,
                                const TopicDefaults& defaults) {
  WALRUS_ASSIGN(const metadata::TopicPtr topic, topic_named(view, name));
  WALRUS_ASSIGN(Command command, plan_options(*topic, change, defaults, metadata::has_bucket(view)));
  if (const auto configs = with_chosen_retention(view, change.settings, topic->configs);
      !change.configs && configs != topic->configs) {
    metadata::write_configs(configs, *command.mutable_set_topic_options()->mutable_configs());
  }
  WALRUS_ASSIGN(const metadata::TopicInfo after, with_options(*topic, command.set_topic_options()));
  WALRUS_TRY(check_not_followed(view, *topic, after, defaults));
  // Tools set configs that a topic has already. A new options_version would cancel its compaction, and make its
  // segments count as older than the last change.
  if (change.configs && after.configs == topic->configs && after.options == topic->options) return Command();
  return command;
}

Result<Command> plan_trim(const View& view, const RecordDeletion& deletion) {
  WALRUS_ASSIGN(const metadata::PartitionPtr partition, partition_named(view, deletion.partition));
  if (deletion.id != PartitionId() && deletion.id != partition->id) return fail(ErrorCode::kTopicNotFound);
  if (deletion.high_watermark && partition->topic->effective.compact_only) {
    return fail(ErrorCode::kRefused, "cleanup.policy=compact keeps the newest record of each key");
  }
  if (deletion.high_watermark && deletion.before > *deletion.high_watermark) {
    return fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", *deletion.high_watermark));
  }
  Command command;
  command.mutable_trim_topic()->set_topic_id(partition->id.value());
  command.mutable_trim_topic()->set_before(deletion.before.value());
  if (deletion.high_watermark) command.mutable_trim_topic()->set_exact(true);
  return command;
}

}  // namespace

io::Flow<Result<TopicPage>> list_topics(Call call, std::string after, std::uint32_t max) {
  WALRUS_CO_ASSIGN(metadata::ViewPtr view, co_await current_view(call, Action::kListTopics));
  co_return page_of(call, std::move(view), after, max);
}

bool is_internal_to_kafka(std::string_view name) {
  return name == "__consumer_offsets" || name == "__transaction_state" || name == "__share_group_state" ||
         name == "__cluster_metadata";
}

Result<metadata::Command> plan_topic(const metadata::View& view, const NewTopic& topic, const TopicDefaults& defaults) {
  if (view.find_partition(topic.name) != nullptr) return fail(ErrorCode::kExists, "there is such a topic");
  WALRUS_TRY(check_new_name(topic.name));
  const std::uint32_t partitions = topic.partitions.value_or(defaults.partitions);
  if (partitions == 0 || partitions > limits::kMaxPartitions) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a topic has 1 to {} partitions", limits::kMaxPartitions));
  }
  const std::uint32_t replicas = topic.replicas.value_or(defaults.replicas);
  if (replicas == 0 || replicas > limits::kMaxReplicas) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("a partition has 1 to {} replicas", limits::kMaxReplicas));
  }
  metadata::Command command;
  const auto describe = [&](auto& create) {
    create.set_name(topic.name);
    create.set_replicas(replicas);
    create.set_segment_entries(topic.segment_entries);
    *create.mutable_settings() = topic.settings;
    add_defaults(defaults, *create.mutable_settings());
    const metadata::TopicConfigs chosen = with_chosen_retention(view, topic.settings, {});
    if (topic.configs.empty() && !chosen.empty()) metadata::write_configs(chosen, *create.mutable_configs());
  };
  if (topic.rotates_leader && partitions == 1 && topic.configs.empty()) {
    describe(*command.mutable_create_topic());
    return command;
  }
  metadata::SetPartitions& create = *command.mutable_set_partitions();
  describe(create);
  create.set_count(partitions);
  if (!topic.configs.empty()) {
    WALRUS_ASSIGN(const metadata::TopicConfigs configs,
                  checked_configs(topic.configs, replicas, {}, metadata::has_bucket(view)));
    create.mutable_settings()->MergeFrom(settings_from(configs, defaults));
    metadata::write_configs(configs, *create.mutable_configs());
  }
  return command;
}

io::Flow<Result<metadata::TopicPtr>> create_topic(Call call, NewTopic topic, TopicDefaults defaults) {
  const Action action = topic.if_missing ? Action::kEnsureTopic : Action::kCreateTopic;
  const auto plan = [&](const View& view) { return plan_topic(view, topic, defaults); };
  // The command itself finds out whether the topic is new. A refusal has to be based on the cluster's present state.
  if (call.metadata.view()->version() != 0 && plan(*call.metadata.view())) {
    WALRUS_CO_TRY(call.authorize(action, topic.name));
  } else {
    WALRUS_CO_TRY(co_await current_view(call, action, topic.name));
  }
  if (call.validate_only) {
    topic.rotates_leader = false;
    co_return preview(*call.metadata.view(), plan(*call.metadata.view()));
  }
  const Status created = co_await propose(call, plan);
  const metadata::PartitionPtr found = call.metadata.view()->find_partition(topic.name);
  const bool existed = topic.if_missing && found && !created && created.error().code == ErrorCode::kExists;
  if (!existed) WALRUS_CO_TRY(call.audited(created));
  // The topic may have been deleted since.
  co_return found ? found->topic : std::make_shared<const metadata::TopicInfo>(metadata::TopicInfo{.name = topic.name});
}

Result<Command> plan_options(const metadata::TopicInfo& topic, const TopicChange& change, const TopicDefaults& defaults,
                             bool has_bucket) {
  Command command;
  metadata::SetTopicOptions& set = *command.mutable_set_topic_options();
  set.set_topic_id(topic.id.value());
  set.set_expected_version(topic.options_version);
  if (change.configs) {
    WALRUS_ASSIGN(const metadata::TopicConfigs configs, changed_configs(topic, *change.configs, defaults, has_bucket));
    *set.mutable_settings() = settings_from(configs, defaults);
    metadata::write_configs(configs, *set.mutable_configs());
    return command;
  }
  const metadata::TopicSettings& wanted = change.settings;
  const bool sets_retention =
      wanted.retention_ms() > 0 || wanted.retention_bytes() > 0 || wanted.retention_records() > 0;
  const metadata::TopicConfigs configs = configs_of(topic, defaults);
  const auto policy = configs.find("cleanup.policy");
  if (sets_retention && policy != configs.end() && !policy->second.contains("delete") && topic.options.compacted &&
      topic.options.retention_records == 0) {
    return fail(ErrorCode::kRefused,
                "retention would delete the newest values of keys; to allow that, first set "
                "cleanup.policy=compact,delete");
  }
  *set.mutable_settings() = change.settings;
  if (change.segment_entries) set.set_segment_entries(*change.segment_entries);
  if (change.replicas) {
    WALRUS_TRY(check_min_insync(topic.effective.min_insync_replicas, *change.replicas));
    set.set_replicas(*change.replicas);
  }
  return command;
}

io::Flow<Status> alter_topic(Call call, std::string name, TopicChange change, TopicDefaults defaults) {
  WALRUS_CO_TRY(co_await current_view(call, change.configs ? Action::kAlterTopicConfigs : Action::kAlterTopic, name));
  if (change.partitions) {
    const Status grown =
        co_await propose(call, [&](const View& view) { return plan_growth(view, name, *change.partitions); });
    const bool has_options = change.replicas || change.segment_entries || change.settings.ByteSizeLong() > 0;
    if (!grown || !has_options) co_return call.audited(grown);
  }
  const auto plan = [&](const View& view) { return plan_alteration(view, name, change, defaults); };
  co_return call.audited(co_await propose(call, plan, OnConflict::kPlanAgain));
}

io::Flow<Status> delete_topic(Call call, std::string name, std::optional<PartitionId> id) {
  auto plan = [name, id](const View& view) -> Result<Command> {
    const Result<metadata::TopicPtr> topic = topic_named(view, name);
    if (!id && !topic) return fail(topic.error());
    Command command;
    command.mutable_delete_topic()->set_topic_id((id ? *id : (*topic)->id).value());
    return command;
  };
  return change_cluster(std::move(call), Action::kDeleteTopic, std::move(name), std::move(plan));
}

io::Flow<Result<Offset>> delete_records(Call call, RecordDeletion deletion) {
  const auto plan = [&](const View& view) { return plan_trim(view, deletion); };
  WALRUS_CO_TRY(co_await change_cluster(call, Action::kDeleteRecords, deletion.partition, plan));
  WALRUS_CO_ASSIGN(const metadata::PartitionPtr partition, partition_named(*call.metadata.view(), deletion.partition));
  co_return partition->start();
}

io::Flow<Status> recover_partition(Call call, std::string partition) {
  auto plan = [partition = std::move(partition)](const View& view) -> Result<Command> {
    WALRUS_ASSIGN(const metadata::PartitionPtr found, partition_named(view, partition));
    return metadata::begin_seal_losing_data(view, *found);
  };
  return change_cluster(std::move(call), Action::kAlterCluster, {}, std::move(plan), OnConflict::kPlanAgain);
}

}  // namespace walrus::admin
