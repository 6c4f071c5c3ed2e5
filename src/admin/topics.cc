#include "admin/topics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <map>
#include <ranges>
#include <utility>

#include "admin/backup_first.h"
#include "admin/mirrored_options.h"
#include "admin/mirrors.h"
#include "admin/topic_configs.h"
#include "base/limits.h"
#include "base/log.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/saved_deletions.h"
#include "metadata/state/mirrors/mirrors.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/sealing.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::admin {
namespace {

using access::Action;
using metadata::Command;
using metadata::View;

/// kInvalidTopicName for a name that is, or could become, that of a partition, or is one of Kafka's own.
Status check_new_name(std::string_view name) {
  if (name.empty() || name.size() > limits::kMaxTopicNameBytes) return fail(ErrorCode::kInvalidTopicName);
  if (is_internal_to_kafka(name)) {
    return fail(ErrorCode::kInvalidTopicName, fmt::format("{} is internal to Kafka; Walrus has no such topic", name));
  }
  const auto topic = name.size() > 2 && name.ends_with("#0") ? name.substr(0, name.size() - 2)
                                                             : metadata::topic_of_partition_name(name);
  if (!topic) return {};
  return fail(ErrorCode::kInvalidTopicName, fmt::format("{} is the name of a partition of {}", name, *topic));
}

Result<metadata::PartitionPtr> partition_named(const View& view, std::string_view name) {
  if (metadata::PartitionPtr partition = view.find_partition(name)) return partition;
  return fail(ErrorCode::kTopicNotFound);
}

Result<metadata::TopicPtr> topic_named(const View& view, std::string_view name) {
  if (name.ends_with("#0") && !view.find_partition(name)) {
    if (const metadata::TopicPtr topic = view.find_topic(name.substr(0, name.size() - 2))) {
      return fail(ErrorCode::kRefused, fmt::format("{} is a partition of {}: name the topic", name, topic->name));
    }
  }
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

metadata::TopicConfigs values_of(const View& view, const metadata::TopicInfo& topic, const TopicDefaults& defaults) {
  metadata::TopicConfigs values{{"replicas", std::to_string(topic.replicas_wanted)}};
  for (TopicConfig& config : all_configs(view, topic, defaults)) values[config.name] = std::move(config.value);
  return values;
}

TopicChange change_of(const NewTopic& topic) {
  return {.aliased = topic.aliased,
          .configs = topic.configs.empty() ? std::nullopt : std::optional(ConfigChange{.set = topic.configs})};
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
    if (follows_config(mirror->config, name) && !metadata::is_walrus_config(name)) return refuse(name);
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
  if (create.has_at_creation()) WALRUS_TRY(metadata::apply_settings(create.at_creation(), topic.at_creation.emplace()));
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

/// Also notes the values that change, for the audit log.
Result<Command> plan_alteration(const View& view, const std::string& name, const TopicChange& change,
                                const TopicDefaults& defaults, std::vector<ChangedValue>& values) {
  WALRUS_ASSIGN(const metadata::TopicPtr topic, topic_named(view, name));
  WALRUS_ASSIGN(Command command, plan_options(view, *topic, change, defaults));
  WALRUS_ASSIGN(const metadata::TopicInfo after, metadata::after_topic_options(*topic, command.set_topic_options()));
  WALRUS_TRY(check_not_followed(view, *topic, after, defaults));
  values = changed_values(values_of(view, *topic, defaults), values_of(view, after, defaults));
  // Tools set configs that a topic has already. A new options_version would cancel its compaction, and make its
  // segments count as older than the last change.
  const bool is_same = after.configs == topic->configs && after.options == topic->options && values.empty();
  if (!metadata::has_unconfirmed_configs(view, *topic)) return change.configs && is_same ? Command() : command;
  values.push_back({"configs since the forced promotion", "unconfirmed", "confirmed"});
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
  metadata::SetPartitions create;
  create.set_name(topic.name);
  create.set_count(partitions);
  create.set_replicas(replicas);
  WALRUS_TRY(plan_first_settings(view, change_of(topic), topic.is_native, defaults, create));
  metadata::Command command;
  if (!topic.is_native || partitions > 1 || !topic.configs.empty()) {
    *command.mutable_set_partitions() = std::move(create);
    return command;
  }
  metadata::CreateTopic& rotating = *command.mutable_create_topic();
  rotating.set_name(topic.name);
  rotating.set_replicas(replicas);
  rotating.set_segment_entries(create.segment_entries());
  if (create.has_settings()) *rotating.mutable_settings() = create.settings();
  if (create.has_configs()) *rotating.mutable_configs() = create.configs();
  if (create.has_at_creation()) *rotating.mutable_at_creation() = create.at_creation();
  return command;
}

Status check_same(const View& view, const metadata::TopicInfo& topic, const NewTopic& wanted,
                  const TopicDefaults& defaults) {
  WALRUS_ASSIGN(const ConfigChange all, change_of(wanted).with_aliased());
  WALRUS_ASSIGN(auto asked, checked_configs(all.set, topic.replicas_wanted, topic.configs, metadata::has_bucket(view)));
  if (wanted.replicas) asked["replicas"] = std::to_string(*wanted.replicas);
  if (wanted.partitions) asked["partitions"] = std::to_string(*wanted.partitions);
  metadata::TopicConfigs present = values_of(view, topic, defaults);
  present["partitions"] = std::to_string(topic.partitions);
  std::erase_if(asked, [&](const auto& setting) { return present[setting.first] == setting.second; });
  if (asked.empty()) return {};
  return fail(ErrorCode::kExists, fmt::format("a topic of this name exists already, with other options: {}",
                                              fmt::join(std::views::keys(asked), ", ")));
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
  if (call.validate_only) co_return preview(*call.metadata.view(), plan(*call.metadata.view()));
  const Status created = co_await propose(call, plan);
  const metadata::PartitionPtr found = call.metadata.view()->find_partition(topic.name);
  const bool existed = topic.if_missing && found && !created && created.error().code == ErrorCode::kExists;
  if (!existed) WALRUS_CO_TRY(call.audited(created));
  if (found && found->topic->deleted_at != 0) {
    co_return fail(ErrorCode::kExists, "a topic of this name is being deleted, and waits for the bucket");
  }
  if (found && topic.must_match) WALRUS_CO_TRY(check_same(*call.metadata.view(), *found->topic, topic, defaults));
  // The topic may have been deleted since.
  co_return found ? found->topic : std::make_shared<const metadata::TopicInfo>(metadata::TopicInfo{.name = topic.name});
}

io::Flow<Status> alter_topic(Call call, std::string name, TopicChange change, TopicDefaults defaults) {
  const bool has_options = change.partitions || change.replicas || !change.aliased.empty();
  const Action action = change.configs ? Action::kAlterTopicConfigs : Action::kAlterTopic;
  WALRUS_CO_TRY(co_await current_view(call, action, name));
  if (change.configs && has_options) WALRUS_CO_TRY(call.authorize(Action::kAlterTopic, name));
  const auto plan = [&](const View& view) { return plan_alteration(view, name, change, defaults, call.values); };
  std::vector<ChangedValue> growth;
  if (change.partitions) {
    const bool has_more = change.replicas || change.configs || !change.aliased.empty();
    // Partitions cannot be taken away again, so a mistake in the rest must show first.
    if (const auto rest = has_more ? plan(*call.metadata.view()) : Command(); !rest) {
      co_return call.audited(Status(fail(rest.error())));
    }
    const Status grown = co_await propose(call, [&](const View& view) {
      const Result<metadata::TopicPtr> topic = topic_named(view, name);
      if (topic && (*topic)->partitions != *change.partitions) {
        growth = {{"partitions", std::to_string((*topic)->partitions), std::to_string(*change.partitions)}};
      }
      return plan_growth(view, name, *change.partitions);
    });
    call.values = growth;
    if (!grown || !has_more) co_return call.audited(grown);
  }
  const Status outcome = co_await propose(call, plan, OnConflict::kPlanAgain);
  call.values.insert(call.values.end(), growth.begin(), growth.end());
  co_return call.audited(outcome);
}

io::Flow<Status> delete_topic(Call call, TopicDeletion deletion, io::Loop& loop) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr view, co_await current_view(call, Action::kDeleteTopic, deletion.name));
  const Result<metadata::TopicPtr> named = topic_named(*view, deletion.name);
  if (!deletion.id && !named) co_return call.audited(Status(fail(named.error())));
  const PartitionId id = deletion.id ? *deletion.id : (*named)->id;
  Command command;
  command.mutable_delete_topic()->set_topic_id(id.value());
  const metadata::TopicPtr topic = view->find_topic(id);
  if (topic && !deletion.skips_backup && metadata::deletion_awaits_checkpoint(*view, *topic)) {
    command.mutable_delete_topic()->set_after_checkpoint(true);
    if (const Status closed = co_await propose(call, fixed_plan(command)); !closed) co_return call.audited(closed);
    if (call.validate_only) co_return Status();
    // From now on the cluster completes the deletion, even if this node does not live to write its last line.
    call.audit(fail(ErrorCode::kOutcomeUnknown, "the deletion has begun, and waits for the bucket"));
    Result<Command> last = co_await await_backup(call, id, loop);
    if (!last) co_return call.audited(Status(fail(last.error())));
    command = *std::move(last);
  }
  const Status deleted = co_await propose(call, fixed_plan(std::move(command)));
  if (deleted && topic && !call.validate_only) log::info("{}", metadata::deletion_text(topic->name));
  co_return call.audited(deleted);
}

io::Flow<Result<Offset>> delete_records(Call call, RecordDeletion deletion) {
  WALRUS_CO_ASSIGN(const metadata::ViewPtr before,
                   co_await current_view(call, Action::kDeleteRecords, deletion.partition));
  const Status trimmed = co_await propose(call, [&](const View& view) { return plan_trim(view, deletion); });
  const metadata::PartitionPtr old = before->find_partition(deletion.partition);
  const metadata::PartitionPtr now = call.metadata.view()->find_partition(deletion.partition);
  if (old && now && now->id == old->id && now->start() > old->start()) {
    call.values = {{"start_offset", std::to_string(old->start().value()), std::to_string(now->start().value())}};
    log::info("topic {}: a trim has deleted the offsets {} to {}", now->name, old->start(), now->start().value() - 1);
  }
  WALRUS_CO_TRY(call.audited(trimmed));
  if (!now) co_return fail(ErrorCode::kTopicNotFound);
  co_return now->start();
}

io::Flow<Status> recover_partition(Call call, std::string partition) {
  auto plan = [partition = std::move(partition)](const View& view) -> Result<Command> {
    WALRUS_ASSIGN(const metadata::PartitionPtr found, partition_named(view, partition));
    return metadata::begin_seal_losing_data(view, *found);
  };
  return change_cluster(std::move(call), Action::kAlterCluster, {}, std::move(plan), OnConflict::kPlanAgain);
}

}  // namespace walrus::admin
