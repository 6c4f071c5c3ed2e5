#include "backup/service/restore_advice.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <utility>

#include "backup/service/topic_content.h"
#include "metadata/state/partitions/cluster_defaults.h"
#include "metadata/state/partitions/resolved_settings.h"
#include "metadata/state/partitions/topic_settings.h"
#include "metadata/state/partitions/topic_table.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;
using metadata::TopicConfigs;

constexpr std::size_t kMaxInAdvice = 20;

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
  const bool compacts =
      advice.request.with_later_records ? content.topics(0).settings().compacted() : awaits_compaction(content);
  if (!in_place && compacts && !advice.request.settings.set.contains("cleanup.policy")) {
    settings["cleanup.policy"] = "delete";
    if (!advice.request.settings.set.contains("retention.ms")) settings["retention.ms"] = "-1";
  }
  return settings;
}

std::string free_name(const metadata::View& view, const admin::TopicRestore& request, bool skips_one) {
  const std::string& taken = request.new_name.empty() ? request.topic : request.new_name;
  for (std::size_t number = 2;; ++number) {  // each turn passes a topic
    std::string name = fmt::format("{}-{}", taken, number);
    if (!view.find_partition(name) && !std::exchange(skips_one, false)) return name;
  }
}

/// Gives the topic the settings of the request, and returns them for a command. None if they are refused.
TopicConfigs requested_settings(const RestoreAdvice& advice, Snapshot& content) {
  if (!change_settings(content, advice.view, advice.request)) return {};
  TopicConfigs settings = advice.request.settings.set;
  for (const std::string& name : advice.request.settings.unset) settings[name] = "";
  return settings;
}

std::string restore_command(const admin::TopicRestore& request, std::string_view checkpoint, bool with_later_records,
                            std::string_view name, const TopicConfigs& settings) {
  return fmt::format("{} --at {}{} --as {}{}", topic_command("restore", request.topic), checkpoint,
                     with_later_records ? " --with-later-records" : "", shell_word(name), setting_words(settings));
}

std::uint64_t count_trimmed(const Snapshot& content) {
  std::uint64_t trimmed = 0;
  for (const Snapshot::Topic& partition : content.topics()) trimmed += partition.first_kept();
  return trimmed;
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

std::string RestoreAdvice::copy_command(Snapshot content, std::string_view checkpoint, bool is_second) const {
  TopicConfigs settings = requested_settings(*this, content);
  for (const auto& [name, value] : keeping_settings(*this, content, false)) settings[name] = value;
  return restore_command(request, checkpoint, request.with_later_records, free_name(view, request, is_second),
                         settings);
}

std::string RestoreAdvice::joining_command(Snapshot content, std::string_view checkpoint) const {
  TopicConfigs settings = requested_settings(*this, content);
  const metadata::TopicSettings& own = content.topics(0).settings();
  if (own.retention_ms() != 0 || own.compacted()) settings["retention.ms"] = "-1";
  if (own.retention_bytes() != 0 || own.compacted()) settings["retention.bytes"] = "-1";
  if (own.retention_records() != 0) settings[std::string(metadata::kRetentionRecordsConfig)] = "-1";
  if (own.compacted()) settings.try_emplace("cleanup.policy", "delete");
  return restore_command(request, checkpoint, true, free_name(view, request, false), settings);
}

std::string RestoreAdvice::loss_warning(const Snapshot& content, std::string_view checkpoint, bool in_place,
                                        OtherCopy other) const {
  const TopicConfigs settings = keeping_settings(*this, content, in_place);
  if (settings.empty()) return {};
  const std::string& name = request.new_name.empty() ? request.topic : request.new_name;
  const std::string cause =
      settings.contains("cleanup.policy")
          ? fmt::format("the topic {} is compacted, and will keep only the newest record of each key", name)
          : fmt::format("the retention of {} is likely to delete the oldest restored records again", name);
  if (other == OtherCopy::kWithMore) return "\n" + cause;
  if (!in_place) {
    return fmt::format("\n{}. For a copy that keeps them: {}", cause,
                       copy_command(content, checkpoint, other == OtherCopy::kWithRest));
  }
  return fmt::format("\n{}. To keep them: {}{} && {} --at {}", cause, topic_command("alter", name),
                     setting_words(settings), topic_command("restore", name), checkpoint);
}

std::string RestoreAdvice::still_missing(const Snapshot& content) {
  const std::uint64_t trimmed = count_trimmed(content);
  if (trimmed == 0) return {};
  return fmt::format(
      "\nthe first {} offsets were deleted before that checkpoint. An earlier --at may bring them back, too", trimmed);
}

std::string RestoreAdvice::earlier_loss(const Snapshot& content, OtherCopy other) const {
  const std::uint64_t trimmed = count_trimmed(content);
  if (trimmed == 0 && !was_compacted(content)) return {};
  const bool offers_earlier = other == OtherCopy::kWithMore && request.at_ms == 0;
  return fmt::format(
      "\nby that checkpoint, {} {}{}", request.topic,
      trimmed > 0 ? fmt::format("had lost its first {} offsets to retention or a trim", trimmed) : "had been compacted",
      offers_earlier ? "" : ". An earlier --at, with --as and --with-later-records, may have the records");
}

std::string aborted_transactions(const Snapshot& content) {
  std::vector<std::string> ids;
  for (const Snapshot::TransactionalId& id : content.transactional_ids()) {
    const auto is_aborted = [](const auto& one) {
      return one.outcome() == std::to_underlying(metadata::Outcome::kAbort);
    };
    if (std::ranges::any_of(id.unfinished(), is_aborted)) ids.push_back(id.producer().transactional_id());
  }
  if (ids.empty()) return {};
  return "\nthe transactions of these ids had not committed by then, and are aborted in the restored topic: " +
         short_list(ids);
}

std::string gap_between(const Snapshot& earlier, const Snapshot& later) {
  std::vector<std::string> ranges;
  for (int i = 0; i < later.topics_size(); ++i) {
    const std::uint64_t from = i < earlier.topics_size() ? earlier.topics(i).restored_end() : 0;
    const std::uint64_t end = first_intact_offset(later.topics(i));
    if (from < end) ranges.push_back(fmt::format("{} to {} of partition {}", from, end - 1, i));
  }
  if (ranges.empty()) return "that one does not continue it";
  return fmt::format("records were deleted before a checkpoint had them, among the offsets {}", short_list(ranges));
}

std::string short_list(const std::vector<std::string>& items) {
  std::string text;
  for (std::size_t i = 0; i < std::min(items.size(), kMaxInAdvice); ++i) text += (i == 0 ? "" : ", ") + items[i];
  return items.size() > kMaxInAdvice ? fmt::format("{} and {} more", text, items.size() - kMaxInAdvice) : text;
}

std::string shell_word(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("._-=,").contains(c);
  };
  if (std::ranges::all_of(text, is_plain)) return std::string(text);
  const auto is_control = [](char c) { return std::iscntrl(static_cast<unsigned char>(c)) != 0; };
  if (std::ranges::any_of(text, is_control)) {  // the command must stay one line
    std::string escaped = "$'";
    for (const char c : text) {
      const bool is_special = is_control(c) || c == '\'' || c == '\\';
      escaped += is_special ? fmt::format("\\{:03o}", static_cast<unsigned char>(c)) : std::string(1, c);
    }
    return escaped + "'";
  }
  std::string word = "'";
  for (const char c : text) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

std::string topic_command(std::string_view action, std::string_view topic) {
  return fmt::format("walrus-cli topic {} {}", action, shell_word(topic));
}

}  // namespace walrus::backup
