#include "controller/repair/scrubber.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "controller/repair/damage_problem.h"
#include "controller/repair/held_replicas.h"
#include "controller/repair/repair_plan.h"
#include "metadata/scan.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::controller {

namespace {

constexpr io::Duration kRecheckDelay = std::chrono::minutes(1);
constexpr io::Duration kGiveUpRetryDelay = std::chrono::seconds(5);
constexpr io::Duration kScrubRetryDelay = std::chrono::seconds(1);
constexpr io::Duration kFailedFilesInterval = std::chrono::seconds(10);
constexpr std::size_t kMaxSuspects = 1'000;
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

void Scrubber::follow_damage() {
  if (damaged_.empty()) return;
  damage_check_ = shard_.loop.after(kScrubRetryDelay, [this] { follow_damage(); });
  const metadata::ViewPtr view = shard_.metadata.view();
  if (view->version() == 0) return;
  std::erase_if(damaged_, [&](const auto& known) {
    if (target_of(known.first).segment != nullptr) return false;
    const metadata::PartitionPtr partition = view->find_partition(known.first.partition);
    if (!partition || shard_.owns(partition->name)) shard_.marks.remove(known.first);
    return true;
  });
  for (auto& [key, damage] : damaged_) {
    const Target target = target_of(key);
    if (target.segment == nullptr) continue;
    if (!target.segment->sealed() && damage.from) ask_for_seal(target);
    const Circumstances now = circumstances_of(target);
    if (now == std::exchange(damage.checked_in, now) && shard_.loop.now() < damage.next_check) continue;
    damage.next_check = shard_.loop.now() + kRecheckDelay;
    check_soon(key);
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
  return {target.partition->start(), target.segment->sealed(),
          static_cast<std::size_t>(std::ranges::count_if(target.segment->replicas, is_other))};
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

// What is done about damage.

io::Flow<> Scrubber::on_damage(Target target, Error error, Offset from) {
  using replication::OtherHolders;
  code_probe<"the scrubber finds damage">();
  const metadata::SegmentInfo& segment = *target.segment;
  const storage::SegmentKey key{target.partition->id, segment.id};
  const Circumstances now = circumstances_of(target);
  const auto known = damaged_.find(key);
  if (known == damaged_.end() || !known->second.from) {
    ++counters_.damage_found;
    log::error("topic {} segment {}: the copy here is damaged: {}{}", target.partition->name, key.segment,
               error.message(),
               now.other_holders > 0
                   ? "; it is repaired from the other nodes. After a restore from a backup this is no fault of the disk"
                   : "; no other holder is up, and it is kept");
  }
  if (known == damaged_.end() && damaged_.size() < kMaxSuspects) shard_.marks.add(key);
  if (known != damaged_.end() || damaged_.size() < kMaxSuspects) {
    Damage& damage = damaged_[key];
    damage = {from, damage.others, now, shard_.loop.now() + kRecheckDelay};
  }
  if (!damage_check_.armed()) follow_damage();
  if (!now.sealed && !damaged_.contains(key)) ask_for_seal(target);  // damaged_ is full
  if (now.sealed && segment.replicas.size() == 1) try_bucket(key);
  if (now.other_holders == 0 || !now.sealed) co_return;

  const metadata::ViewPtr view = shard_.metadata.view();
  std::vector<NodeId> holders;
  std::ranges::copy_if(segment.replicas, std::back_inserter(holders),
                       [&](NodeId node) { return node != options_.self && view->is_up(node); });
  const replication::HolderCheck check{shard_.loop, shard_.transport, {key, segment.base, segment.end, segment.hash},
                                       holders,     view->version(),  from};
  const OtherHolders others = co_await replication::check_holders(check);
  Offset intact = from;
  if (others == OtherHolders::kDamagedElsewhere) intact = co_await replication::mend_from_holders(check, shard_.store);
  if (intact > from) {
    log::info("topic {} segment {}: the damaged batches before offset {} were taken from other nodes",
              target.partition->name, key.segment, intact);
    if (intact == segment.end) ++counters_.healed;
    co_return check_soon(key);
  }
  if (const auto damage = damaged_.find(key); damage != damaged_.end()) {
    damage->second.others = others;
    if (others >= OtherHolders::kUnknown) damage->second.next_check = shard_.loop.now() + kGiveUpRetryDelay;
  }
  // A second check may have given the replica up meanwhile, and repair may have made a new one.
  const bool is_the_same = damaged_.contains(key) || damaged_.size() >= kMaxSuspects;
  target = target_of(key);
  if (others == OtherHolders::kOneIsIntact && is_the_same && target.segment != nullptr) give_up(target);
  if (others < OtherHolders::kUnknown && is_the_same) try_bucket(key);
}

void Scrubber::try_bucket(storage::SegmentKey key) {
  const bool is_replaced = shard_.replace_from_bucket && shard_.replace_from_bucket(key);
  if (is_replaced && damaged_.contains(key)) damaged_[key].next_check = shard_.loop.now() + kGiveUpRetryDelay;
}

void Scrubber::forget_damage(storage::SegmentKey key) {
  if (damaged_.erase(key) > 0) shard_.marks.remove(key);
}

/// Only a sealed segment can be read from another replica, be copied, or be trimmed. A failed replica does not count in
/// the recovery, which then needs all other replicas; if there are none, the segment waits for an operator.
void Scrubber::ask_for_seal(const Target& target) {
  const metadata::ViewPtr view = shard_.metadata.view();
  const metadata::SegmentInfo& segment = *target.segment;
  const storage::Segment* replica = shard_.store.find({target.partition->id, segment.id});
  const auto up = static_cast<std::size_t>(std::ranges::count_if(
      segment.replicas, [&](NodeId node) { return metadata::can_work_on(*view, segment, node); }));
  const bool counts = replica != nullptr && replica->status();
  const bool is_alone = segment.replicas.size() == 1;
  const bool can_end = counts ? up > segment.replicas.size() / 2 : !is_alone && up == segment.replicas.size();
  const auto recoverer = is_alone ? options_.self : metadata::choose_recoverer(*view, segment);
  if (segment.state != metadata::SegmentState::kOpen || !can_end || !recoverer) return;
  shard_.metadata.propose(metadata::begin_seal(*target.partition, *recoverer), [](const Result<metadata::Applied>&) {});
}

/// Drops this node as a holder before the quarantine, since every listed holder must have a whole replica. It does so
/// only once: a second time could quarantine the next replica.
void Scrubber::give_up(const Target& target) {
  const storage::SegmentKey key{target.partition->id, target.segment->id};
  if (!giving_up_.insert(key).second) return;
  shard_.metadata.propose(
      drop_holder(*shard_.metadata.view(), *target.partition, *target.segment, options_.self),
      guard_.wrap([this, key, base = target.segment->base](const Result<metadata::Applied>& applied) {
        giving_up_.erase(key);
        if (metadata::outcome_of(applied)) quarantine(key, base);
      }));
}

void Scrubber::quarantine(storage::SegmentKey key, Offset base) {
  forget_damage(key);
  shard_.replicas.forget(key);
  if (const Status aside = shard_.store.set_aside(key, base); !aside) {
    log::error("topic {} segment {}: the damaged replica cannot be moved to the quarantine: {}",
               PartitionNames::of(key.partition), key.segment, aside.error().message());
  }
  if (shard_.on_quarantined) shard_.on_quarantined(key);
}

void Scrubber::report(Problems& problems) const {
  const metadata::ViewPtr view = shard_.metadata.view();
  const bool any_node_is_down = std::ranges::any_of(
      view->nodes(), [](const auto& node) { return node.second.state == metadata::NodeState::kDown; });
  for (const auto& [key, damage] : damaged_) {
    const Target target = target_of(key);
    if (target.segment == nullptr) continue;
    if (target.segment->sealed() && damage.from >= target.segment->end) continue;  // the seal has cut the damage off
    Problem problem = problem_of_damage({.segment = *target.segment,
                                         .self = options_.self,
                                         .held_beside = circumstances_of(target).other_holders > 0,
                                         .any_node_is_down = any_node_is_down,
                                         .others = damage.others,
                                         .from = damage.from});
    if (!target.segment->sealed() && target.segment->replicas.size() == 1 && shard_.store.find(key) == nullptr) {
      problems.add(ProblemKind::kUnwritable, target.partition->name, "its only replica cannot be opened",
                   problem.advice);
    }
    problem.partitions.add(target.partition->name);
    problems.add(problem);
  }
}

}  // namespace walrus::controller
