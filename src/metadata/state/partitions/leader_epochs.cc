#include "metadata/state/partitions/leader_epochs.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "base/name_hash.h"
#include "metadata/state/draft.h"

namespace walrus::metadata {
namespace {

/// The most truncations that a partition remembers. Before the oldest of them, each segment's end counts as a
/// truncation.
constexpr std::size_t kMaxTruncations = 16;
constexpr std::size_t kMaxFormerTopics = 1'000;

/// A segment that was merged into a cleaned one ends where the cleaned segment ends. A lower end would rewind the
/// client.
Offset end_of_segment(const PartitionInfo& partition, SegmentId number) {
  const SegmentInfo& segment = *partition.segments.from_number(number);
  return segment.cleaned() || segment.id == number ? segment.end : partition.start();
}

}  // namespace

Result<Offset> epoch_end(const View& view, const PartitionInfo& partition, SegmentId epoch) {
  const SegmentInfo& last = partition.last();
  if (epoch > partition.leader_epoch(last)) return fail(ErrorCode::kOffsetOutOfRange, "no such epoch");
  if (last.state == SegmentState::kSealing) return fail(ErrorCode::kUnavailable, "the end of the log is being found");
  if (epoch.value() < partition.epoch_shift) return partition.restored_end;
  const SegmentId number(epoch.value() - partition.epoch_shift);
  if (!view.has(Feature::kTruncations) && number < last.id) return end_of_segment(partition, number);
  const auto next = std::ranges::upper_bound(partition.truncations, number, {}, &Truncation::next);
  if (next == partition.truncations.end()) return kNoEpochEnd;
  return number < next->first ? end_of_segment(partition, number) : std::max(next->end, partition.start());
}

void record_truncation(PartitionInfo& partition) {
  std::vector<Truncation>& all = partition.truncations;
  all.push_back({.first = all.empty() ? SegmentId(0) : all.back().next,
                 .next = partition.last().id,
                 .end = partition.last().base});
  if (all.size() > kMaxTruncations) all.erase(all.begin());
}

void begin_recording_truncations(Draft& draft) {
  std::vector<PartitionPtr> rolled;
  for (const View::Stripe& stripe : draft.stripes()) {
    for (const auto& [name, partition] : stripe.partitions) {
      if (partition->last().id != SegmentId(0)) rolled.push_back(partition);
    }
  }
  for (const PartitionPtr& before : rolled) {
    auto partition = std::make_shared<PartitionInfo>(*before);
    partition->truncations = {{.first = before->last().id, .next = before->last().id, .end = before->last().base}};
    draft.put_partition(std::move(partition));
  }
}

void end_all_epochs(Snapshot::Topic& partition, Offset end, std::int64_t now_ms) {
  // Clients ignore a leader whose epoch is lower than one that they have seen, also in another restore of this state.
  constexpr std::int64_t kYear2026Ms = 1'767'225'600'000;
  constexpr std::int64_t kMsPerEpoch = 2'000;
  constexpr std::uint64_t kUnknownRolls = 1'000'000;
  const auto by_time =
      static_cast<std::uint64_t>(std::clamp<std::int64_t>((now_ms - kYear2026Ms) / kMsPerEpoch, 0, INT32_MAX / 2));
  partition.set_epoch_shift(
      std::max(partition.epoch_shift() + partition.segments().rbegin()->id() + kUnknownRolls, by_time));
  partition.set_restored_end(end.value());
  partition.clear_truncations();
}

void remember_epochs(Draft& draft, const TopicInfo& deleted) {
  if (!draft.has(Feature::kTruncations)) return;
  std::uint64_t highest = 0;
  for (std::uint32_t number = 0; number < deleted.partitions; ++number) {
    const PartitionPtr partition = draft.find_partition(deleted, number);
    highest = std::max(highest, partition->leader_epoch(partition->last()).value());
  }
  const std::uint64_t hash = name_hash(deleted.name);
  std::erase_if(draft.former_topics, [hash](const Draft::FormerTopic& one) { return one.name_hash == hash; });
  if (highest == 0) return;  // clients then see what they would with Kafka
  draft.former_topics.push_back({.name_hash = hash, .next_epoch = highest + 1});
  if (draft.former_topics.size() > kMaxFormerTopics) draft.former_topics.erase(draft.former_topics.begin());
}

std::uint64_t first_epoch_of(const Draft& draft, std::string_view topic) {
  const auto found = std::ranges::find(draft.former_topics, name_hash(topic), &Draft::FormerTopic::name_hash);
  return found == draft.former_topics.end() ? 0 : found->next_epoch;
}

void write_former_topics(const Draft& draft, Snapshot& to) {
  for (const Draft::FormerTopic& topic : draft.former_topics) {
    Snapshot::FormerTopic& written = *to.add_former_topics();
    written.set_name_hash(topic.name_hash);
    written.set_next_epoch(topic.next_epoch);
  }
}

void restore_former_topics(Draft& draft, const Snapshot& from) {
  for (const Snapshot::FormerTopic& read : from.former_topics()) {
    draft.former_topics.push_back({.name_hash = read.name_hash(), .next_epoch = read.next_epoch()});
  }
}

void write_truncations(const PartitionInfo& from, Snapshot::Topic& to) {
  to.set_epoch_shift(from.epoch_shift);
  to.set_restored_end(from.restored_end.value());
  for (const Truncation& truncation : from.truncations) {
    Snapshot::Truncation& written = *to.add_truncations();
    written.set_first(truncation.first.value());
    written.set_next(truncation.next.value());
    written.set_end(truncation.end.value());
  }
}

void restore_truncations(PartitionInfo& partition, const Snapshot::Topic& from) {
  partition.epoch_shift = from.epoch_shift();
  partition.restored_end = Offset(from.restored_end());
  for (const Snapshot::Truncation& read : from.truncations()) {
    partition.truncations.push_back(
        {.first = SegmentId(read.first()), .next = SegmentId(read.next()), .end = Offset(read.end())});
  }
}

}  // namespace walrus::metadata
