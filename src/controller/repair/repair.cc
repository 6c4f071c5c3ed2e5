#include "controller/repair/repair.h"

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "metadata/scan.h"
#include "metadata/state/backup/backup.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::controller {

namespace {
constexpr auto kForgetInterval = std::chrono::minutes(1);
/// For a while after a copy the walk goes faster: there may be thousands of small segments, far apart.
constexpr auto kNextCopyDelay = std::chrono::milliseconds(5);
constexpr auto kHurry = std::chrono::seconds(2);
/// Copying a small segment consists almost entirely of waits for syncs and for Raft, which many copies can share.
constexpr std::uint64_t kSmallSegmentBytes = 64 * limits::kKiB;
constexpr std::size_t kSmallCopiesInFlight = 128;
constexpr auto kRebalanceInterval = std::chrono::seconds(5);
/// The pause after a move, in which the controller drops the surplus replica.
constexpr auto kRebalancePause = std::chrono::milliseconds(250);

/// Whether one more holder lets another copy be deleted, or takes the place of one that was.
bool may_replace_another(const metadata::View& view, const metadata::PartitionInfo& partition,
                         const metadata::SegmentInfo& segment) {
  return segment.replicas.size() >= partition.topic->replicas_wanted || segment.cleaned() || segment.discarded != 0 ||
         !std::ranges::all_of(segment.replicas, [&](NodeId holder) { return view.stays(holder); });
}
}  // namespace

Repair::Repair(Shard shard, RepairOptions options, RepairCounters& counters)
    : shard_(std::move(shard)),
      options_(std::move(options)),
      counters_(counters),
      departed_(options_.grace),
      walk_([this](const metadata::PartitionInfo& partition) { return shard_.owns(partition.name); }) {}

void Repair::stop() {
  timer_.cancel();
  rebalance_.cancel();
  unsure_.clear();
  for (auto& [key, copier] : running_) copier->stop();
  running_.clear();
}

void Repair::stop_copying(storage::SegmentKey key) {
  if (const auto running = running_.find(key); running != running_.end()) {
    running->second->stop();
    running_.erase(running);
  }
  unsure_.erase(key);
  for (auto* noted : {&not_before_, &missing_since_}) noted->erase(key);
  checked_.erase(key);
  damaged_.erase(key);
  space_.release(key);
  note_source(key, false);
}

void Repair::tick() {
  const bool hurries = shard_.loop.now() < hurry_until_;
  timer_ = shard_.loop.after(hurries ? kNextCopyDelay : limits::kRepairInterval, [this] { tick(); });
  const metadata::ViewPtr view = shard_.metadata.view();
  if (!view->is_up(options_.self)) return;
  if (departed_.observe(*view, shard_.loop.now())) walk_.wake();
  if (shard_.loop.now() >= next_forgetting_) forget_removed(*view);
  space_.refresh();
  walk_.step(
      *view, limits::kRepairSegmentsPerTick,
      [&](const metadata::PartitionPtr& partition, const metadata::SegmentInfo& segment) {
        return visit(*view, partition, segment);
      },
      [this] { return running_.size() >= kSmallCopiesInFlight; });
  if (running_.empty() && !rebalance_.in_flight() && shard_.loop.now() >= next_rebalance_) {
    rebalance_.start(rebalance(view));
  }
}

io::Flow<> Repair::rebalance(metadata::ViewPtr view) {
  next_rebalance_ = shard_.loop.now() + std::max<io::Duration>(kRebalanceInterval, 10 * view->scan_interval());
  const auto down = [](const auto& node) { return node.second.state == metadata::NodeState::kDown; };
  if (!view->has(metadata::Feature::kBalance) || std::ranges::any_of(view->nodes(), down)) co_return;
  if (!view->find_node(options_.self)->serves()) co_return;
  HeldBytes held(*view);
  co_await metadata::scan_partitions(shard_.loop, view, [&](const metadata::PartitionInfo& each) { held.add(each); });
  const metadata::ViewPtr now = shard_.metadata.view();
  const bool undisturbed = running_.empty() && &now->nodes() == &view->nodes();
  if (undisturbed && held.lacks_share(options_.self)) move_replica_here(*now, held);
}

void Repair::move_replica_here(const metadata::View& view, const HeldBytes& held) {
  // Starts at a random stripe, so that a segment which cannot be copied does not keep all others from moving.
  const std::size_t first = shard_.loop.random() % metadata::View::kStripes;
  for (std::size_t i = 0; i < metadata::View::kStripes; ++i) {
    for (const auto& [name, partition] : view.stripe((first + i) % metadata::View::kStripes).partitions) {
      if (!shard_.owns(name)) continue;
      const auto local = partition->segments.local();
      const auto found = std::ranges::find_if(local, [&](const auto& each) {
        return each.replicas.size() == partition->topic->replicas_wanted && held.should_move(each, options_.self);
      });
      if (found == local.end()) continue;
      const metadata::SegmentInfo& segment = *found;
      if (!reserve_space(*partition, segment)) return space_.stop_waiting({partition->id, segment.id});
      next_rebalance_ = shard_.loop.now() + kRebalancePause +
                        std::chrono::milliseconds(segment.bytes * 1'000 / limits::kBalanceBytesPerSecond);
      return copy(view, *partition, segment, segment.replicas);
    }
  }
}

bool Repair::visit(const metadata::View& view, const metadata::PartitionPtr& partition,
                   const metadata::SegmentInfo& segment) {
  const storage::SegmentKey key{partition->id, segment.id};
  // This node must delete its old replica first, unless that is the last one of all.
  if (segment.discard_of(options_.self) != nullptr && !segment.lost()) return true;
  RepairPlan plan = plan_repair(view, *partition, segment, departed_);
  if (plan.missing == 0) {
    missing_since_.erase(key);
    not_before_.erase(key);
    space_.stop_waiting(key);
    note_source(key, false);
    return false;
  }
  if (running_.contains(key)) return true;
  const auto failed = not_before_.find(key);
  if (failed != not_before_.end() && shard_.loop.now() < failed->second) return true;
  const bool from_bucket = segment.remote() && comes_from_bucket(view, segment);
  if (from_bucket) plan.missing = 1;  // one node copies from the bucket, and the others from that node
  if (!plan.sources.empty() || from_bucket) checked_.erase(key);
  if (plan.sources.empty() && !from_bucket) {
    const bool candidate = std::ranges::find(plan.candidates, options_.self) != plan.candidates.end();
    if (!candidate || !checked_.insert(key).second) return false;
  } else if (!is_next(plan, key)) {
    return missing_since_.contains(key);
  }
  if (running_.size() >= (segment.bytes <= kSmallSegmentBytes ? kSmallCopiesInFlight : limits::kRepairCopiesInFlight)) {
    if (plan.sources.empty()) checked_.erase(key);
    return true;
  }
  const bool fetches = !plan.sources.empty() || from_bucket;
  if (!fetches || reserve_space(*partition, segment)) copy(view, *partition, segment, std::move(plan.sources));
  return true;
}

bool Repair::reserve_space(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment) {
  if (&segment == partition.cleaning->staged()) return true;  // compaction frees more than it takes
  const storage::SegmentKey key{partition.id, segment.id};
  const storage::Segment* const own = shard_.store.find(key);
  const bool moves = segment.replicas.size() >= partition.topic->replicas_wanted;
  return space_.reserve(key, segment.bytes - std::min(segment.bytes, own != nullptr ? own->bytes() : 0),
                        moves ? RepairSpace::Purpose::kMove : RepairSpace::Purpose::kRestore);
}

bool Repair::replace_from_bucket(storage::SegmentKey key) {
  if (running_.contains(key)) return true;
  const metadata::ViewPtr view = shard_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr || !segment->has_replica(options_.self) || !comes_from_bucket(*view, *segment)) return false;
  const auto failed = not_before_.find(key);
  if (failed != not_before_.end() && shard_.loop.now() < failed->second) return false;
  if (running_.size() < limits::kRepairCopiesInFlight) {
    note_damaged(key);
    copy(*view, *partition, *segment, {});
  }
  return true;
}

/// A holder copies a segment only to replace its damaged replica.
bool Repair::comes_from_bucket(const metadata::View& view, const metadata::SegmentInfo& segment) const {
  const bool has_no_source = segment.remote() || (segment.has_replica(options_.self) && segment.fully_uploaded());
  return shard_.read_bucket && has_no_source && metadata::reaches_bucket(view, options_.self);
}

bool Repair::is_next(const RepairPlan& plan, storage::SegmentKey key) {
  const auto position = std::ranges::find(plan.candidates, options_.self);
  if (position == plan.candidates.end()) return false;
  const auto ahead = static_cast<std::size_t>(position - plan.candidates.begin());
  if (ahead < plan.missing) return true;
  if (missing_since_.size() >= options_.max_waiting && !missing_since_.contains(key)) return false;
  const io::TimePoint since = missing_since_.try_emplace(key, shard_.loop.now()).first->second;
  const auto turns = static_cast<int>(ahead - plan.missing + 1);
  return shard_.loop.now() >= since + turns * limits::kRepairTurn;
}

/// Segments that were trimmed, deleted or evicted are no longer visited, so their entries must be removed here.
void Repair::forget_removed(const metadata::View& view) {
  next_forgetting_ = shard_.loop.now() + kForgetInterval;
  const auto is_removed = [&view](storage::SegmentKey key) {
    const metadata::PartitionPtr partition = view.find_partition(key.partition);
    const metadata::SegmentInfo* const segment = partition ? partition->find(key.segment) : nullptr;
    return segment == nullptr || segment->evicted;
  };
  const auto gone = [&](const auto& noted) { return is_removed(noted.first); };
  space_.stop_waiting_if(is_removed);
  std::erase_if(not_before_, gone);
  counters_.without_source -=
      std::erase_if(without_source_, [this](storage::SegmentKey key) { return !not_before_.contains(key); });
  if (std::erase_if(missing_since_, gone) > 0) {
    walk_.wake();  // visits segments again that did not fit into missing_since_
  }
}

void Repair::copy(const metadata::View& view, const metadata::PartitionInfo& partition,
                  const metadata::SegmentInfo& segment, std::vector<NodeId> sources) {
  const storage::SegmentKey key{partition.id, segment.id};
  // Nodes that copy at the same time begin with different sources.
  std::ranges::rotate(
      sources,
      sources.begin() + (sources.empty() ? 0 : static_cast<std::ptrdiff_t>(options_.self.value() % sources.size())));
  decltype(replication::CopyOptions::read_bucket) read_bucket;
  if (comes_from_bucket(view, segment)) {
    code_probe<"a segment is copied from the bucket to a node">();
    read_bucket = [this, kept = view.find_partition(partition.id), segment](Offset from, storage::BatchesDone done) {
      shard_.read_bucket(*kept, segment, from, std::move(done));
    };
  }
  const bool verifies_all = sources.empty() || damaged_.contains(key) || may_replace_another(view, partition, segment);
  auto copier = std::make_shared<replication::SegmentCopier>(
      replication::SegmentCopier::Context{
          .loop = shard_.loop, .transport = shard_.transport, .store = shard_.store, .replicas = shard_.replicas},
      replication::CopyOptions{.segment = {.key = key, .base = segment.base, .end = segment.end, .hash = segment.hash},
                               .next_epoch = partition.after(segment).opened(),
                               .sources = std::move(sources),
                               .version = view.version(),
                               .of_compaction = &segment == partition.cleaning->staged(),
                               .replaces_own = segment.has_replica(options_.self),
                               .verifies_all = verifies_all,
                               .read_bucket = std::move(read_bucket),
                               .on_fetched = [this](std::size_t bytes) { counters_.copied_bytes += bytes; }},
      [this, key](const Status& status) { on_copied(key, status); });
  running_[key] = copier;
  copier->start();
}

void Repair::on_copied(storage::SegmentKey key, const Status& status) {
  const auto running = running_.find(key);
  if (!status) return end_copy(key, status);
  list_as_holder(key, running->second->version());
}

void Repair::list_as_holder(storage::SegmentKey key, metadata::Version seen) {
  const metadata::ViewPtr view = shard_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr) {
    return end_copy(key, fail(ErrorCode::kNotFound, "the segment was trimmed or deleted meanwhile"));
  }
  shard_.metadata.propose(add_holder(*view, *partition, *segment, options_.self, seen),
                          guard_.wrap([this, key, copier = running_.at(key)](const auto& applied) {
                            const auto running = running_.find(key);
                            if (running == running_.end() || running->second != copier) {
                              return;  // stopped, or begun anew
                            }
                            const Status outcome = metadata::outcome_of(applied);
                            // The command may still take effect, so the replica must not change.
                            const bool unknown = !outcome && outcome.error().code == ErrorCode::kOutcomeUnknown;
                            if (unknown) return list_later(key);
                            if (!outcome) checked_.erase(key);  // this replica is complete, and may be the only one
                            end_copy(key, outcome);
                          }));
}

void Repair::list_later(storage::SegmentKey key) {
  unsure_[key] = shard_.loop.after(limits::kRepairInterval, [this, key] {
    const auto running = running_.find(key);
    if (running != running_.end()) list_as_holder(key, running->second->version());
  });
}

void Repair::note_source(storage::SegmentKey key, bool all_damaged) {
  if (all_damaged && without_source_.insert(key).second) ++counters_.without_source;
  if (!all_damaged && without_source_.erase(key) > 0) --counters_.without_source;
}

void Repair::end_copy(storage::SegmentKey key, const Status& status) {
  note_source(key, !status && status.error().code == ErrorCode::kCorrupt);
  space_.release(key);
  running_.erase(key);
  unsure_.erase(key);
  if (!status) {
    ++counters_.copies_failed;
    log::warn("topic {} segment {}: the copy to this node failed, and is retried later: {}",
              PartitionNames::of(key.partition), key.segment, status.error().message());
    not_before_[key] = shard_.loop.now() + limits::kRepairRetryDelay;
    next_rebalance_ = std::max(next_rebalance_, not_before_[key]);
    if (shard_.on_leftover) shard_.on_leftover(key.partition);
    return;
  }
  ++counters_.copies_made;
  if (shard_.loop.now() >= hurry_until_) timer_ = shard_.loop.after(kNextCopyDelay, [this] { tick(); });
  hurry_until_ = shard_.loop.now() + kHurry;
  if (damaged_.erase(key) > 0) ++counters_.healed;
  not_before_.erase(key);
  missing_since_.erase(key);
  log::info("topic {} segment {}: copied to this node", PartitionNames::of(key.partition), key.segment);
  // If this node was listed and dropped within one view, only this check finds the surplus replica.
  const metadata::PartitionPtr partition = shard_.metadata.view()->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  const bool listed = segment != nullptr && segment->has_replica(options_.self);
  if (!listed && shard_.on_leftover) shard_.on_leftover(key.partition);
}

}  // namespace walrus::controller
