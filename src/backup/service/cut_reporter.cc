#include "backup/service/cut_reporter.h"

#include <algorithm>

namespace walrus::backup {
namespace {

constexpr auto kCutRetryDelay = std::chrono::milliseconds(100);
constexpr int kCutsPerCommand = 4'096;

}  // namespace

CutReporter::CutReporter(const Context& context, const ShardParts& shard) : context_(context), shard_(shard) {
  start_.start(catch_up());
}

/// Subscribes only after a barrier: an earlier process of this node may have acted on the views up to it.
io::Flow<> CutReporter::catch_up() {
  co_await io::delay(context_.loop, kCutRetryDelay);
  while (!co_await context_.barrier()) co_await io::delay(context_.loop, kCutRetryDelay);
  subscription_ =
      context_.metadata.subscribe_ahead([this](const metadata::ViewPtr& before, const metadata::ViewPtr& next) {
        if (next->backup().state.in_flight() > before->version()) take_cuts(*before, *next);
      });
}

void CutReporter::take_cuts(const metadata::View& before, const metadata::View& next) {
  const metadata::Version checkpoint = next.backup().state.in_flight();
  const NodeId self = context_.options.self;
  metadata::Cuts cuts;
  metadata::Cuts uncommitted;
  for (const metadata::PartitionPtr& partition : all_partitions(next)) {
    if (!shard_.owns(partition->name)) continue;
    const metadata::SegmentInfo& last = partition->last();
    const metadata::PartitionPtr led = before.find_partition(partition->id);
    if (last.epoch.value() > before.version() && last.epoch.value() < checkpoint) {
      // The segment opened after `before`, so its leader learns only now that it leads.
      if (last.leader == self) cuts[{partition->id, last.epoch}] = std::max(last.base, last.transferred_end);
    } else if (led && before.original(led->last(), self)) {
      const auto ends = shard_.leader.local_ends(*led);
      if (!ends) continue;
      const Offset end = partition->topic->deleted_at != 0 ? ends->appended : ends->committed;
      (end > ends->committed ? uncommitted : cuts)[{led->id, led->last().epoch}] =
          std::max(end, led->last().transferred_end);
    }
  }
  report_.cancel();
  report_.start(report(checkpoint, std::move(cuts), std::move(uncommitted)));
}

bool CutReporter::is_settled(const metadata::Cuts::value_type& cut) const {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(cut.first.first);
  if (!partition || partition->last().opened() > cut.first.second) return true;  // a cut ends with its sealed segment
  const auto ends = shard_.leader.local_ends(*partition);
  return ends && ends->committed >= cut.second;
}

io::Flow<> CutReporter::report(metadata::Version checkpoint, metadata::Cuts cuts, metadata::Cuts uncommitted) {
  co_await io::delay(context_.loop, io::Duration(0));
  co_await propose(checkpoint, std::move(cuts));
  while (!std::ranges::all_of(uncommitted, [&](const auto& cut) { return is_settled(cut); })) {
    co_await io::delay(context_.loop, kCutRetryDelay);
    if (context_.metadata.view()->backup().state.in_flight() != checkpoint) co_return;
  }
  co_await propose(checkpoint, std::move(uncommitted));
}

io::Flow<> CutReporter::propose(metadata::Version checkpoint, metadata::Cuts cuts) {
  for (auto next = cuts.begin(); next != cuts.end();) {
    metadata::ChangeBackup change;
    change.mutable_cuts()->set_checkpoint(checkpoint);
    for (; next != cuts.end() && change.cuts().cuts_size() < kCutsPerCommand; ++next) {
      metadata::Cut& cut = *change.mutable_cuts()->add_cuts();
      cut.set_partition(next->first.first.value());
      cut.set_epoch(next->first.second.value());
      cut.set_end(next->second.value());
    }
    while (!co_await context_.propose(change)) {
      co_await io::delay(context_.loop, kCutRetryDelay);
      if (context_.metadata.view()->backup().state.in_flight() != checkpoint) co_return;
    }
  }
}

}  // namespace walrus::backup
