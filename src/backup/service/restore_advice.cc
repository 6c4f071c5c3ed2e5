#include "backup/service/restore_advice.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "backup/service/topic_content.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;
using metadata::TopicConfigs;

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-=,").contains(c);
  };
  if (std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string setting_words(const TopicConfigs& settings) {
  std::string words;
  for (const auto& [name, value] : settings) words += " " + shell_word(fmt::format("{}={}", name, value));
  return words;
}

/// The topic is compacted, and no pass has ended since its settings were changed.
bool awaits_compaction(const Snapshot& content) {
  const Snapshot::Topic& topic = content.topics(0);
  return topic.settings().compacted() && topic.options_version() > std::max(topic.id(), topic.cleaning().ended()) &&
         count_offsets(content) > 0;
}

/// The settings under which a new topic keeps all of `content`.
TopicConfigs keeping_settings(const RestoreAdvice& advice, const Snapshot& content, bool in_place) {
  TopicConfigs settings;
  for (const auto& name : exceeded_limits(content, advice.view, in_place, advice.now_ms)) settings[name] = "-1";
  if (!in_place && awaits_compaction(content) && !advice.request.settings.set.contains("cleanup.policy")) {
    settings["cleanup.policy"] = "delete";
  }
  return settings;
}

std::string free_name(const metadata::View& view, const admin::TopicRestore& request) {
  const std::string& taken = request.new_name.empty() ? request.topic : request.new_name;
  for (std::size_t number = 2;; ++number) {  // each turn passes a topic
    std::string name = fmt::format("{}-{}", taken, number);
    if (!view.find_partition(name)) return name;
  }
}

}  // namespace

Status change_settings(Snapshot& content, const metadata::View& view, const admin::TopicRestore& request) {
  if (request.settings.set.empty() && request.settings.unset.empty()) return {};
  Snapshot::Topic& first = *content.mutable_topics(0);
  metadata::TopicInfo topic{.id = PartitionId(first.id()),
                            .name = first.name(),
                            .segment_entries = first.segment_entries(),
                            .replicas_wanted = std::max(1U, first.replicas_wanted()),
                            .options_version = first.options_version()};
  if (first.has_at_creation()) WALRUS_TRY(metadata::apply_settings(first.at_creation(), topic.at_creation.emplace()));
  WALRUS_TRY(metadata::apply_settings(first.settings(), topic.options));
  WALRUS_ASSIGN(topic.configs, metadata::read_configs(first.configs(), SIZE_MAX));
  metadata::inherit_keeping_options(topic, view.cluster_defaults());
  WALRUS_ASSIGN(const metadata::Command command,
                admin::plan_options(view, topic, {.configs = request.settings}, request.defaults));
  WALRUS_ASSIGN(topic, metadata::after_topic_options(topic, command.set_topic_options()));
  first.clear_configs();
  metadata::write_configs(topic.configs, *first.mutable_configs());
  for (Snapshot::Topic& partition : *content.mutable_topics()) {
    *partition.mutable_settings() = metadata::to_settings(topic.options);
    partition.set_segment_entries(topic.segment_entries);
  }
  return {};
}

std::string RestoreAdvice::copy_command(Snapshot content, std::string_view checkpoint) const {
  TopicConfigs settings;
  if (change_settings(content, view, request)) {
    settings = request.settings.set;
    for (const std::string& name : request.settings.unset) settings[name] = "";
  }
  for (const auto& [name, value] : keeping_settings(*this, content, false)) settings[name] = value;
  return fmt::format("{} --at {} --as {}{}", topic_command("restore", request.topic), checkpoint,
                     shell_word(free_name(view, request)), setting_words(settings));
}

std::string RestoreAdvice::loss_warning(const Snapshot& content, std::string_view checkpoint, bool in_place) const {
  const TopicConfigs settings = keeping_settings(*this, content, in_place);
  if (settings.empty()) return {};
  const std::string& name = request.new_name.empty() ? request.topic : request.new_name;
  const std::string cause =
      settings.contains("cleanup.policy")
          ? fmt::format("the topic {} is compacted, and will keep only the newest record of each key", name)
          : fmt::format("the retention of {} is likely to delete the oldest restored records again", name);
  if (!in_place) return fmt::format("\n{}. For a copy that keeps all: {}", cause, copy_command(content, checkpoint));
  return fmt::format("\n{}. To keep them: {}{} && {} --at {}", cause, topic_command("alter", name),
                     setting_words(settings), topic_command("restore", name), checkpoint);
}

std::string topic_command(std::string_view action, std::string_view topic) {
  return fmt::format("walrus-cli topic {} {}", action, shell_word(topic));
}

}  // namespace walrus::backup
