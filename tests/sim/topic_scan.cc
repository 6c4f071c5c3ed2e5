#include "tests/sim/topic_scan.h"

#include <algorithm>
#include <memory>
#include <vector>

#include "storage/transaction_batch.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

/// Empty if no node has a replica of the segment any more.
Result<std::optional<std::vector<std::string>>> read_copies(SimCluster& cluster, const std::string& name,
                                                            SegmentId id) {
  std::optional<std::vector<std::string>> content;
  const metadata::PartitionPtr topic = cluster.newest_view()->find_partition(name);
  const metadata::SegmentInfo& segment = *topic->find(id);
  const auto is_evicted = [&] { return cluster.newest_view()->find_partition(name)->find(id)->remote(); };
  for (const NodeId holder : segment.replicas) {
    if (!segment.sealed() && holder != segment.leader) continue;
    auto payloads = cluster.node(holder)->read_segment(*topic, segment, cluster.world());
    if (is_evicted()) return std::nullopt;
    if (!payloads) return fail(payloads.error());
    if (content && *content != *payloads) return fail(ErrorCode::kCorrupt, "I4: two copies of a segment differ");
    content = std::move(*payloads);
  }
  if (!content && !is_evicted()) return fail(ErrorCode::kCorrupt, "I1: nobody has a segment any more");
  return content;
}

}  // namespace

Status TopicScan::take(const SharedBytes& batch) {
  WALRUS_ASSIGN(const storage::BatchHeader header, storage::check_batch(batch.view()));
  if (header.base_offset > end) return fail(ErrorCode::kGap);
  storage::DecompressionBudget budget;
  WALRUS_ASSIGN(const SharedBytes plain, storage::plain(batch, budget));
  for (storage::BatchReader reader(plain.view());;) {
    WALRUS_ASSIGN(const auto view, reader.next());
    if (!view) break;
    if (view->offset < end) continue;
    records[view->offset] = {.key = std::optional<std::string>(view->key),
                             .value = view->null_value ? std::nullopt : std::optional<std::string>(view->value),
                             .timestamp_ms = view->timestamp_ms};
  }
  end = header.end_offset();
  return {};
}

Result<TopicScan> scan_topic(SimCluster& cluster, const std::string& partition, io::Duration limit) {
  using Part = Result<broker::PartitionReader::Part>;
  io::SimWorld& world = cluster.world();
  const metadata::PartitionPtr known = cluster.newest_view()->find_partition(partition);
  if (!known) return fail(ErrorCode::kTopicNotFound, partition);
  TopicScan scan{.end = known->start()};
  std::string last_error = "an open transaction";
  for (const io::TimePoint deadline = world.now() + limit; world.now() < deadline;) {
    const std::vector<NodeId> up = cluster.up();
    const auto part = std::make_shared<std::optional<Part>>();
    cluster.node(up[world.random().below(up.size())])
        ->reader()
        .read({{partition, scan.end, limits::kMiB}},
              {.max_bytes = limits::kMiB, .isolation = Isolation::kReadCommitted}, part,
              [weak = std::weak_ptr(part)](std::vector<Part> parts) {
                if (const auto wanted = weak.lock()) *wanted = std::move(parts.front());
              });
    if (!world.run_until([&] { return part->has_value(); }, 10s)) *part = fail(ErrorCode::kTimedOut);
    Part& read = **part;
    if (!read) last_error = read.error().message();
    if (read) {
      storage::empty_aborted(read->aborted, read->batches);
      for (const SharedBytes& batch : read->batches) WALRUS_TRY(scan.take(batch));
      if (scan.end >= std::max(read->end, known->last().base)) return scan;
    }
    if (!read || read->batches.empty()) world.run_for(100ms);
  }
  return fail(ErrorCode::kTimedOut, fmt::format("{} cannot be read at {}: {}", partition, scan.end, last_error));
}

Result<std::vector<std::string>> read_replicas(SimCluster& cluster, const std::string& name,
                                               std::vector<std::string> log) {
  SimNode* any = cluster.node(cluster.up().front());
  const metadata::PartitionPtr topic = any->view()->find_partition(name);
  if (!topic) return fail(ErrorCode::kTopicNotFound, name);
  Offset next(log.size());
  if (topic->start() != next) return fail(ErrorCode::kCorrupt, "what was trimmed is not what should be");
  std::optional<TopicScan> scan;
  for (const metadata::SegmentInfo& segment : topic->segments) {
    if (segment.base != next) return fail(ErrorCode::kCorrupt, "I6: a gap between segments");
    WALRUS_ASSIGN(auto content, read_copies(cluster, name, segment.id));
    if (!content) {
      if (!scan) {
        WALRUS_ASSIGN(scan, scan_topic(cluster, name));
      }
      content.emplace();
      for (auto at = scan->records.lower_bound(segment.base); at != scan->records.lower_bound(segment.end); ++at) {
        content->push_back(at->second.value.value());
      }
    }
    next = segment.base + content->size();
    std::ranges::move(*content, std::back_inserter(log));
  }
  return log;
}

}  // namespace walrus::sim
