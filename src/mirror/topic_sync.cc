#include "mirror/topic_sync.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "admin/mirrored_options.h"
#include "admin/mirrors.h"
#include "admin/name_pattern.h"
#include "admin/topic_configs.h"
#include "admin/topics.h"
#include "metadata/await_proposal.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/uuid_bytes.h"
#include "mirror/copied_configs.h"

namespace walrus::mirror {
namespace {

constexpr std::size_t kTopicsPerRequest = 50;
/// A verification may make the same changes at the same time.
constexpr int kAttemptsPerTopic = 3;

/// The topics that the mirror copies already, and the selected ones that it has not promoted.
std::vector<const SourceTopic*> followed_topics(const metadata::View& view, const metadata::MirrorInfo& mirror,
                                                const SourceTopics& topics) {
  const std::vector<const SourceTopic*> selection = selected_topics(mirror.config, topics);
  const std::set selected(selection.begin(), selection.end());
  std::vector<const SourceTopic*> followed;
  for (const auto& [name, topic] : topics) {
    const metadata::PartitionPtr here = view.find_partition(name);
    const bool is_copied = here && mirror.partitions.contains(here->id);
    if (is_copied || (selected.contains(&topic) && !mirror.promoted.contains(name))) followed.push_back(&topic);
  }
  return followed;
}

/// The value of admin::kOptionsConfig; empty if the source has not given it.
std::string options_in(const SourceConfigs& described) {
  return described.configs.empty() ? "" : described.configs.front().value.value_or("");
}

class TopicSync {
 public:
  TopicSync(Context& context, std::string mirror, Source& source)
      : context_(context), mirror_(std::move(mirror)), source_(source) {}

  io::Flow<Notices> run(const SourceTopics& topics) {
    const std::vector<const SourceTopic*> wanted = wanted_of(topics);
    for (std::span rest(wanted); !rest.empty();) {
      const auto some = rest.first(std::min(rest.size(), kTopicsPerRequest));
      rest = rest.subspan(some.size());
      if (const Status synced = co_await sync_some(some); !synced) {
        notices_.add_failure("topics cannot be described: " + reason_of(synced.error()));
        break;
      }
    }
    for (const auto& [config, count] : not_copied_) {
      notices_.add_warning(
          fmt::format("config {} is not copied, for {} of the topics: {}", config.first, count, config.second));
    }
    for (const auto& [config, differing] : keeping_more_) {
      const std::string others = differing.count > 1 ? fmt::format(", as in {} other topics", differing.count - 1) : "";
      notices_.add_warning(
          fmt::format("its {} keeps more than the source's{}. With --keep-deleted only you lower it", config, others),
          differing.first);
    }
    co_return std::move(notices_);
  }

 private:
  struct DifferingTopics {
    std::string first;
    std::size_t count = 0;
  };

  metadata::ViewPtr view() const { return context_.metadata.view(); }

  std::vector<const SourceTopic*> wanted_of(const SourceTopics& topics) {
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view(), mirror_);
    if (!mirror) return {};
    std::vector<const SourceTopic*> wanted;
    for (const SourceTopic* topic : followed_topics(*view(), *mirror, topics)) {
      const std::string& name = *topic->name;
      const metadata::PartitionPtr here = view()->find_partition(name);
      const metadata::MirrorProgressPtr copy = here ? mirror->partitions.get(here->id) : nullptr;
      const Uuid id = copy ? metadata::uuid_from_bytes(copy->source_topic_id()) : Uuid();
      if (here && !copy) {
        const bool may_reverse = admin::is_walrus_cluster(source_.cluster_id());
        notices_.add_problem(
            fmt::format("this cluster has another topic of that name: delete that, or exclude it{}",
                        may_reverse ? ". If the source has promoted it, run mirror reverse instead" : ""),
            name);
      } else if (topic->error != kafka::KafkaError::kNone) {
        notices_.add_problem("the source answers " + name_of(topic->error), name);
      } else if (!id.is_nil() && id != topic->id) {
        notices_.add_problem("it was deleted and created again at the source", name);
      } else {
        wanted.push_back(topic);
      }
    }
    return wanted;
  }

  io::Flow<Status> sync_some(std::span<const SourceTopic* const> topics) {
    using Response = kafka::DescribeConfigsResponse;
    kafka::DescribeConfigsRequest request;
    std::vector<const SourceTopic*> growing;
    for (const SourceTopic* topic : topics) {
      request.resources.push_back({.name = *topic->name});
      if (lacks_partitions(*topic)) growing.push_back(topic);
    }
    WALRUS_CO_ASSIGN(const Response configs, co_await source_.any_broker().call<Response>(kDescribeConfigs, request));
    Response options;
    if (admin::is_walrus_cluster(source_.cluster_id())) {
      for (auto& resource : request.resources) resource.keys = std::vector{admin::kOptionsConfig};
      WALRUS_CO_ASSIGN(options, co_await source_.any_broker().call<Response>(kDescribeConfigs, request));
    }
    const SourceRanges ranges = co_await ranges_of(growing);
    for (const SourceTopic* topic : topics) {
      const auto part_of = [&](const Response& response) {
        const auto found = std::ranges::find(response.resources, *topic->name, &SourceConfigs::name);
        return found == response.resources.end() ? SourceConfigs() : *found;
      };
      Status synced;
      for (int attempt = 0; attempt < kAttemptsPerTopic; ++attempt) {
        synced = co_await sync_one(*topic, part_of(configs), options_in(part_of(options)), ranges);
        if (synced && !options.resources.empty()) {
          synced = co_await sync_options(*topic->name, options_in(part_of(options)));
        }
        if (synced || synced.error().code != ErrorCode::kConflict) break;
      }
      if (!synced) notices_.add_problem(reason_of(synced.error()), *topic->name);
    }
    co_return Status();
  }

  bool lacks_partitions(const SourceTopic& topic) const {
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    return !here || here->partitions < topic.partitions.size();
  }

  /// The ends are read first. A partition with no record since the start time starts at its end, and must not skip a
  /// record that arrives between the two reads.
  io::Flow<SourceRanges> ranges_of(const std::vector<const SourceTopic*>& topics) {
    const std::int64_t start_ms = source_.config().start_ms();
    const std::int64_t start_time = start_ms > 0 ? start_ms : kafka::ListOffsetsRequest::kEarliest;
    SourceRanges ranges;
    ranges.ends = co_await source_.offsets(topics, kafka::ListOffsetsRequest::kLatest);
    ranges.starts = co_await source_.offsets(topics, start_time);
    std::erase_if(ranges.starts, [&](const auto& start) { return !ranges.ends.contains(start.first); });
    for (auto& [name, start] : ranges.starts) {
      if (start == kNoLaterRecord) start = ranges.ends.at(name);
    }
    co_return ranges;
  }

  admin::TopicDefaults defaults_of(const std::string& name) const {
    const metadata::TopicPtr copy = view()->find_topic(name);
    return copy ? admin::defaults_of(*copy, context_.topic_defaults) : context_.topic_defaults;
  }

  /// What the copy has where nothing is set.
  metadata::TopicConfigs default_values(const std::string& name) const {
    const admin::TopicDefaults defaults = defaults_of(name);
    metadata::TopicConfigs values;
    for (auto& config : admin::all_configs(*view(), {}, defaults.replicas, defaults)) {
      values[config.name] = std::move(config.value);
    }
    return values;
  }

  io::Flow<Status> sync_one(const SourceTopic& topic, SourceConfigs described, std::string options,
                            const SourceRanges& ranges) {
    WALRUS_CO_ASSIGN(const CopiedConfigs copied, copied_configs(described, default_values(*topic.name)));
    for (const CopiedConfigs::Omitted& omitted : copied.omitted) note_not_copied(omitted.name, omitted.reason);
    if (lacks_partitions(topic)) {
      WALRUS_CO_ASSIGN(metadata::Command command, plan_partitions(topic, copied.configs, options, ranges));
      const auto created = co_await metadata::await_proposal(context_.metadata, std::move(command));
      if (!created && lacks_partitions(topic)) co_return fail(created.error());
    }
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    if (!here || here->mirror != mirror_) co_return Status();
    metadata::TopicConfigs configs = configs_for(*here, copied.configs);
    metadata::TopicConfigs present = here->configs;
    std::erase_if(present, [](const auto& config) { return metadata::is_walrus_config(config.first); });
    if (configs == present) co_return Status();
    co_return co_await change(here, {.configs = admin::ConfigChange{.replace_all = true, .set = std::move(configs)}});
  }

  metadata::TopicConfigs configs_for(const metadata::TopicInfo& copy, const metadata::TopicConfigs& at_source) {
    const auto is_own = [&](const auto& config) { return !admin::follows_config(source_.config(), config.first); };
    metadata::TopicConfigs configs = at_source;
    std::erase_if(configs, is_own);
    for (const auto& config : admin::configs_of(copy, context_.topic_defaults)) {
      if (is_own(config)) configs.insert(config);
    }
    if (!source_.config().keeps_deleted()) return configs;
    for (const std::string_view name : keep_at_least(at_source, configs, defaults_of(copy.name))) {
      note_keeping_more(name, copy.name);
    }
    return configs;
  }

  io::Flow<Status> sync_options(const std::string& name, std::string options) {
    const metadata::TopicPtr here = view()->find_topic(name);
    if (!here || here->mirror != mirror_) co_return Status();
    if (options.empty()) {
      notices_.add_warning(
          "fsync, retention_records, segment_entries and max_bytes_per_second are not copied from an older Walrus");
      co_return Status();
    }
    WALRUS_CO_ASSIGN(auto needed, admin::change_to_options(*here, options, source_.config().keeps_deleted()));
    WALRUS_CO_ASSIGN(const auto exact, admin::change_to_options(*here, options, /*keeps_deleted=*/false));
    const auto sets_retention = [](const auto& change) {
      return change && change->aliased.contains(metadata::kRetentionRecordsConfig);
    };
    if (sets_retention(exact) && !sets_retention(needed)) note_keeping_more("retention_records", name);
    if (!needed) co_return Status();
    co_return co_await change(here, *std::move(needed));
  }

  io::Flow<Status> change(metadata::TopicPtr topic, admin::TopicChange wanted) {
    WALRUS_CO_ASSIGN(metadata::Command command, admin::plan_options(*view(), *topic, wanted, context_.topic_defaults));
    WALRUS_CO_TRY(co_await metadata::await_proposal(context_.metadata, std::move(command)));
    co_return Status();
  }

  void note_keeping_more(std::string_view config, const std::string& topic) {
    if (keeping_more_[config].count++ == 0) keeping_more_[config].first = topic;
  }

  void note_not_copied(const std::string& name, std::string_view why) {
    const std::pair key(name, why);
    if (not_copied_.size() < limits::kMaxMirrorNotices || not_copied_.contains(key)) ++not_copied_[key];
  }

  Result<metadata::Command> plan_partitions(const SourceTopic& topic, const metadata::TopicConfigs& configs,
                                            std::string_view options, const SourceRanges& ranges) const {
    const auto count = static_cast<std::uint32_t>(topic.partitions.size());
    const metadata::TopicPtr here = view()->find_topic(*topic.name);
    metadata::Command command;
    if (!here) {
      WALRUS_ASSIGN(const auto change, admin::change_to_options({}, options, /*keeps_deleted=*/false));
      admin::NewTopic copy{.name = *topic.name, .partitions = count, .configs = configs};
      if (change) copy.aliased = change->aliased;
      WALRUS_ASSIGN(command, admin::plan_topic(*view(), copy, context_.topic_defaults));
    }
    metadata::SetPartitions& set = *command.mutable_set_partitions();
    set.set_name(*topic.name);
    set.set_topic_id(here ? here->id.value() : 0);
    set.set_count(count);
    metadata::MirroredPartitions& mirrored = *set.mutable_mirrored();
    mirrored.set_mirror(mirror_);
    mirrored.set_source_topic_id(metadata::uuid_bytes(topic.id));
    const metadata::MirrorPtr mirror = metadata::find_mirror(*view(), mirror_);
    mirrored.set_time_ms(mirror && mirror->topics_ms != 0 ? mirror->topics_ms : context_.loop.wall_ms());
    mirrored.set_starts_are_chosen(source_.config().start_ms() > 0);
    for (std::uint32_t index = here ? here->partitions : 0; index < count; ++index) {
      const auto start = ranges.starts.find({*topic.name, static_cast<std::int32_t>(index)});
      if (start == ranges.starts.end()) {
        const auto leader = source_.brokers().find(topic.partitions[index].leader);
        return fail(ErrorCode::kUnavailable,
                    fmt::format("the source's leader of partition {} ({}) does not tell where it starts", index,
                                leader == source_.brokers().end() ? "none" : leader->second));
      }
      mirrored.add_starts(start->second.value());
      if (context_.has_promotion_level()) mirrored.add_ends(ranges.ends.at(start->first).value());
    }
    return command;
  }

  Context& context_;
  const std::string mirror_;
  Source& source_;
  Notices notices_;
  std::map<std::pair<std::string, std::string_view>, std::size_t> not_copied_;  // counts of topics by config and reason
  std::map<std::string_view, DifferingTopics> keeping_more_;                    // by config
};

}  // namespace

bool is_internal_to_source(const SourceTopic& topic) {
  return topic.internal || admin::is_internal_to_kafka(*topic.name) || topic.name == "__remote_log_metadata";
}

std::vector<const SourceTopic*> selected_topics(const metadata::MirrorConfig& config, const SourceTopics& topics) {
  const auto included = admin::NamePattern::compile(config.topics());
  const auto excluded = admin::NamePattern::compile(config.excluded());
  std::vector<const SourceTopic*> selected;
  for (const auto& [name, topic] : topics) {
    if (is_internal_to_source(topic) || !included || !excluded) continue;
    if (included->matches(name) && !excluded->matches(name)) selected.push_back(&topic);
  }
  return selected;
}

bool has_all_partitions(const metadata::View& view, const metadata::MirrorInfo& mirror, const SourceTopics& topics) {
  return std::ranges::all_of(followed_topics(view, mirror, topics), [&](const SourceTopic* topic) {
    const metadata::TopicPtr here = view.find_topic(*topic->name);
    return here && mirror.partitions.contains(here->id) && here->partitions >= topic->partitions.size();
  });
}

io::Flow<Notices> sync_topics(Context& context, std::string mirror, Source& source, const SourceTopics& topics) {
  TopicSync sync(context, std::move(mirror), source);
  co_return co_await sync.run(topics);
}

}  // namespace walrus::mirror
