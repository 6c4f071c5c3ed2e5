#include "mirror/reporter.h"

#include <utility>

#include "metadata/await_proposal.h"
#include "metadata/scan.h"

namespace walrus::mirror {

Reporter::Reporter(Context& context, std::string mirror, Copies& copies)
    : context_(context), mirror_(std::move(mirror)), copies_(copies) {
  running_.start(run());
}

io::Flow<> Reporter::flush() {
  const std::uint64_t round = begun_ + 1;
  wanted_ = true;
  wake_.send();
  while (ended_ < round) co_await round_ended_.next();
}

io::Flow<> Reporter::run() {
  while (const metadata::MirrorPtr mirror = metadata::find_mirror(*context_.metadata.view(), mirror_)) {
    if (!wanted_) {
      const io::Timer tick = context_.loop.after(mirror->report_interval() / 4, [this] { wake_.send(); });
      co_await wake_.next();
    }
    wanted_ = false;
    ++begun_;
    for (std::optional<PartitionId> from = PartitionId(); from;) {
      metadata::Command command = command_for(mirror_);
      metadata::ChangeMirror::Report& report = *command.mutable_change_mirror()->mutable_report();
      report.set_node_id(context_.self.value());
      from = add_reports(*from, report);
      if (report.partitions().empty()) {
        if (from) co_await io::delay(context_.loop, metadata::kScanPause);
      } else if (!co_await metadata::await_proposal(context_.metadata, std::move(command))) {
        break;
      }
    }
    ++ended_;
    round_ended_.send();
  }
}

std::optional<PartitionId> Reporter::add_reports(PartitionId from, metadata::ChangeMirror::Report& to) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::MirrorPtr mirror = metadata::find_mirror(*view, mirror_);
  std::size_t bytes = 0;
  std::size_t visited = 0;
  for (auto entry = copies_.lower_bound(from); mirror && entry != copies_.end();) {
    if (bytes > limits::kMaxCommandBytes / 4 || ++visited > metadata::kScannedEntriesPerTurn) return entry->first;
    PartitionCopy& copy = *entry->second;
    const metadata::MirrorProgressPtr stored = mirror->partitions.get(copy.id);
    if (!stored) {
      copy.retire();
      entry = copies_.erase(entry);
      continue;
    }
    copy.follow(*view->find_partition(copy.id), *stored);
    if (copy.needs_report(*mirror, *stored)) {
      bytes += (*to.add_partitions() = copy.report(*stored, view->level())).ByteSizeLong();
    }
    ++entry;
  }
  return std::nullopt;
}

}  // namespace walrus::mirror
