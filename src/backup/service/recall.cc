#include "backup/service/recall.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <utility>
#include <vector>

#include "backup/format/upload_index.h"
#include "backup/service/upload_repair.h"
#include "base/code_probe.h"
#include "metadata/scan.h"
#include "metadata/state/backup/lost_records.h"

namespace walrus::backup {
namespace {

/// The most recalled segments of one partition that may wait for their first holder.
constexpr std::size_t kRecalledAtOnce = 32;

/// The segments to recall now, the newest first. Those with lost records would keep all others waiting.
std::vector<SegmentId> due_segments(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const metadata::LostRecords* const lost = lost_records_of(view, partition);
  const auto is_readable = [lost](const metadata::SegmentInfo& segment) {
    return lost == nullptr || segment.end <= Offset(lost->from()) || segment.base >= Offset(lost->to());
  };
  std::vector<SegmentId> due;
  std::size_t waiting = 0;
  for (const metadata::SegmentInfo& segment : partition.segments.local() | std::views::reverse) {
    if (!is_readable(segment)) continue;
    if (segment.evicted && due.size() < kRecalledAtOnce) due.push_back(segment.id);
    if (!segment.evicted && segment.remote()) ++waiting;
  }
  const auto run = partition.segments.evicted();
  for (auto at = run.end(); at != run.begin() && due.size() < kRecalledAtOnce;) {
    if (is_readable(*--at)) due.push_back(at->id);
  }
  due.resize(std::min(due.size(), kRecalledAtOnce - std::min(kRecalledAtOnce, waiting)));
  return due;
}

io::Flow<Status> recall(const Context& context, PartitionId partition, const metadata::SegmentInfo& segment) {
  metadata::ChangeBackup change;
  change.mutable_recall()->set_partition(partition.value());
  change.mutable_recall()->set_segment(segment.id.value());
  if (segment.end > segment.base) {
    const auto index = co_await download_index(context.bucket, *segment.upload);
    if (!index && is_damage(index.error())) {
      WALRUS_CO_ASSIGN(const UploadVerdict verdict, co_await check_upload(context, partition, segment));
      if (verdict.is_whole() || context.metadata.view()->has(metadata::Feature::kCheckedUploads)) {
        co_return fail(ErrorCode::kConflict);  // the next round tries again, or passes over the lost records
      }
    }
    if (!index) co_return fail(index.error());
    const Block last = (*index)[index->find(Offset(segment.end.value() - 1))];
    if (last.end == segment.end) change.mutable_recall()->set_hash(last.hash);
  }
  code_probe<"an evicted segment is recalled">();
  WALRUS_CO_TRY(co_await context.propose(change));
  co_return Status();
}

}  // namespace

io::Flow<Result<bool>> recall_segments(const Context& context) {
  const metadata::ViewPtr view = context.metadata.view();
  if (!view->has(metadata::Feature::kSharedObjects)) co_return false;
  std::vector<const metadata::PartitionInfo*> partitions;
  co_await metadata::scan_partitions(context.loop, view, [&](const metadata::PartitionInfo& partition) {
    if (!partition.topic->effective.remote_storage && !due_segments(*view, partition).empty()) {
      partitions.push_back(&partition);
    }
  });
  Result<bool> outcome = !partitions.empty();
  for (const metadata::PartitionInfo* partition : partitions) {
    for (const SegmentId id : due_segments(*view, *partition)) {
      const Status recalled = co_await recall(context, partition->id, *partition->segments.find(id));
      if (recalled) continue;
      const Error& error = recalled.error();
      if (error.code == ErrorCode::kConflict) break;
      outcome = fail(error.code, fmt::format("topic {} segment {}: {}", partition->name, id, error.message()));
      if (!is_damage(error)) co_return outcome;
      break;
    }
  }
  co_return outcome;
}

}  // namespace walrus::backup
