#include "controller/repair/scrubber.h"

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "controller/repair/repair_plan.h"
#include "metadata/state/nodes/placement.h"

namespace walrus::controller {

namespace {

constexpr io::Duration kLatestStart = std::chrono::hours(1);
constexpr io::Duration kRecheckDelay = std::chrono::minutes(1);
constexpr io::Duration kFailedFilesInterval = std::chrono::seconds(10);
constexpr std::size_t kMaxUrgent = 1'000;

}  // namespace

Scrubber::Scrubber(Shard shard, ScrubOptions options, RepairCounters& counters)
    : shard_(std::move(shard)), options_(options), counters_(counters), limit_(options.bytes_per_second) {}

void Scrubber::start() {
  check_failed_files();
  if (options_.interval <= io::Duration(0)) return;
  const io::Duration latest = std::min(options_.interval, kLatestStart);
  const auto delay = shard_.loop.random() % static_cast<std::uint64_t>(latest.count());
  round_ = shard_.loop.after(io::Duration(static_cast<std::int64_t>(delay)), [this] { begin_round(); });
}

void Scrubber::stop() {
  failed_files_check_.cancel();
  round_.cancel();
  step_.cancel();
  recheck_.cancel();
  if (verifier_) verifier_->stop();
  verifier_.reset();
}

void Scrubber::suspect(storage::SegmentKey key) {
  if (urgent_.size() >= kMaxUrgent || std::ranges::find(urgent_, key) != urgent_.end()) return;
  urgent_.push_back(key);
  if (!verifier_) check_next();
}

void Scrubber::check_failed_files() {
  failed_files_check_ = shard_.loop.after(kFailedFilesInterval, [this] { check_failed_files(); });
  const metadata::ViewPtr view = shard_.metadata.view();
  for (const storage::SegmentKey& key : shard_.store.poisoned()) {
    const Target target = target_of(key);
    if (target.segment == nullptr || !metadata::held_beside(*view, *target.segment, options_.self)) continue;
    if (std::ranges::find(damaged_, key) == damaged_.end()) suspect(key);
  }
}

void Scrubber::begin_round() {
  round_began_ = shard_.loop.now();
  bucket_ = 0;
  partition_.clear();
  next_segment_ = SegmentId();
  if (!verifier_) check_next();
}

void Scrubber::check_next() {
  while (!urgent_.empty()) {
    const storage::SegmentKey key = urgent_.front();
    urgent_.pop_front();
    if (const Target target = target_of(key); target.segment != nullptr) return check(target);
  }
  if (bucket_ == metadata::View::kBuckets) return;
  if (const Target target = next_target(); target.segment != nullptr) return check(target);
  const io::Duration passed = shard_.loop.now() - round_began_;
  round_ = shard_.loop.after(std::max(io::Duration(0), options_.interval - passed), [this] { begin_round(); });
}

/// The next segment of the round that this node holds. Partitions and segments may come and go meanwhile.
Scrubber::Target Scrubber::next_target() {
  const metadata::ViewPtr view = shard_.metadata.view();
  for (; bucket_ < metadata::View::kBuckets; ++bucket_, partition_.clear(), next_segment_ = SegmentId()) {
    const auto& partitions = view->bucket(bucket_).partitions;
    for (auto partition = partitions.lower_bound(partition_); partition != partitions.end(); ++partition) {
      if (std::exchange(partition_, partition->first) != partition->first) next_segment_ = SegmentId();
      if (!shard_.owns(partition->first)) continue;
      const metadata::SegmentList& segments = partition->second->segments;
      const auto from = static_cast<std::size_t>(segments.from_number(next_segment_) - segments.begin());
      for (const metadata::SegmentInfo& segment : segments.local(from)) {
        if (!segment.sealed() || !segment.has_replica(options_.self)) continue;
        next_segment_ = SegmentId(segment.number().value() + 1);
        return {.partition = partition->second, .segment = &segment};
      }
    }
  }
  return {};
}

Scrubber::Target Scrubber::target_of(storage::SegmentKey key) const {
  metadata::PartitionPtr partition = shard_.metadata.view()->find_partition(key.partition);
  const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
  if (segment == nullptr || !segment->sealed() || !segment->has_replica(options_.self)) return {};
  return {.partition = std::move(partition), .segment = segment};
}

void Scrubber::check(const Target& target) {
  const metadata::SegmentInfo& segment = *target.segment;
  const storage::SegmentKey key{target.partition->id, segment.id};
  const bool only_copy = !metadata::held_beside(*shard_.metadata.view(), segment, options_.self);
  verifier_ = std::make_shared<replication::SegmentVerifier>(
      shard_.loop, shard_.store, limit_,
      replication::SealedSegment{
          .key = key, .base = segment.base, .end = segment.end, .hash = segment.hash, .only_copy = only_copy},
      [this, key](const Status& status) { on_checked(key, status); });
  verifier_->start();
}

void Scrubber::on_checked(storage::SegmentKey key, const Status& status) {
  ++counters_.scrubbed_segments;
  counters_.scrubbed_bytes += verifier_->bytes();
  // Destroyed later: this runs inside one of its callbacks.
  shard_.loop.post([checked = std::exchange(verifier_, {})] {});
  const bool kept = target_of(key).segment != nullptr;  // otherwise it was trimmed or deleted meanwhile
  if (kept && !status && (status.error().code == ErrorCode::kCorrupt || status.error().code == ErrorCode::kIo)) {
    code_probe<"the scrubber finds damage">();
    ++counters_.damage_found;
    give_up(key, status.error());
  }
  if (status) logged_.erase(key);
  if (kept && status) cut_at_end(key);
  step_ = shard_.loop.after(io::Duration(0), [this] {
    if (!verifier_) check_next();
  });
}

/// A whole replica may have records past the end: a node that was away when the segment was sealed has not cut it yet.
void Scrubber::cut_at_end(storage::SegmentKey key) {
  const Target target = target_of(key);
  const storage::Segment* replica = shard_.store.find(key);
  if (replica == nullptr || replica->sealed() || target.segment->replicas.size() < 2) return;
  shard_.replicas.seal_at(key, target.segment->base, target.segment->end,
                          target.partition->after(*target.segment).opened(),
                          [name = target.partition->name, key](const Result<bool>& whole) {
                            if (whole) return;
                            log::warn("topic {} segment {}: the records past its end were not cut: {}", name,
                                      key.segment, whole.error().message());
                          });
}

void Scrubber::give_up(storage::SegmentKey key, const Error& damage) {
  const metadata::ViewPtr view = shard_.metadata.view();
  const Target target = target_of(key);
  if (target.segment == nullptr) return;
  const bool only_copy = !metadata::held_beside(*view, *target.segment, options_.self);
  if (logged_.size() >= kMaxUrgent) logged_.clear();
  if (logged_.insert(key).second) {
    log::error("topic {} segment {}: the copy here is damaged: {}{}", target.partition->name, key.segment,
               damage.message(),
               only_copy ? "; no other holder is up, and it is kept"
                         : "; it is copied again. After a restore from a backup this is no fault of the disk");
  }
  if (only_copy) return check_later(key);
  // Dropped as a holder first, since every listed holder must have a whole replica. And only once: a second time could
  // quarantine the next replica.
  if (!giving_up_.insert(key).second) return;
  shard_.metadata.propose(
      drop_holder(*view, *target.partition, *target.segment, options_.self),
      guard_.wrap([this, key, base = target.segment->base](const Result<metadata::Applied>& applied) {
        giving_up_.erase(key);
        if (metadata::outcome_of(applied)) return quarantine(key, base);
        check_later(key);
      }));
}

void Scrubber::quarantine(storage::SegmentKey key, Offset base) {
  shard_.replicas.forget(key);
  if (const Status aside = shard_.store.set_aside(key, base); !aside) {
    log::error("topic {} segment {}: the damaged replica cannot be moved to the quarantine: {}",
               PartitionNames::of(key.partition), key.segment, aside.error().message());
  }
  if (shard_.on_quarantined) shard_.on_quarantined(key);
}

void Scrubber::check_later(storage::SegmentKey key) {
  if (damaged_.size() >= kMaxUrgent || std::ranges::find(damaged_, key) != damaged_.end()) return;
  damaged_.push_back(key);
  if (recheck_.armed()) return;
  recheck_ = shard_.loop.after(kRecheckDelay, [this] {
    for (const storage::SegmentKey& again : std::exchange(damaged_, {})) suspect(again);
  });
}

}  // namespace walrus::controller
