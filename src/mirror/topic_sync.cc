#include "mirror/topic_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "admin/mirrors.h"
#include "admin/name_pattern.h"
#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "kafka/messages/configs.h"
#include "metadata/await_proposal.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/uuid_bytes.h"

namespace walrus::mirror {
namespace {

using SourceConfigs = kafka::DescribeConfigsResponse::Resource;

constexpr Api kDescribeConfigs{32, "DescribeConfigs", 1, 4, 4};
constexpr std::size_t kTopicsPerRequest = 50;

class TopicSync {
 public:
  TopicSync(Context& context, std::string mirror, Source& source)
      : context_(context), mirror_(std::move(mirror)), source_(source) {
    const admin::TopicDefaults& defaults = context.topic_defaults;
    for (auto& config : admin::all_configs(*view(), {}, defaults.replicas, defaults)) {
      defaults_[config.name] = std::move(config.value);
    }
  }

  io::Flow<Notices> run(const SourceTopics& topics) {
    const std::vector<const SourceTopic*> wanted = wanted_of(topics);
    for (std::span rest(wanted); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), kTopicsPerRequest));
      rest = rest.subspan(some.size());
      if (const Status synced = co_await sync_some(some); !synced) {
        notices_.add_problem("topics cannot be described: " + reason_of(synced.error()));
        break;
      }
    }
    for (const auto& [config, count] : not_copied_) {
      notices_.add_warning(
          fmt::format("config {} is not copied, for {} of the topics: {}", config.first, count, config.second));
    }
    co_return std::move(notices_);
  }

 private:
  metadata::ViewPtr view() const { return context_.metadata.view(); }

  std::vector<const SourceTopic*> wanted_of(const SourceTopics& topics) {
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view(), mirror_);
    if (!mirror) return {};
    const std::vector<const SourceTopic*> selection = selected_topics(source_.config(), topics);
    const std::set selected(selection.begin(), selection.end());
    std::vector<const SourceTopic*> wanted;
    for (const auto& [name, topic] : topics) {
      const metadata::PartitionPtr here = view()->find_partition(name);
      const metadata::MirrorProgressPtr copy = here ? mirror->partitions.get(here->id) : nullptr;
      if (!copy && (!selected.contains(&topic) || mirror->promoted.contains(name))) continue;
      const Uuid id = copy ? metadata::uuid_from_bytes(copy->source_topic_id()) : Uuid();
      if (here && !copy) {
        notices_.add_problem("this cluster has another topic of that name: delete that, or exclude it", name);
      } else if (topic.error != kafka::KafkaError::kNone) {
        notices_.add_problem("the source answers " + name_of(topic.error), name);
      } else if (!id.is_nil() && id != topic.id) {
        notices_.add_problem("it was deleted and created again at the source", name);
      } else {
        wanted.push_back(&topic);
      }
    }
    return wanted;
  }

  io::Flow<Status> sync_some(std::span<const SourceTopic* const> topics) {
    kafka::DescribeConfigsRequest request;
    std::vector<const SourceTopic*> growing;
    for (const SourceTopic* topic : topics) {
      request.resources.push_back({.name = *topic->name});
      if (lacks_partitions(*topic)) growing.push_back(topic);
    }
    WALRUS_CO_ASSIGN(const auto described,
                     co_await source_.any_broker().call<kafka::DescribeConfigsResponse>(kDescribeConfigs, request));
    const SourceOffsets starts = co_await source_.offsets(growing, kafka::ListOffsetsRequest::kEarliest);
    for (const SourceTopic* topic : topics) {
      const auto configs = std::ranges::find(described.resources, *topic->name, &SourceConfigs::name);
      const Status synced =
          co_await sync_one(*topic, configs == described.resources.end() ? SourceConfigs() : *configs, starts);
      if (!synced) notices_.add_problem(reason_of(synced.error()), *topic->name);
    }
    co_return Status();
  }

  bool lacks_partitions(const SourceTopic& topic) const {
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    return !here || here->partitions < topic.partitions.size();
  }

  io::Flow<Status> sync_one(const SourceTopic& topic, const SourceConfigs& described, const SourceOffsets& starts) {
    WALRUS_CO_ASSIGN(metadata::TopicConfigs configs, copied_configs(described));
    if (lacks_partitions(topic)) {
      WALRUS_CO_ASSIGN(metadata::Command command, plan_partitions(topic, configs, starts));
      WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    }
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    if (!here || here->mirror != mirror_) co_return Status();
    const auto is_own = [&](const auto& config) { return !admin::follows_config(source_.config(), config.first); };
    std::erase_if(configs, is_own);
    for (const auto& config : admin::configs_of(*here, context_.topic_defaults)) {
      if (is_own(config)) configs.insert(config);
    }
    if (configs == here->configs) co_return Status();
    const admin::TopicChange change{.configs = admin::ConfigChange{.replace_all = true, .set = std::move(configs)}};
    WALRUS_CO_ASSIGN(metadata::Command command,
                     admin::plan_options(*here, change, context_.topic_defaults, metadata::has_bucket(*view())));
    WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    co_return Status();
  }

  /// Those that are set on the topic, and the source's defaults where they differ from ours and have an effect.
  Result<metadata::TopicConfigs> copied_configs(const SourceConfigs& described) {
    if (described.error != kafka::KafkaError::kNone || described.configs.empty()) {
      return fail(ErrorCode::kUnavailable, "the source does not tell its configs: " + name_of(described.error));
    }
    metadata::TopicConfigs configs;
    for (const auto& config : described.configs) {
      if (!config.value) continue;
      const bool is_set = config.source == kafka::ConfigSource::kTopic;
      const admin::KnownConfig* const known = admin::find_config(config.name);
      const bool is_local = admin::is_local_config(config.name);
      if (known == nullptr || is_local) {
        if (is_set) note_not_copied(config.name, is_local ? "each cluster has its own" : "Walrus does not have it");
        continue;
      }
      const auto ours = defaults_.find(config.name);
      const bool differs = *config.value != (ours == defaults_.end() ? known->value : ours->second);
      if (!is_set && (!differs || known->effect == admin::KnownConfig::Effect::kNone)) continue;
      const bool is_text = config.value->size() <= limits::kKiB && *config.value == shown(*config.value);
      if (auto value = is_text ? admin::check_value(*known, *config.value) : fail(ErrorCode::kInvalidArgument)) {
        configs[config.name] = *std::move(value);
      } else {
        note_not_copied(config.name, "Walrus does not accept its value");
      }
    }
    return configs;
  }

  void note_not_copied(std::string_view name, std::string_view why) {
    const std::pair key(shown(name), why);
    if (not_copied_.size() < limits::kMaxMirrorNotices || not_copied_.contains(key)) ++not_copied_[key];
  }

  Result<metadata::Command> plan_partitions(const SourceTopic& topic, const metadata::TopicConfigs& configs,
                                            const SourceOffsets& starts) const {
    const auto count = static_cast<std::uint32_t>(topic.partitions.size());
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    metadata::Command command;
    if (!here) {
      WALRUS_ASSIGN(command, admin::plan_topic(*view(), {.name = *topic.name, .partitions = count, .configs = configs},
                                               context_.topic_defaults));
    }
    metadata::SetPartitions& set = *command.mutable_set_partitions();
    set.set_name(*topic.name);
    set.set_topic_id(here ? here->id.value() : 0);
    set.set_count(count);
    metadata::MirroredPartitions& mirrored = *set.mutable_mirrored();
    mirrored.set_mirror(mirror_);
    mirrored.set_source_topic_id(metadata::uuid_bytes(topic.id));
    mirrored.set_time_ms(context_.loop.wall_ms());
    for (std::uint32_t index = here ? here->partitions : 0; index < count; ++index) {
      const auto start = starts.find({*topic.name, static_cast<std::int32_t>(index)});
      if (start == starts.end()) {
        const auto leader = source_.brokers().find(topic.partitions[index].leader);
        return fail(ErrorCode::kUnavailable,
                    fmt::format("the source's leader of partition {} ({}) does not tell where it starts", index,
                                leader == source_.brokers().end() ? "none" : leader->second));
      }
      mirrored.add_starts(start->second.value());
    }
    return command;
  }

  Context& context_;
  const std::string mirror_;
  Source& source_;
  metadata::TopicConfigs defaults_;
  Notices notices_;
  std::map<std::pair<std::string, std::string_view>, std::size_t> not_copied_;  // topics by config and reason
};

}  // namespace

std::vector<const SourceTopic*> selected_topics(const metadata::MirrorConfig& config, const SourceTopics& topics) {
  const auto included = admin::NamePattern::compile(config.topics());
  const auto excluded = admin::NamePattern::compile(config.excluded());
  std::vector<const SourceTopic*> selected;
  for (const auto& [name, topic] : topics) {
    if (topic.internal || admin::is_internal_to_kafka(name) || !included || !excluded) continue;
    if (included->matches(name) && !excluded->matches(name)) selected.push_back(&topic);
  }
  return selected;
}

io::Flow<Notices> sync_topics(Context& context, std::string mirror, Source& source, const SourceTopics& topics) {
  TopicSync sync(context, std::move(mirror), source);
  co_return co_await sync.run(topics);
}

}  // namespace walrus::mirror
