// The steps for topics and for the cluster-wide defaults (plan.h).
#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "base/text_encoding.h"
#include "cli/apply/plan.h"
#include "cli/apply/spared_topics.h"
#include "cli/console.h"
#include "cli/deletion_preview.h"
#include "cli/one_off.h"
#include "cli/topic_listing.h"
#include "cli/transformed.h"
#include "protocol/words.h"

namespace walrus::cli {
namespace {

Step request_step(Change change, const std::string& request) {
  return {.change = std::move(change), .run = [request](client::Connection& connection) {
            return transformed(ask(connection, request), [](const std::string&) { return true; });
          }};
}

/// A node stores "0.50" as "0.5", and "True" as "true".
bool is_same_value(const std::string& typed, const std::string& stored) {
  const OrderedJson number = OrderedJson::parse(typed, nullptr, false);
  return lower_case(typed) == lower_case(stored) ||
         (number.is_number() && number == OrderedJson::parse(stored, nullptr, false));
}

/// Leaves the settings that have to change.
TopicSettings changed_settings(TopicSettings wanted, const TopicValues& present, bool prunes) {
  for (const auto& [name, value] : present.own) {
    const bool is_implied = name == kImpliedSetting && value == std::to_string(limits::kMaxDecompressedBatchBytes);
    if (prunes && name != "partitions" && name != "replicas" && !is_implied) wanted.try_emplace(name);
  }
  std::erase_if(wanted, [&](const auto& setting) {
    const auto own = present.own.find(setting.first);
    return own == present.own.end() ? setting.second.empty() : is_same_value(setting.second, own->second);
  });
  return wanted;
}

Step alter_step(client::Connection& connection, std::string subject, const std::string& verb,
                const TopicSettings& changed, const TopicValues& present) {
  const std::string request = verb + request_words(changed);
  Step step = request_step({.subject = std::move(subject)}, request);
  for (const auto& [name, value] : changed) {
    const bool is_own = present.own.contains(name);
    step.change.values.push_back({name, is_own ? present.own.at(name) : "", value,
                                  !is_own && present.all.contains(name) ? present.all.at(name) : ""});
  }
  const auto preview = preview_request(connection, request);
  if (preview) step.losses = *preview;
  if (!preview) step.mistake = preview.error().text;
  return step;
}

Step creation_step(client::Connection& connection, const ClusterFile::Topic& topic, const TopicSettings& settings) {
  const std::string request = "CREATE " + topic.name + request_words(settings);
  Step step = request_step({Change::Kind::kCreated, "topic " + topic.name, differences({}, settings)}, request);
  step.needs = {{"create", topic.name}};
  if (const auto checked = preview_request(connection, request); !checked) step.mistake = checked.error().text;
  if (topic.settings.contains(kImpliedSetting) && !settings.contains(kImpliedSetting)) {
    step.needs.push_back({"alter_configs", topic.name});
    step.run = [create = std::move(step.run), reset = fmt::format("ALTER {} {}=", topic.name, kImpliedSetting)](
                   client::Connection& to) -> client::Result<bool> {
      if (auto created = create(to); !created) return created;
      return transformed(ask(to, reset), [](const std::string&) { return true; });
    };
  }
  return step;
}

Step deletion_step(client::Connection& connection, const std::string& topic) {
  Step step = request_step({Change::Kind::kDeleted, "topic " + topic}, "DELETE " + topic);
  step.needs = {{"delete", topic}};
  const auto preview = preview_request(connection, "DELETE " + topic);
  if (!preview) {
    step.mistake = preview.error().text;
    return step;
  }
  step.losses = *preview;
  if (step.losses.empty()) step.losses = printable(topic) + ": it is deleted, with the offsets of its groups.\n";
  return step;
}

client::Result<void> plan_topic(client::Connection& connection, const ClusterFile::Topic& topic, bool prunes,
                                std::vector<Step>& steps) {
  const auto present = read_topic_values(connection, topic.name);
  if (!present) return std::unexpected(present.error());
  if (*present && is_being_deleted(connection, topic.name)) {
    if (!topic.absent) {
      steps.push_back({.change = {.subject = "topic " + topic.name},
                       .mistake = "it is being deleted; walrus-cli topic restore cancels that"});
    }
    return {};
  }
  if (topic.absent) {
    if (*present) steps.push_back(deletion_step(connection, topic.name));
    return {};
  }
  TopicSettings changed = changed_settings(topic.settings, present->value_or(TopicValues()), prunes);
  if (!*present) {
    steps.push_back(creation_step(connection, topic, changed));
    return {};
  }
  const std::string& partitions = (*present)->own.at("partitions");
  if (const auto wanted =
          changed.contains("partitions") ? protocol::parse_number(changed.at("partitions")) : std::nullopt;
      wanted && wanted < protocol::parse_number(partitions)) {
    print_error(printable(fmt::format("warning: topic {} keeps its {} partitions, since a topic cannot lose any",
                                      topic.name, partitions)));
    changed.erase("partitions");
  }
  if (changed.empty()) return {};
  steps.push_back(alter_step(connection, "topic " + topic.name, "ALTER " + topic.name, changed, **present));
  for (const auto& [name, value] : changed) {
    steps.back().needs.push_back({name.contains('.') ? "alter_configs" : "alter", topic.name});
  }
  return {};
}

client::Result<void> plan_pruning(client::Connection& connection, const ClusterFile& file,
                                  const std::set<std::string>& listed, std::vector<Step>& steps) {
  const auto all = all_topics(connection);
  if (!all) return std::unexpected(all.error());
  for (const auto& topic : *all) {
    const std::string name = topic.at("topic");
    if (listed.contains(name) || is_being_deleted(connection, name)) continue;
    const auto reason = reason_to_spare(connection, file, name);
    if (!reason && reason.error().kind != client::ErrorKind::kServer) return std::unexpected(reason.error());
    if (reason && !reason->empty()) {
      print_error(printable(fmt::format("--prune spares the topic {}: {}", name, *reason)));
      continue;
    }
    steps.push_back(reason ? deletion_step(connection, name)
                           : Step{.change = {Change::Kind::kDeleted, "topic " + name}, .mistake = reason.error().text});
    steps.back().is_pruned = true;
  }
  return {};
}

/// They follow the topics, which may be about to get values of their own.
client::Result<void> plan_defaults(client::Connection& connection, const ClusterFile& file, bool prunes,
                                   std::vector<Step>& steps) {
  const auto present = read_default_values(connection);
  if (!present) return std::unexpected(present.error());
  const TopicSettings changed = changed_settings(file.defaults, *present, prunes);
  if (changed.empty()) return {};
  Step step = alter_step(connection, "the cluster's defaults", "DEFAULTS", changed, *present);
  step.part = Step::Part::kDefaults;
  step.needs = {{"alter_configs"}};
  for (const Step& of_topic : steps) {
    const auto is_exposed = [&](const Change::Value& value) {
      return value.after.empty() && changed.contains(value.name);
    };
    if (std::ranges::none_of(of_topic.change.values, is_exposed)) continue;
    step.losses +=
        printable(of_topic.change.subject) + ": it gets the new defaults, and what they delete there is not counted.\n";
  }
  steps.push_back(std::move(step));
  return {};
}

}  // namespace

bool is_being_deleted(client::Connection& connection, const std::string& topic) {
  const auto described = ask_json(connection, "DESCRIBE " + topic);
  return described && described->contains("being_deleted");
}

client::Result<std::vector<Step>> plan_topics(client::Connection& connection, const ClusterFile& file,
                                              const PlanOptions& options) {
  std::vector<Step> steps;
  const bool prunes = options.pruned.contains("settings");
  std::set<std::string> listed;
  for (const ClusterFile::Topic& topic : file.topics) {
    listed.insert(topic.name);
    if (!options.parts.contains(Step::Part::kTopics)) continue;
    if (const auto planned = plan_topic(connection, topic, prunes, steps); !planned) {
      if (planned.error().kind != client::ErrorKind::kServer) return std::unexpected(planned.error());
      steps.push_back({.change = {.subject = "topic " + topic.name}, .mistake = planned.error().text});
    }
  }
  if (options.parts.contains(Step::Part::kTopics) && options.pruned.contains("topics")) {
    const auto planned = plan_pruning(connection, file, listed, steps);
    if (!planned) return std::unexpected(planned.error());
  }
  if (!options.parts.contains(Step::Part::kDefaults) || file.defaults.empty()) return steps;
  return transformed(plan_defaults(connection, file, prunes, steps), [&steps] { return std::move(steps); });
}

}  // namespace walrus::cli
