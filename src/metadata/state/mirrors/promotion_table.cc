#include "metadata/state/mirrors/promotion_table.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "metadata/state/mirrors/mirror_table.h"
#include "metadata/state/mirrors/reversal_table.h"

namespace walrus::metadata {
namespace {

/// The topics that were promoted, or the one that was reversed.
std::vector<PartitionId> topics_in(const PromotionRecord& record) {
  std::vector<PartitionId> topics;
  for (const PromotionRecord::Topic& topic : record.topics()) topics.emplace_back(topic.id());
  if (record.has_reversal()) topics.emplace_back(record.reversal().topic_id());
  return topics;
}

/// Adds what the source needs to become a copy of the topic.
void prepare_reversal(const Draft& draft, const MirrorInfo& mirror, const TopicInfo& topic,
                      PromotionRecord::Topic& entry) {
  if (const ReversalPtr reversal = mirror.reversals.get(topic.id)) {
    entry.set_unfinished_reversal(reversal->source_promotion());
  }
  for (std::uint32_t i = 0; i < topic.partitions; ++i) {
    const MirrorProgressPtr progress = mirror.partitions.get(draft.find_partition(topic, i)->id);
    std::int32_t last_epoch = -1;
    for (const MirrorProgress::SourceEpoch& one : progress->epochs()) {
      if (one.epoch() >= 0 && one.start() < entry.cuts(static_cast<int>(i))) last_epoch = one.epoch();
    }
    entry.add_source_epochs(last_epoch);
    if (progress->chosen_start() > progress->source_start()) entry.set_lacks_oldest(true);
  }
}

/// Called before the topics are promoted. For a partition that the mirror has added after the halt, the cut is the end
/// in its last report.
void record_promotion(Draft& draft, Version index, const MirrorInfo& mirror, const PromotionRecord& proposed) {
  PromotionRecord record = proposed;
  record.set_version(index);
  record.clear_topics();
  for (const PromotionRecord::Topic& entry : proposed.topics()) {
    const TopicPtr topic = draft.find_topic(PartitionId(entry.id()));
    if (!topic || !mirror.partitions.contains(topic->id) || entry.cuts_size() != entry.source_ends_size()) continue;
    PromotionRecord::Topic& kept = *record.add_topics() = entry;
    for (auto i = static_cast<std::uint32_t>(entry.cuts_size()); i < topic->partitions; ++i) {
      const MirrorProgressPtr progress = mirror.partitions.get(draft.find_partition(*topic, i)->id);
      kept.add_cuts(progress->end());
      kept.add_source_ends(progress->source_end());
      kept.add_uncertain_cuts(i);
    }
    prepare_reversal(draft, mirror, *topic, kept);
  }
  if (!record.topics().empty()) keep_promotion(draft, std::move(record));
}

}  // namespace

void promote_topics(Draft& draft, Version index, MirrorInfo& mirror, const ChangeMirror::Promote& command) {
  if (command.has_record()) record_promotion(draft, index, mirror, command.record());
  for (const std::uint64_t id : command.topic_ids()) {
    const TopicPtr topic = draft.find_topic(PartitionId(id));
    if (!topic || !mirror.partitions.contains(topic->id)) continue;
    if (mirror.promoted.size() < limits::kMaxClusterPartitions) mirror.promoted[topic->name];
    end_reversal(draft, index, mirror, topic->id);
    release_topic(draft, index, mirror, *topic);
  }
}

void keep_promotion(Draft& draft, PromotionRecord record) {
  Mirrors& mirrors = draft.mirrors_for_writing();
  mirrors.promotion_bytes += record.ByteSizeLong();
  const Version version = record.version();
  for (const PartitionId id : topics_in(record)) mirrors.last_promotions[id] = version;
  if (record.reversal().set_aside_id() != 0) {
    mirrors.last_set_asides[PartitionId(record.reversal().topic_id())] = version;
  }
  mirrors.promotions[version] = std::make_shared<const PromotionRecord>(std::move(record));
  while (mirrors.promotion_bytes > limits::kMaxPromotionBytes && !mirrors.promotions.empty()) {
    const auto [oldest, dropped] = *mirrors.promotions.begin();
    mirrors.promotion_bytes -= dropped->ByteSizeLong();
    for (const PartitionId id : topics_in(*dropped)) {
      if (mirrors.last_promotions.get(id) == oldest) mirrors.last_promotions.erase(id);
      if (mirrors.last_set_asides.get(id) == oldest) mirrors.last_set_asides.erase(id);
    }
    mirrors.promotions.erase(oldest);
  }
}

raft::SnapshotSteps write_promotions(const Draft& draft) {
  constexpr std::size_t kStepBytes = 64 * limits::kKiB;
  const auto& promotions = draft.mirrors().promotions;
  return [&promotions, next = promotions.begin()](std::string& out) mutable {
    Snapshot part;
    for (std::size_t bytes = 0; next != promotions.end() && bytes < kStepBytes; ++next) {
      bytes += (*part.add_promotions() = *next->second).ByteSizeLong();
    }
    part.AppendToString(&out);
    return next == promotions.end();
  };
}

Status restore_promotions(Draft& draft, const Snapshot& from) {
  for (const PromotionRecord& record : from.promotions()) {
    const auto is_whole = [](const auto& topic) { return topic.cuts_size() == topic.source_ends_size(); };
    if (draft.mirrors().promotions.contains(record.version()) || !std::ranges::all_of(record.topics(), is_whole)) {
      return fail(ErrorCode::kCorrupt, "snapshot: the record of a promotion is there twice, or incomplete");
    }
    keep_promotion(draft, record);
  }
  return {};
}

}  // namespace walrus::metadata
