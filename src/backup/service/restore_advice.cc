#include "backup/service/restore_advice.h"

#include <fmt/core.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <utility>

#include "backup/service/topic_content.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/cursors.h"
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
/// Of the lines about groups. The line that passes it is still complete.
constexpr std::size_t kMaxGroupAdviceBytes = std::size_t{256} << 10;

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

/// The offsets of Kafka's groups in a checkpoint, by group and partition.
using SavedOffsets = std::map<std::pair<std::string_view, std::uint64_t>, std::uint64_t>;

SavedOffsets saved_offsets(const Snapshot& content) {
  SavedOffsets offsets;
  for (const Snapshot::ConsumerGroup& group : content.consumer_groups()) {
    for (const auto& position : group.positions()) offsets[{group.name(), position.log()}] = position.offset();
  }
  return offsets;
}

/// What a restore in place means for the groups of its topic.
class RestoredGroups {
 public:
  RestoredGroups(const Snapshot& content, const metadata::View& before, const metadata::View& after) {
    const SavedOffsets saved = saved_offsets(content);
    const std::vector<std::string> names = metadata::groups_in_topic(after, PartitionId(content.topics(0).id()));
    for (int i = 0; i < content.topics_size(); ++i) {
      const Snapshot::Topic& then = content.topics(i);
      const metadata::PartitionPtr trimmed = before.find_partition(PartitionId(then.id()));
      const metadata::PartitionPtr now = after.find_partition(PartitionId(then.id()));
      if (!trimmed || !now || now->start() >= trimmed->start()) continue;
      const Partition partition{.then = then, .index = i, .former_start = trimmed->start()};
      add_cursors(partition, *now, after);
      add_consumer_groups(partition, saved, names, after);
    }
  }

  /// One line for each group, those first that need a command.
  std::vector<std::string> lines(std::string_view topic) const {
    std::vector<std::string> all;
    for (const auto& [group, moves] : not_moved_) {
      all.push_back(fmt::format(
          "group {} stays where it is, and may have skipped restored records in {}. To read from there again: "
          "walrus-cli group reset {} --kind {} --topic {} --to {}",
          group.first, partitions_text(moves), shell_word(group.first), group.second, shell_word(topic),
          offsets_text(moves)));
    }
    for (const auto& [name, moves] : moved_) {
      std::vector<std::string> parts;
      for (const Move& move : moves) {
        parts.push_back(fmt::format("from offset {} to {} of partition {}", move.from, move.to, move.partition));
      }
      all.push_back(fmt::format("group {} goes back {}, as in the checkpoint", name, short_list(parts)));
    }
    return all;
  }

 private:
  struct Partition {
    const Snapshot::Topic& then;
    int index = 0;
    Offset former_start;
  };

  /// The offsets from `to` up to `from` were restored, and the group had not read them at the checkpoint.
  struct Move {
    int partition = 0;
    Offset from;
    Offset to;
  };
  using Moves = std::vector<Move>;

  static std::string partitions_text(const Moves& moves) {
    if (moves.size() > 1) return fmt::format("{} partitions", moves.size());
    return fmt::format("partition {}, at the offsets {} to {}", moves[0].partition, moves[0].to,
                       moves[0].from.value() - 1);
  }

  static std::string offsets_text(const Moves& moves) {
    std::string text;
    for (const Move& move : moves) text += fmt::format("{}{}:{}", text.empty() ? "" : ",", move.partition, move.to);
    return text;
  }

  void add_cursors(const Partition& partition, const metadata::PartitionInfo& now, const metadata::View& after) {
    std::map<std::string, Offset> offsets;
    for (const Snapshot::Group& group : partition.then.groups()) offsets[group.name()] = Offset(group.offset());
    for (const auto& [name, cursor] : *after.groups(now)) {
      if (name == metadata::kSharedGroup && cursor.active_minutes == 0) continue;
      const auto known = offsets.find(name);
      const Offset target = known == offsets.end() ? now.start() : std::max(known->second, now.start());
      if (cursor.offset < partition.former_start) {
        moved_[name].push_back({partition.index, partition.former_start, cursor.offset});
      } else if (target < partition.former_start) {
        not_moved_[{name, "cursor"}].push_back({partition.index, partition.former_start, target});
      }
    }
  }

  /// No trim moves the offsets of Kafka's groups, but their consumers do when they miss the records. A group that the
  /// checkpoint does not know may have begun after the trim.
  void add_consumer_groups(const Partition& partition, const SavedOffsets& saved, const std::vector<std::string>& names,
                           const metadata::View& after) {
    const Snapshot::Topic& then = partition.then;
    for (const std::string& name : names) {
      const metadata::ConsumerGroupPtr live = metadata::find_consumer_group(after, name);
      const metadata::ConsumerPosition* const now = live->positions.find(PartitionId(then.id()));
      if (now == nullptr || !now->has_offset() || now->offset < partition.former_start) continue;
      const auto known = saved.find({name, then.id()});
      const Offset target(std::max(known == saved.end() ? 0 : known->second, then.first_kept()));
      if (target < partition.former_start) {
        not_moved_[{name, "kafka"}].push_back({partition.index, partition.former_start, target});
      }
    }
  }

  std::map<std::pair<std::string, std::string_view>, Moves> not_moved_;  ///< by the group's name and kind
  std::map<std::string, Moves> moved_;
};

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

std::string RestoreAdvice::earlier_loss(const Snapshot& content, OtherCopy other) const {
  std::uint64_t trimmed = 0;
  for (const Snapshot::Topic& partition : content.topics()) trimmed += partition.first_kept();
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

std::string RestoreAdvice::group_warnings(const Snapshot& content, const metadata::View& after) const {
  const std::vector<std::string> lines = RestoredGroups(content, view, after).lines(request.topic);
  std::string text;
  std::size_t told = 0;
  while (told < lines.size() && text.size() < kMaxGroupAdviceBytes) text += "\n" + lines[told++];
  if (told == lines.size()) return text;
  const std::string topic = shell_word(request.topic);
  return fmt::format(
      "{}\n{} more groups went back, or may have skipped restored records. To see all groups: walrus-cli group list "
      "{}. "
      "One reads everything again after group reset GROUP --topic {} --to earliest",
      text, lines.size() - told, topic, topic);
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

std::string topic_command(std::string_view action, std::string_view topic) {
  return fmt::format("walrus-cli topic {} {}", action, shell_word(topic));
}

}  // namespace walrus::backup
