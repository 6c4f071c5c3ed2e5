#include "controller/deletion/eviction.h"

#include <map>

#include "base/limits.h"

namespace walrus::controller {
namespace {

constexpr std::size_t kEvictionsAtATime = 500;

struct Evictable {
  PartitionId partition;
  const metadata::SegmentInfo* segment;
  std::uint64_t age_ms;
  std::uint64_t later_bytes;
};

std::vector<Evictable> evictable_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                                    const PassedTime& time) {
  constexpr std::uint64_t kRetryMs = limits::kKafkaProducerRetryTime / std::chrono::milliseconds(1);
  std::vector<Evictable> found;
  if (!partition.topic->effective.remote_storage) return found;
  const metadata::SegmentList& segments = partition.segments;
  const Offset stable = view.stable_base(partition);
  std::uint64_t later_bytes = 0;
  for (std::size_t i = segments.size() - 1; i-- > 0; later_bytes += segments[i].bytes) {
    const metadata::SegmentInfo& segment = segments[i];
    if (segment.evicted || !segment.evictable() || segment.base >= stable) continue;
    const std::uint64_t age_ms = time.ms_since(segments[i + 1].opened().value());
    const bool in_window = partition.last().base - segment.end < limits::kProducerWindowRecords &&
                           segments.size() - 1 - i <= limits::kProducerWindowSegments;
    if (!in_window || age_ms >= kRetryMs) found.push_back({partition.id, &segment, age_ms, later_bytes});
  }
  return found;
}

std::vector<metadata::Command> eviction_commands(const std::vector<Evictable>& chosen) {
  std::vector<metadata::Command> commands;
  for (const Evictable& each : chosen | std::views::take(kEvictionsAtATime)) {
    if (commands.empty() || commands.back().change_backup().evict().partition() != each.partition.value()) {
      commands.emplace_back();
    }
    metadata::ChangeBackup::Evict& evict = *commands.back().mutable_change_backup()->mutable_evict();
    evict.set_partition(each.partition.value());
    evict.add_segments(each.segment->id.value());
  }
  return commands;
}

}  // namespace

std::vector<metadata::Command> plan_evictions(const metadata::View& view, const PassedTime& time) {
  std::vector<Evictable> chosen;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      const auto ms = partition->topic->effective.local_retention_ms;
      const auto bytes = partition->topic->effective.local_retention_bytes;
      if (!ms && !bytes) continue;
      for (const Evictable& each : evictable_of(view, *partition, time) | std::views::reverse) {
        if ((ms && std::cmp_greater_equal(each.age_ms, *ms)) ||
            (bytes && std::cmp_greater_equal(each.later_bytes, *bytes))) {
          chosen.push_back(each);
        }
      }
    }
  }
  return eviction_commands(chosen);
}

std::vector<metadata::Command> plan_evictions_from(NodeId node, std::uint64_t bytes, const metadata::View& view,
                                                   const PassedTime& time) {
  std::multimap<Epoch, Evictable> by_age;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [name, partition] : bucket.partitions) {
      for (const Evictable& each : evictable_of(view, *partition, time)) {
        if (each.segment->has_replica(node)) by_age.emplace(each.segment->epoch, each);
      }
    }
  }
  std::vector<Evictable> chosen;
  for (auto at = by_age.begin(); at != by_age.end() && bytes > 0; ++at) {
    chosen.push_back(at->second);
    bytes -= std::min(bytes, at->second.segment->bytes);
  }
  return eviction_commands(chosen);
}

}  // namespace walrus::controller
