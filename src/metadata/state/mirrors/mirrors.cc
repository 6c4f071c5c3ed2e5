#include "metadata/state/mirrors/mirrors.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "metadata/state/consumer_groups/consumer_groups.h"

namespace walrus::metadata {

MirrorPtr find_mirror(const View& view, std::string_view name) {
  const auto found = view.mirrors().by_name.find(name);
  return found == view.mirrors().by_name.end() ? nullptr : found->second;
}

MirrorProgressPtr find_progress(const View& view, const PartitionInfo& partition) {
  const MirrorPtr mirror = find_mirror(view, partition.topic->mirror);
  return mirror ? mirror->partitions.get(partition.id) : nullptr;
}

std::vector<TopicPtr> topics_of(const View& view, const MirrorInfo& mirror) {
  std::vector<TopicPtr> topics;
  for (const auto& [id, progress] : mirror.partitions) {
    if (TopicPtr topic = view.find_topic(id)) topics.push_back(std::move(topic));
  }
  return topics;
}

TopicPtr find_set_aside(const View& view, const MirrorInfo& mirror, const Reversal& reversal) {
  const PartitionId id(reversal.set_aside_id());
  return mirror.partitions.contains(id) ? view.find_topic(id) : nullptr;
}

bool is_copied_acl(const View& view, const Acl& acl) {
  return std::ranges::any_of(view.mirrors().by_name,
                             [&](const auto& mirror) { return mirror.second->acls->contains(acl); });
}

std::set<std::string> copied_groups(const View& view, const std::vector<TopicPtr>& topics) {
  std::set<std::string> copied;
  for (const TopicPtr& topic : topics) {
    for (std::string& name : groups_in_topic(view, topic->id)) {
      if (copied.contains(name)) continue;
      const ConsumerGroupPtr group = find_consumer_group(view, name);
      bool has_copy = false;
      for (std::uint32_t i = 0; i < topic->partitions && !has_copy; ++i) {
        const ConsumerPosition* const position = group->positions.find(view.find_partition(*topic, i)->id);
        has_copy = position != nullptr && position->mirrored;
      }
      if (has_copy) copied.insert(std::move(name));
    }
    for (std::uint32_t i = 0; i < topic->partitions; ++i) {
      for (const auto& [name, cursor] : *view.groups(*view.find_partition(*topic, i))) {
        if (cursor.mirrored) copied.insert(name);
      }
    }
  }
  return copied;
}

bool is_set_aside_complete(const View& view, const MirrorInfo& mirror, const TopicInfo& set_aside) {
  for (std::uint32_t i = 0; i < set_aside.partitions; ++i) {
    if (!mirror.partitions.get(view.find_partition(set_aside, i)->id)->caught_up()) return false;
  }
  return true;
}

Offset retention_limit(const View& view, const PartitionInfo& partition) {
  const MirrorProgressPtr progress = find_progress(view, partition);
  return Offset(progress ? progress->source_start() : UINT64_MAX);
}

Version compaction_limit(const View& view, const PartitionInfo& partition) {
  const MirrorPtr mirror = find_mirror(view, partition.topic->mirror);
  if (mirror && mirror->reversals.contains(partition.topic->id)) return 0;
  return mirror && view.has(Feature::kPromotions) ? mirror->configs_read_after : view.version();
}

bool has_unconfirmed_configs(const View& view, const TopicInfo& topic) {
  if (!topic.mirror.empty() || view.mirrors().last_promotions.get(topic.id) != topic.options_version) return false;
  const PromotionPtr record = view.mirrors().promotions.get(topic.options_version);
  return record && record->forced();
}

Error wrong_writer(const TopicInfo& topic) {
  if (topic.mirror.empty()) return {ErrorCode::kRefused, fmt::format("topic {} is not mirrored", topic.name)};
  return {ErrorCode::kRefused,
          fmt::format("topic {} is read-only while mirror {} copies it: use the source, or promote it", topic.name,
                      topic.mirror)};
}

void pause_restored_mirrors(Snapshot& snapshot) {
  if (snapshot.mirrors().empty()) return;
  std::map<std::uint64_t, std::uint64_t> ends;
  for (const Snapshot::Topic& partition : snapshot.topics()) ends[partition.id()] = partition.restored_end();
  for (StoredMirror& mirror : *snapshot.mutable_mirrors()) {
    if (mirror.has_config()) mirror.mutable_config()->set_paused(true);
    for (Reversal& reversal : *mirror.mutable_reversals()) reversal.clear_has_ends();
    for (MirrorProgress& progress : *mirror.mutable_partitions()) {
      progress.set_end(std::min(progress.end(), ends[progress.partition()]));
      auto& epochs = *progress.mutable_epochs();
      while (!epochs.empty() && epochs.rbegin()->start() >= progress.end()) epochs.RemoveLast();
      MirrorProgress::SourceEpoch& unknown = *epochs.Add();
      unknown.set_epoch(-1);
      unknown.set_start(progress.end());
    }
  }
}

}  // namespace walrus::metadata
