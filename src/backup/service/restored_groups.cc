#include "backup/service/restored_groups.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "backup/service/restore_advice.h"
#include "base/log.h"
#include "metadata/state/consumer_groups/consumer_groups.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::backup {
namespace {

using metadata::Snapshot;

/// Of the lines about groups in a reply. The line that passes it is still complete.
constexpr std::size_t kMaxGroupAdviceBytes = std::size_t{256} << 10;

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
  RestoredGroups(const Snapshot& content, const metadata::View& before, const metadata::View& after)
      : topic_(content.topics(0).id()) {
    const SavedOffsets saved = saved_offsets(content);
    const std::vector<std::string> names = metadata::groups_in_topic(after, topic_);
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
      const auto& [name, kind] = group;
      all.push_back(fmt::format(
          "group {0} stays where it is, and may have skipped restored records in {1}. To read from there again, stop "
          "its consumers and run: walrus-cli group reset --kind {2} --topic={3} --to {4} -- {0}",
          shell_word(name), partitions_text(moves), kind, shell_word(topic), offsets_text(moves)));
    }
    for (const auto& [name, moves] : moved_) {
      std::vector<std::string> parts;
      for (const Move& move : moves) {
        parts.push_back(fmt::format("from offset {} to {} of partition {}", move.from, move.to, move.partition));
      }
      all.push_back(fmt::format("group {} goes back {}, as in the checkpoint", shell_word(name), short_list(parts)));
    }
    return all;
  }

  /// Lines, each after a line break, on what the checkpoint cannot tell. Empty if the topic has no group.
  std::string doubts() const {
    if (names_.empty()) return {};
    std::vector<std::string> others;
    for (const std::string& name : names_) {
      const bool has_line =
          moved_.contains(name) || not_moved_.contains({name, "cursor"}) || not_moved_.contains({name, "kafka"});
      if (!has_line) others.push_back(shell_word(name));
    }
    return fmt::format(
        "{}{}\na group that was reset or deleted after the checkpoint may have skipped more than is said here: group "
        "reset with --to earliest lets it read everything again. Restart consumers that choose their own partitions",
        others.empty()
            ? ""
            : "\nthese groups stay where they are, and by the checkpoint had skipped none of the restored records: ",
        short_list(others));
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
      names_.insert(name);
      const auto known = offsets.find(name);
      const Offset target = known == offsets.end() ? now.start() : std::max(known->second, now.start());
      if (cursor.offset < partition.former_start) {
        moved_[name].push_back({partition.index, partition.former_start, cursor.offset});
      } else if (target < partition.former_start) {
        not_moved_[{name, "cursor"}].push_back({partition.index, partition.former_start, target});
      }
    }
  }

  /// No trim moves the offsets of Kafka's groups, but their consumers do when they miss the records. Running consumers
  /// may not have committed that yet. A group that the checkpoint does not know may have begun after the trim.
  void add_consumer_groups(const Partition& partition, const SavedOffsets& saved, const std::vector<std::string>& names,
                           const metadata::View& after) {
    const Snapshot::Topic& then = partition.then;
    for (const std::string& name : names) {
      const metadata::ConsumerGroupPtr live = metadata::find_consumer_group(after, name);
      if (live->type == metadata::GroupType::kShare) continue;  // it has cursors
      names_.insert(name);
      const metadata::ConsumerPosition* const position = live->positions.find(PartitionId(then.id()));
      const Offset committed = position != nullptr && position->has_offset() ? position->offset : Offset();
      const bool has_passed = committed >= partition.former_start;
      if (!has_passed && (live->members == 0 || !live->subscribes_to(topic_))) continue;
      const auto known = saved.find({name, then.id()});
      const Offset read_to = has_passed ? Offset(known == saved.end() ? 0 : known->second) : committed;
      const Offset target = std::max(read_to, Offset(then.first_kept()));
      if (target < partition.former_start) {
        not_moved_[{name, "kafka"}].push_back({partition.index, partition.former_start, target});
      }
    }
  }

  PartitionId topic_;
  std::set<std::string> names_;                                          ///< of all groups
  std::map<std::pair<std::string, std::string_view>, Moves> not_moved_;  ///< by the group's name and kind
  std::map<std::string, Moves> moved_;
};

}  // namespace

std::string tell_of_groups(std::string_view topic, const Snapshot& content, const metadata::View& before,
                           const metadata::View& after) {
  const RestoredGroups groups(content, before, after);
  std::string text;
  std::size_t only_logged = 0;
  for (const std::string& line : groups.lines(topic)) {
    log::info("restore of topic {}: {}", topic, line);
    if (text.size() < kMaxGroupAdviceBytes) {
      text += "\n" + line;
    } else {
      ++only_logged;
    }
  }
  if (only_logged > 0) {
    text += fmt::format(
        "\nthe lines for {} more groups are in the log of the node that you have called, after "
        "\"restore of topic {}\"",
        only_logged, topic);
  }
  return text + groups.doubts();
}

}  // namespace walrus::backup
