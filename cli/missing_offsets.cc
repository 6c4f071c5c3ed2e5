#include "cli/missing_offsets.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "metadata/state/partitions/known_end.h"
#include "storage/segment/content_hash.h"

namespace walrus::cli {
namespace {

/// The end of a gap whose length is not known.
constexpr Offset kAnyEnd(UINT64_MAX);

std::string missing_text(Offset from, Offset end) {
  if (end == kAnyEnd) return fmt::format("any offsets from {} on are missing", from);
  return fmt::format("offsets {} to {} are missing", from, end.value() - 1);
}

}  // namespace

void MissingOffsets::add(storage::SegmentKey key, const storage::BatchHeader& batch) {
  const metadata::PartitionPtr partition = view_->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->find(key.segment) : nullptr;
  if (segment != nullptr && segment->sealed() && batch.base_offset >= segment->end) return;
  Read& read = read_[key];
  read.hash = storage::extend_hash(read.hash, batch);
  if (read.ranges.empty() || read.ranges.back().end != batch.base_offset) {
    read.ranges.push_back({batch.base_offset, {}});
  }
  read.ranges.back().end = batch.end_offset();
}

std::string MissingOffsets::place_of(const metadata::SegmentInfo& segment) const {
  if (segment.lost()) return "they are lost";
  if (segment.remote()) return "only the bucket has them";
  std::vector<std::string> others;
  for (const NodeId holder : segment.replicas) {
    if (holder != node_) others.push_back(fmt::format("node {}", holder));
  }
  if (segment.fully_uploaded()) others.emplace_back("the bucket");
  const char* const here = segment.has_replica(node_) ? "this node's replica lacks them" : "this node has no replica";
  return others.empty() ? here : fmt::format("{}; try {}", here, fmt::join(others, " or "));
}

std::vector<MissingOffsets::Gap> MissingOffsets::gaps_of(const metadata::PartitionInfo& partition) const {
  std::vector<Gap> gaps;
  const auto add_gap = [&](Offset from, Offset end, const std::string& why) {
    from = std::max(from, partition.start());
    if (from >= end) return;
    if (gaps.empty() || gaps.back().range.end != from || gaps.back().why != why || end == kAnyEnd) {
      gaps.push_back({{from, end}, why});
    }
    gaps.back().range.end = end;
  };
  for (const metadata::SegmentInfo& segment : partition.segments) {
    const std::string place = place_of(segment);
    Offset next = segment.base;
    // For an open segment, include the files of later segments that this node's metadata does not have yet.
    const storage::SegmentKey last{partition.id,
                                   segment.sealed() ? SegmentId(segment.id.value() + 1) : metadata::kFirstCleanedId};
    for (auto at = read_.lower_bound({partition.id, segment.id}); at != read_.lower_bound(last); ++at) {
      const std::vector<Range>& ranges = at->second.ranges;
      const bool whole = ranges.size() == 1 && ranges[0].from == segment.base && ranges[0].end == segment.end;
      if (segment.sealed() && whole && segment.hash != 0 && at->second.hash != segment.hash && !segment.remote()) {
        add_gap(segment.base, segment.end, "what was exported for them is from a stale replica; " + place);
      }
      for (const Range& range : ranges) {
        add_gap(next, range.from, place);
        next = std::max(next, range.end);
      }
    }
    if (segment.sealed()) {
      add_gap(next, segment.end, place);
      continue;
    }
    const Offset known =
        std::max({metadata::known_end(*view_, partition), segment.transferred_end, segment.uploaded_end()});
    add_gap(next, known, place);
    if (!segment.has_replica(node_) || !view_->original(segment, node_)) add_gap(std::max(next, known), kAnyEnd, place);
  }
  return gaps;
}

std::vector<MissingOffsets::Range> MissingOffsets::gaps_of(PartitionId id,
                                                           const embedded::Catalog::Topic& topic) const {
  std::vector<Range> gaps;
  Offset next = topic.start;
  for (std::size_t i = 0; i < topic.segments.size(); ++i) {
    const auto read = read_.find({id, topic.segments[i].id});
    if (read == read_.end()) continue;
    const Offset end = i + 1 < topic.segments.size() ? topic.segments[i + 1].base : kAnyEnd;
    for (const Range& range : read->second.ranges) {
      if (range.from >= end) break;
      if (next < range.from) gaps.push_back({next, range.from});
      next = std::max(next, std::min(range.end, end));
    }
  }
  Offset known = topic.segments.empty() ? next : topic.segments.back().base;
  for (const auto& [name, position] : topic.cursors) known = std::max(known, position);
  if (next < known) gaps.push_back({next, known});
  return gaps;
}

std::vector<std::string> MissingOffsets::find_in_store(const embedded::Catalog& catalog) const {
  std::vector<std::string> lines;
  for (const auto& [id, topic] : catalog.topics()) {
    for (const Range& gap : gaps_of(id, topic)) {
      lines.push_back(fmt::format("topic {} with id {}: {}", topic.name, id, missing_text(gap.from, gap.end)));
    }
  }
  return lines;
}

std::vector<std::string> MissingOffsets::find(
    const std::function<bool(const metadata::PartitionInfo*)>& is_wanted) const {
  if (catalog_) return find_in_store(*catalog_);
  std::map<std::pair<std::string, std::uint32_t>, metadata::PartitionPtr> partitions;
  for (const auto& [name, partition] : view_->partitions()) {
    if (is_wanted(partition.get())) partitions[{partition->topic->name, partition->index}] = partition;
  }
  std::vector<std::string> lines;
  for (const auto& [name, partition] : partitions) {
    for (const Gap& gap : gaps_of(*partition)) {
      lines.push_back(fmt::format("topic {} partition {}: {}: {}", name.first, name.second,
                                  missing_text(gap.range.from, gap.range.end), gap.why));
    }
  }
  // Without metadata, only the gaps between batches show.
  if (view_->nodes().empty() && !read_.empty()) {
    lines.push_back(fmt::format("the {} is missing, so whole topics, or their first and last offsets, may be, too",
                                node_ != NodeId() ? "node's metadata" : "store's catalog"));
  }
  std::map<PartitionId, std::vector<Range>> unknown;
  for (const auto& [key, read] : read_) {
    if (!view_->find_partition(key.partition)) {
      std::ranges::copy(read.ranges, std::back_inserter(unknown[key.partition]));
    }
  }
  for (auto& [id, ranges] : unknown) {
    std::ranges::sort(ranges, {}, &Range::from);
    Offset next = ranges.front().from;
    for (const Range& range : ranges) {
      if (next < range.from) lines.push_back(fmt::format("topic with id {}: {}", id, missing_text(next, range.from)));
      next = std::max(next, range.end);
    }
  }
  return lines;
}

std::string MissingOffsets::caveat() const {
  if (catalog_) {
    for (const auto& [id, topic] : catalog_->topics()) {
      if (topic.segments.empty() || read_.contains({id, topic.segments.back().id})) continue;
      return fmt::format(
          "An open segment without records, as that of topic {} from offset {}, is either empty or has lost its file.",
          topic.name, topic.segments.back().base);
    }
  }
  const auto nodes = std::ranges::count_if(
      view_->nodes(), [](const auto& node) { return node.second.state != metadata::NodeState::kRemoved; });
  if (nodes < 2) return {};
  return fmt::format(
      "This is one of {} nodes. It cannot know of records that the others stored while it lagged or was down.", nodes);
}

}  // namespace walrus::cli
