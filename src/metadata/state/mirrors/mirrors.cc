#include "metadata/state/mirrors/mirrors.h"

#include <fmt/core.h>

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
