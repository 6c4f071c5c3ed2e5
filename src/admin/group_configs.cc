#include "admin/group_configs.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "base/edit_distance.h"
#include "base/limits.h"
#include "base/text_encoding.h"
#include "metadata/state/consumer_groups/group_config_table.h"
#include "metadata/state/consumer_groups/group_configs.h"
#include "metadata/state/cursors/dead_letter_rules.h"
#include "metadata/state/cursors/queue_message.h"
#include "protocol/topic_name.h"

namespace walrus::admin {
namespace {

constexpr std::size_t kMaxGroupConfigText = 300;

struct GroupConfig {
  KnownConfig known;
  std::string_view why_fixed = {};  // if only the default is accepted
};

std::vector<GroupConfig> make_group_configs() {
  using enum ConfigType;
  const auto number = [](std::string_view name, std::int64_t value, std::int64_t min, std::int64_t max,
                         ConfigHelp help) { return GroupConfig{{name, kInt, std::to_string(value), help, min, max}}; };
  const std::int64_t session = metadata::kGroupSessionTimeout.count();
  const std::int64_t heartbeat = metadata::kGroupHeartbeatInterval.count();
  const metadata::QueueSettings queue = metadata::share_queue_settings();
  constexpr std::string_view kPaced = "the size of a group decides how often its partitions are assigned";
  constexpr std::string_view kInline = "the coordinator assigns on its own thread";
  constexpr std::string_view kPacedBySize =
      "Always 0: the size of a group decides how often its partitions are assigned.";
  constexpr std::string_view kAssignsInline = "Always false: the coordinator assigns on its own thread.";
  constexpr std::string_view kHeartbeats = "The time between a member's heartbeats.";
  constexpr std::string_view kSession = "The time without a heartbeat after which a member is removed.";
  return {
      {{"consumer.assignment.interval.ms", kInt, "0", {kPacedBySize, "group.consumer.assignment.interval.ms"}}, kPaced},
      {{"consumer.assignor.offload.enable",
        kBoolean,
        "false",
        {kAssignsInline, "group.consumer.assignor.offload.enable"}},
       kInline},
      number(metadata::kConsumerHeartbeatConfig, heartbeat, 100, 60'000,
             {kHeartbeats, "group.consumer.heartbeat.interval.ms"}),
      number(metadata::kConsumerSessionConfig, session, 1'000, 1'800'000,
             {kSession, "group.consumer.session.timeout.ms"}),
      {{"errors.deadletterqueue.copy.record.enable",
        kBoolean,
        "true",
        {"Whether a dead letter has the key and value of its record."}},
       "a dead letter is a copy of the record"},
      {{metadata::kDeadTopicConfig, kString, "", {"The topic for records that a share group gives up."}}},
      {{"share.assignment.interval.ms", kInt, "0", {kPacedBySize, "group.share.assignment.interval.ms"}}, kPaced},
      {{"share.assignor.offload.enable", kBoolean, "false", {kAssignsInline, "group.share.assignor.offload.enable"}},
       kInline},
      {{metadata::kShareStartConfig, kString, "latest", {"Where a share group begins to read a topic."}}},
      number(metadata::kShareAttemptsConfig, queue.max_attempts, 1, limits::kMaxAttempts,
             {"How often a record is delivered before it is given up.", "group.share.delivery.count.limit"}),
      number(metadata::kShareHeartbeatConfig, heartbeat, 100, 60'000,
             {kHeartbeats, "group.share.heartbeat.interval.ms"}),
      {{"share.isolation.level", kString, "read_committed", {"Always read_committed."}},
       "work queues deliver committed records only"},
      number(metadata::kShareInFlightConfig, queue.in_flight, 1, limits::kMaxQueueExceptions,
             {"How many records of a partition may be in flight.", "group.share.partition.max.record.locks"}),
      number(metadata::kShareLeaseConfig, queue.lease_ms, 100, std::chrono::milliseconds(limits::kMaxLeaseTime).count(),
             {"How long a member may keep a record without acknowledging it.", "group.share.record.lock.duration.ms"}),
      {{metadata::kShareRenewConfig, kBoolean, "true", {"Whether members may renew their locks."}}},
      number(metadata::kShareSessionConfig, session, 1'000, 1'800'000, {kSession, "group.share.session.timeout.ms"}),
  };
}

const std::vector<GroupConfig>& known_group_configs() {
  static const std::vector<GroupConfig> all = make_group_configs();
  return all;
}

/// A duration of ISO 8601 in lower case, such as "p1dt12h" or "pt0.5s".
std::optional<double> iso_duration_ms(std::string_view text) {
  if (!text.starts_with('p') || text.ends_with('p') || text.ends_with('t')) return std::nullopt;
  text.remove_prefix(1);
  const auto take = [&text](char unit) {
    const std::size_t digits = text.find_first_not_of("0123456789.");
    if (digits == std::string_view::npos || text[digits] != unit) return 0.0;
    double number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + digits, number);
    if (error == std::errc() && end == text.data() + digits) text.remove_prefix(digits + 1);
    return number;
  };
  double seconds = take('d') * 86'400;
  if (text.starts_with('t')) {
    text.remove_prefix(1);
    for (const auto& [unit, length] : {std::pair('h', 3'600), {'m', 60}, {'s', 1}}) seconds += take(unit) * length;
  }
  return text.empty() ? std::optional(seconds * 1'000) : std::nullopt;
}

Result<std::string> check_group_config(std::string_view name, std::string_view typed) {
  if (!is_utf8(name) || !is_utf8(typed) || std::max(name.size(), typed.size()) > kMaxGroupConfigText) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("configs are UTF-8 of up to {} bytes", kMaxGroupConfigText));
  }
  const GroupConfig& config = *std::ranges::min_element(
      known_group_configs(), {}, [name](const GroupConfig& one) { return edit_distance(name, one.known.name); });
  if (config.known.name != name) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("Unknown group config name: {}; did you mean {}?", name, config.known.name));
  }
  WALRUS_ASSIGN(std::string value, check_value(config.known, typed));
  const auto invalid = [&](std::string_view reason) {
    return fail(ErrorCode::kInvalidArgument, fmt::format("{}={}: {}", name, typed, reason));
  };
  if (!config.why_fixed.empty() && value != config.known.value) {
    return invalid(fmt::format("it can only be {}, since {}", config.known.value, config.why_fixed));
  }
  if (name == metadata::kShareStartConfig) WALRUS_TRY(share_start(value, 0));
  if (name == metadata::kDeadTopicConfig && !value.empty() &&
      (!protocol::valid_topic_name(value) || value.contains('#'))) {
    return invalid("no topic can have this name");
  }
  return value;
}

Status check_timing(const metadata::GroupTiming& timing, std::string_view heartbeat, std::string_view session) {
  if (timing.heartbeat < timing.session) return {};
  return fail(ErrorCode::kInvalidArgument, fmt::format("{} must be greater than {}", session, heartbeat));
}

/// For a change that can make copies of the group's records appear in `dead`.
Status authorize_reading(const Call& call, const metadata::View& view, std::string_view dead) {
  if (call.authorizer == nullptr) return {};
  for (const metadata::PartitionPtr& partition : metadata::share_partitions(view, call.group)) {
    const std::string& topic = partition->topic->name;
    if (topic == dead ||
        call.authorizer->may(*call.caller, metadata::Operation::kRead, metadata::Resource::kTopic, topic)) {
      continue;
    }
    // The caller may not be allowed to know the name of that topic.
    return fail(ErrorCode::kNotAllowed,
                "a change of what becomes a dead letter needs the right to read all topics of the group");
  }
  return {};
}

Status authorize_dead_topic(const Call& call, const metadata::View& view, std::string_view dead) {
  if (call.authorizer != nullptr) {
    WALRUS_TRY(call.authorizer->check(*call.caller, access::Action::kWriteDeadLetters, dead));
  }
  WALRUS_TRY(check_dead_topic(view, dead));
  return authorize_reading(call, view, dead);
}

bool in_same_topic(const metadata::View& view, std::string_view one, std::string_view other) {
  const metadata::PartitionPtr first = view.find_partition(one);
  const metadata::PartitionPtr second = view.find_partition(other);
  return first && second ? first->topic->id == second->topic->id : one == other;
}

bool has_dead_topic(const metadata::View& view, std::string_view group) {
  return std::ranges::any_of(metadata::share_partitions(view, group), [&](const metadata::PartitionPtr& partition) {
    const metadata::QueueSettings& own = metadata::find_queue(view, *partition, group)->queue->settings;
    return !metadata::effective_settings(view, partition->topic->name, group, own).dead_topic.empty();
  });
}

/// The value of a config that is not among `configs`.
std::string default_beside(const metadata::GroupConfigs& configs, const KnownConfig& config) {
  if (config.name == metadata::kConsumerHeartbeatConfig) {
    return std::to_string(metadata::consumer_timing(configs).heartbeat.count());
  }
  if (config.name == metadata::kShareHeartbeatConfig) {
    return std::to_string(metadata::share_timing(configs).heartbeat.count());
  }
  return std::string(config.value);
}

}  // namespace

Status check_dead_topic(const metadata::View& view, std::string_view name) {
  if (is_internal_to_kafka(name) && !view.find_partition(name)) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} is internal to Kafka: name another dead-letter topic", name));
  }
  return metadata::check_takes_dead_letters(view, name);
}

Status check_dead_option(const metadata::View& view, std::string_view partition, std::string_view dead) {
  if (!in_same_topic(view, partition, dead)) return check_dead_topic(view, dead);
  return fail(ErrorCode::kInvalidArgument,
              "dead names the queue's own topic, so a dead letter would be delivered forever");
}

Result<protocol::Position> share_start(std::string_view value, std::int64_t now_ms) {
  using Kind = protocol::Position::Kind;
  constexpr std::string_view kByDuration = "by_duration:";
  const std::string text = lower_case(value);
  if (text == "earliest") return protocol::Position{.kind = Kind::kEarliest};
  if (text == "latest") return protocol::Position{.kind = Kind::kLatest};
  if (const auto ago =
          text.starts_with(kByDuration) ? iso_duration_ms(text.substr(kByDuration.size())) : std::nullopt) {
    return protocol::Position{Kind::kTime,
                              static_cast<std::uint64_t>(std::max(static_cast<double>(now_ms) - *ago, 0.0))};
  }
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{}={}: it is earliest, latest, or a duration such as by_duration:PT12H",
                          metadata::kShareStartConfig, value));
}

std::vector<TopicConfig> all_group_configs(const metadata::View& view, std::string_view group) {
  const metadata::GroupConfigs& configs = metadata::group_configs(view, group);
  std::vector<TopicConfig> all;
  for (const auto& [known, why_fixed] : known_group_configs()) {
    const auto value = metadata::text_in(configs, known.name);
    all.push_back({.name = std::string(known.name),
                   .value = value ? std::string(*value) : default_beside(configs, known),
                   .is_default = !value,
                   .type = known.type,
                   .help = known.help});
  }
  return all;
}

Result<metadata::GroupConfigs> changed_group_configs(metadata::GroupConfigs configs, const ConfigChange& change) {
  if (!change.append.empty() || !change.subtract.empty()) {
    return fail(ErrorCode::kInvalidArgument, "no config of a group is a list");
  }
  if (change.replace_all) configs.clear();
  for (const std::string& name : change.unset) configs.erase(name);
  for (const auto& [name, value] : change.set) {
    WALRUS_ASSIGN(configs[name], check_group_config(name, value));
  }
  WALRUS_TRY(check_timing(metadata::consumer_timing(configs), metadata::kConsumerHeartbeatConfig,
                          metadata::kConsumerSessionConfig));
  WALRUS_TRY(
      check_timing(metadata::share_timing(configs), metadata::kShareHeartbeatConfig, metadata::kShareSessionConfig));
  return configs;
}

io::Flow<Status> alter_group_configs(Call call, ConfigChange change) {
  Plan plan = [call, change = std::move(change)](const metadata::View& view) -> Result<metadata::Command> {
    const metadata::GroupConfigs& before = metadata::group_configs(view, call.group);
    WALRUS_ASSIGN(const metadata::GroupConfigs after, changed_group_configs(before, change));
    const std::string_view dead = metadata::text_in(after, metadata::kDeadTopicConfig).value_or("");
    metadata::Command command;
    metadata::SetGroupConfigs& set = *command.mutable_set_group_configs();
    const bool names_it =
        std::ranges::any_of(change.set, [](const auto& one) { return one.first == metadata::kDeadTopicConfig; });
    if (names_it && !dead.empty()) {
      // Tools repeat configs that do not change. Repeating the dead-letter topic never fails; if the caller is allowed
      // to name it, the caller becomes the user who set it.
      const Status allowed = authorize_dead_topic(call, view, dead);
      if (dead != metadata::text_in(before, metadata::kDeadTopicConfig)) WALRUS_TRY(allowed);
      if (allowed && call.caller && view.has(metadata::Feature::kQueueUsers)) {
        *set.mutable_dead_topic_set_by() = metadata::to_message(call.caller->principal());
      }
    }
    const auto changes = [&](std::string_view name) {
      return metadata::text_in(before, name) != metadata::text_in(after, name);
    };
    // A short lock duration and a low delivery limit turn healthy records into dead letters.
    if ((changes(metadata::kShareLeaseConfig) || changes(metadata::kShareAttemptsConfig)) &&
        has_dead_topic(view, call.group)) {
      WALRUS_TRY(authorize_reading(call, view, dead));
    }
    set.set_group(call.group);
    *set.mutable_configs() = metadata::to_config_list(after);
    *set.mutable_expected() = metadata::to_config_list(before);
    return command;
  };
  return change_cluster(std::move(call), access::Action::kAlterGroupConfigs, {}, std::move(plan),
                        OnConflict::kPlanAgain);
}

}  // namespace walrus::admin
