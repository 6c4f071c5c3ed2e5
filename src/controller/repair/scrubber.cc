#include "controller/repair/scrubber.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/partition_names.h"
#include "controller/repair/held_replicas.h"
#include "metadata/scan.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::controller {

namespace {

constexpr io::Duration kScrubRetryDelay = std::chrono::seconds(1);
constexpr io::Duration kFailedFilesInterval = std::chrono::seconds(10);
constexpr std::size_t kPartitionsPerTurn = 64;

}  // namespace

Scrubber::Scrubber(Shard shard, ScrubOptions options, RepairCounters& counters)
    : shard_(std::move(shard)), options_(options), counters_(counters) {}

void Scrubber::start() {
  for (const storage::SegmentKey key : shard_.marks.list()) damaged_.try_emplace(key);
  follow_damage();
  check_failed_files();
}

void Scrubber::stop() {
  stopped_ = true;
  failed_files_check_.cancel();
  damage_check_.cancel();
  round_.cancel();
  suspects_check_.cancel();
}

// What is checked, and when.

void Scrubber::begin_round(io::Task done) {
  round_.cancel();
  if (!stopped_) round_.start(run_round(std::move(done)));
}

/// Reading everything can take hours, so the checks that need no reading come first.
io::Flow<> Scrubber::run_round(io::Task done) {
  co_await check_replicas(Pass::kThoseThatFailToOpen);
  co_await check_wal();
  co_await check_replicas(Pass::kAll);
  done();
}

/// Partitions and segments may come and go meanwhile.
io::Flow<> Scrubber::check_replicas(Pass pass) {
  const auto own_partition_after = [this](std::string_view last) -> metadata::PartitionPtr {
    for (const auto view = shard_.metadata.view(); const auto& [name, partition] : view->partitions(last)) {
      if (shard_.owns(name)) return partition;
    }
    return nullptr;
  };
  std::size_t visited = 0;
  for (auto partition = own_partition_after({}); partition; partition = own_partition_after(partition->name)) {
    if (++visited % kPartitionsPerTurn == 0) co_await io::delay(shard_.loop, metadata::kScanPause);
    const auto keys = held_replicas(*shard_.metadata.view(), partition->id, options_.self, shard_.store);
    for (const storage::SegmentKey key : keys) {
      if (pass == Pass::kThoseThatFailToOpen && !fails_to_open(key)) continue;
      for (bool checked = co_await check(key); !checked; checked = co_await check(key)) {
        co_await io::delay(shard_.loop, kScrubRetryDelay);
      }
    }
  }
}

/// Can be true only for an open segment: the file of a sealed segment is not opened until it is read.
bool Scrubber::fails_to_open(storage::SegmentKey key) const {
  const Target target = target_of(key);
  return target.segment != nullptr && !extent_of(target);
}

io::Flow<> Scrubber::check_wal() {
  for (;;) {
    const Status checked = co_await shard_.store.check_wal();
    if (checked) co_return;
    if (storage::is_fault_of_file(checked.error())) {
      ++counters_.damage_found;
      log::error("write-ahead log: {}; no record is lost, and it continues in new files", checked.error().message());
      co_return;
    }
    co_await io::delay(shard_.loop, kScrubRetryDelay);
  }
}

/// Known damage is rechecked on a timer. Else two nodes that read each other's damaged replicas would never stop.
void Scrubber::suspect(storage::SegmentKey key) {
  if (!damaged_.contains(key) && damaged_.size() < kMaxSuspects) check_soon(key);
}

void Scrubber::check_soon(storage::SegmentKey key) {
  if (stopped_ || suspects_.size() >= kMaxSuspects || std::ranges::count(suspects_, key) > 0) return;
  suspects_.push_back(key);
  if (!suspects_check_.in_flight()) suspects_check_.start(check_suspects());
}

io::Flow<> Scrubber::check_suspects() {
  co_await io::delay(shard_.loop, io::Duration(0));
  while (!suspects_.empty()) {
    const storage::SegmentKey key = suspects_.front();
    suspects_.pop_front();
    co_await check(key);
  }
}

/// A replica that cannot be replaced is checked only once: it may be whole.
void Scrubber::check_failed_files() {
  failed_files_check_ = shard_.loop.after(kFailedFilesInterval, [this] { check_failed_files(); });
  const metadata::ViewPtr view = shard_.metadata.view();
  const std::vector<storage::SegmentKey> before = std::exchange(failed_files_, shard_.store.poisoned());
  for (const storage::SegmentKey& key : failed_files_) {
    const Target target = target_of(key);
    if (target.segment == nullptr || damaged_.contains(key)) continue;
    const bool replaceable = target.segment->sealed() && metadata::held_beside(*view, *target.segment, options_.self);
    if (replaceable || !std::ranges::binary_search(before, key)) suspect(key);
  }
}

// The check of one replica.

Scrubber::Target Scrubber::target_of(storage::SegmentKey key) const {
  const metadata::ViewPtr view = shard_.metadata.view();
  metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr || !segment->has_replica(options_.self) || !shard_.owns(partition->name)) return {};
  if (!segment->sealed() && !view->original(*segment, options_.self)) return {};
  return {.partition = std::move(partition), .segment = segment};
}

Scrubber::Circumstances Scrubber::circumstances_of(const Target& target) const {
  const metadata::ViewPtr view = shard_.metadata.view();
  const auto is_other = [&](NodeId node) { return node != options_.self && view->is_up(node); };
  const auto is_down = [](const auto& node) { return node.second.state == metadata::NodeState::kDown; };
  return {.start = target.partition->start(),
          .sealed = target.segment->sealed(),
          .other_holders = static_cast<std::size_t>(std::ranges::count_if(target.segment->replicas, is_other)),
          .any_node_is_down = std::ranges::any_of(view->nodes(), is_down)};
}

io::Flow<bool> Scrubber::check(storage::SegmentKey key) {
  const Target before = target_of(key);
  if (before.segment == nullptr) co_return true;
  Offset damaged_from = before.segment->base;
  const Status status = co_await verify(before, damaged_from);
  std::erase(suspects_, key);  // the reads of verify() have reported the damage, too
  ++counters_.scrubbed_segments;
  const Target target = target_of(key);
  if (target.segment == nullptr) co_return true;  // trimmed or deleted meanwhile
  if (target.segment->sealed() != before.segment->sealed() || target.segment->end != before.segment->end) {
    co_return co_await check(key);
  }
  if (status) {
    forget_damage(key);
    if (target.segment->sealed()) finish_file(target);
    co_return true;
  }
  if (!before.segment->sealed() && may_have_been_cut(before)) co_return true;
  const bool is_damage = storage::is_fault_of_file(status.error()) || status.error().code == ErrorCode::kNotFound;
  if (is_damage) co_await on_damage(target, status.error(), damaged_from);
  co_return is_damage;
}

io::Flow<Status> Scrubber::verify(Target target, Offset& damaged_from) {
  co_await io::delay(shard_.loop, io::Duration(0));
  const storage::SegmentKey key{target.partition->id, target.segment->id};
  if (target_of(key).segment == nullptr) co_return Status();
  const auto extent = extent_of(target);
  if (const storage::Segment* replica = shard_.store.find(key); replica != nullptr) damaged_from = replica->end();
  if (!extent) co_return fail(extent.error());
  replication::SegmentVerifier whole(shard_.loop, shard_.store, io::DiskClass::kScrub, *extent);
  const Status status = co_await whole.verify_stored();
  counters_.scrubbed_bytes += whole.bytes();
  damaged_from = whole.verified_end() == extent->end ? extent->base : whole.verified_end();
  if (status) mend_index(key, whole.index());
  // Damage that cannot be repaired does not count once the partition is trimmed past it.
  const bool is_alone = circumstances_of(target).other_holders == 0;
  if (status || !is_alone || target.partition->start() <= whole.verified_end()) co_return status;
  replication::SegmentVerifier rest(shard_.loop, shard_.store, io::DiskClass::kScrub, *extent);
  const Status of_rest = co_await rest.verify_stored_from(target.partition->start());
  damaged_from = rest.verified_end();
  co_return of_rest;
}

/// The extent of a segment that is not sealed reaches as far as its records are durable.
Result<replication::SealedSegment> Scrubber::extent_of(const Target& target) const {
  const metadata::SegmentInfo& segment = *target.segment;
  replication::SealedSegment extent{
      .key = {target.partition->id, segment.id}, .base = segment.base, .end = segment.end, .hash = segment.hash};
  extent.only_copy = !segment.sealed() || !metadata::held_beside(*shard_.metadata.view(), segment, options_.self);
  if (segment.sealed()) return extent;
  WALRUS_ASSIGN(const storage::Segment* replica, shard_.store.open_segment(extent.key, segment.base));
  // Without damage, kCorrupt means that promises were lost. Those matter only among several replicas.
  const Status usable = replica->status();
  if (replica->damaged() || (!usable && usable.error().code == ErrorCode::kCorrupt && segment.replicas.size() > 1)) {
    return fail(usable.error());
  }
  extent.end = replica->logged_end();
  extent.hash = replica->hash_at(extent.end).value_or(0);
  return extent;
}

/// A failover may have changed the records of an open segment while they were read.
bool Scrubber::may_have_been_cut(const Target& before) const {
  const storage::Segment* replica = shard_.store.find({before.partition->id, before.segment->id});
  return replica != nullptr && !replica->damaged() && replica->promised() > before.segment->epoch;
}

void Scrubber::mend_index(storage::SegmentKey key, const storage::SegmentIndex& rebuilt) {
  storage::Segment* const replica = shard_.store.find(key);
  if (replica == nullptr) return;
  const auto damage = replica->mend_index(rebuilt);
  if (!damage) {
    log::warn("topic {} segment {}: its index cannot be rebuilt: {}", PartitionNames::of(key.partition), key.segment,
              damage.error().message());
  } else if (!damage->empty()) {
    ++counters_.damage_found;
    ++counters_.healed;
    log::error("topic {} segment {}: its index was rebuilt: {}", PartitionNames::of(key.partition), key.segment,
               *damage);
  }
}

/// A node that was away when the segment was sealed has neither cut the records past its end nor completed its index.
void Scrubber::finish_file(const Target& target) {
  const storage::SegmentKey key{target.partition->id, target.segment->id};
  storage::Segment* const replica = shard_.store.find(key);
  if (replica == nullptr || replica->sealed()) return;
  if (target.segment->replicas.size() < 2) {
    if (replica->status() && replica->end() == target.segment->end) replica->seal();
    return;
  }
  shard_.replicas.seal_at(key, target.segment->base, target.segment->end,
                          target.partition->after(*target.segment).opened(),
                          [name = target.partition->name, key](const Result<bool>& whole) {
                            if (whole) return;
                            log::warn("topic {} segment {}: the records past its end were not cut: {}", name,
                                      key.segment, whole.error().message());
                          });
}

}  // namespace walrus::controller
