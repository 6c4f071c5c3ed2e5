#include "controller/deletion/evictor.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/code_probe.h"
#include "metadata/await_proposal.h"
#include "metadata/scan.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::controller {
namespace {

constexpr io::Duration kEvictionInterval = std::chrono::seconds(1);
/// After this time a round plans anew, since disks and configs may have changed.
constexpr auto kLongestEvictionRound = std::chrono::seconds(10);
/// How long a segment that was read back may wait for the others of its partition, to share their command.
constexpr auto kLongestEvictionDelay = std::chrono::seconds(1);

}  // namespace

void Evictor::tick(const metadata::ViewPtr& view, bool leads_raft) {
  if (loop_.now() < next_round_ || round_.in_flight() || !metadata::bucket_is_usable(*view)) return;
  next_round_ = loop_.now() + std::max<io::Duration>(kEvictionInterval, view->scan_interval());
  round_.start(run_round(view, leads_raft));
}

io::Flow<> Evictor::run_round(metadata::ViewPtr view, bool leads_raft) {
  const EvictionPlanner::Goals goals{
      .local_retention = leads_raft, .node = self_, .excess_bytes = bucket_.excess_bytes()};
  EvictionPlanner planner(*view, time_, goals);
  if (goals.local_retention || goals.excess_bytes > 0) {
    co_await metadata::scan_partitions(loop_, view, [&](const metadata::PartitionInfo& each) { planner.add(each); });
  }
  std::vector<Evictable> chosen = planner.chosen();
  if (!chosen.empty()) {
    if (!co_await has_claim()) co_return;
  }
  due_since_.reset();
  co_await evict(std::move(chosen));
}

// Disks that were rolled back list uploads which may be gone, so only a claim of the timeline made from now on counts.
// The view may still be replaying the log, so "now" is the index of a proposal.
io::Flow<bool> Evictor::has_claim() {
  const metadata::ViewPtr view = metadata_.view();
  const metadata::BackupState& backup = view->backup().state;
  if (!view->has(metadata::Feature::kBucketClaims)) co_return true;
  if (due_since_ && std::max(backup.confirmed(), backup.unrivalled()) >= *due_since_) co_return true;
  if (due_since_ && metadata::claim_in_flight(backup)) co_return false;
  metadata::Command claim;
  *claim.mutable_change_backup() = metadata::next_claim(backup, metadata::unique_random(loop_));
  const auto begun = co_await metadata::await_proposal(metadata_, std::move(claim));
  if (begun && !due_since_) due_since_ = *begun;
  co_return false;
}

io::Flow<> Evictor::evict(std::vector<Evictable> segments) {
  const io::TimePoint round_end = loop_.now() + kLongestEvictionRound;
  for (auto next = segments.begin(); next != segments.end() && loop_.now() < round_end;) {
    metadata::Command command;
    metadata::ChangeBackup::Evict& evict = *command.mutable_change_backup()->mutable_evict();
    const PartitionId partition = next->partition;
    const io::TimePoint until = loop_.now() + kLongestEvictionDelay;
    metadata::Version read_back = UINT64_MAX;
    for (; next != segments.end() && next->partition == partition && loop_.now() < until; ++next) {
      const Result<metadata::Version> checked = co_await bucket_.read_back(partition, next->segment->id);
      if (!checked) continue;
      evict.add_segments(next->segment->id.value());
      read_back = std::min(read_back, *checked);
    }
    if (evict.segments().empty()) continue;
    evict.set_partition(partition.value());
    if (metadata_.view()->has(metadata::Feature::kCheckedUploads)) evict.set_read_back(read_back);
    code_probe<"segments are evicted">();
    (void)co_await metadata::await_proposal(metadata_, std::move(command));
  }
}

}  // namespace walrus::controller
