// What the scrubber does about a damaged replica, and what it reports.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "controller/repair/damage_problem.h"
#include "controller/repair/repair_plan.h"
#include "controller/repair/scrubber.h"
#include "metadata/state/nodes/placement.h"
#include "metadata/state/partitions/sealing.h"

namespace walrus::controller {
namespace {

constexpr io::Duration kFollowInterval = std::chrono::seconds(1);
constexpr io::Duration kRecheckDelay = std::chrono::minutes(1);
constexpr io::Duration kGiveUpRetryDelay = std::chrono::seconds(5);

}  // namespace

void Scrubber::follow_damage() {
  if (damaged_.empty()) return;
  damage_check_ = shard_.loop.after(kFollowInterval, [this] { follow_damage(); });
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

io::Flow<> Scrubber::on_damage(Target target, Error error, Offset from) {
  code_probe<"the scrubber finds damage">();
  const metadata::SegmentInfo& segment = *target.segment;
  const storage::SegmentKey key{target.partition->id, segment.id};
  const Circumstances now = circumstances_of(target);
  const auto known = damaged_.find(key);
  if (known == damaged_.end() || !known->second.from) {
    ++counters_.damage_found;
    log_damage(target.partition->name, key.segment, error, now.other_holders > 0);
  }
  if (known == damaged_.end() && damaged_.size() < kMaxSuspects) shard_.marks.add(key);
  if (known != damaged_.end() || damaged_.size() < kMaxSuspects) {
    Damage& damage = damaged_[key];
    damage.from = from;
    damage.has_other_content = now.sealed && replication::is_other_content(error);
    damage.checked_in = now;
    damage.next_check = shard_.loop.now() + kRecheckDelay;
  }
  if (!damage_check_.armed()) follow_damage();
  if (!now.sealed && !damaged_.contains(key)) ask_for_seal(target);  // damaged_ is full
  if (now.sealed && segment.replicas.size() == 1) try_bucket(key);
  if (now.sealed && (now.other_holders > 0 || !segment.fully_uploaded())) co_await replace_or_mend(target);
}

io::Flow<> Scrubber::replace_or_mend(Target target) {
  using replication::OtherHolders;
  const metadata::SegmentInfo& segment = *target.segment;
  const storage::SegmentKey key{target.partition->id, segment.id};
  const Circumstances began_in = circumstances_of(target);
  const metadata::ViewPtr view = shard_.metadata.view();
  std::vector<NodeId> holders;
  std::ranges::copy_if(segment.replicas, std::back_inserter(holders),
                       [&](NodeId node) { return node != options_.self && view->is_up(node); });
  const replication::HolderCheck check{shard_.loop, shard_.transport, {key, segment.base, segment.end, segment.hash},
                                       holders,     view->version(),  /*is_listed=*/true};
  const OtherHolders others = co_await replication::check_holders(check);
  if (damaged_.contains(key)) damaged_[key].others = others;
  replication::Mending mended;
  if (others == OtherHolders::kNoneIsIntact) {
    mended = co_await replication::mend_from_holders(check, shard_.store, began_in.start);
  }
  if (mended.has_written) {
    log::info("topic {} segment {}: damaged batches were replaced with those of other nodes", target.partition->name,
              key.segment);
    if (mended.is_whole) {
      ++counters_.healed;
      co_return check_soon(key);
    }
  }
  const auto earlier = damaged_.contains(key) ? damaged_[key].mended : std::nullopt;
  const bool is_logged = earlier && earlier->result == mended;
  if (!is_logged) log_mending(target.partition->name, check, mended);
  if (damaged_.contains(key)) note_mending(damaged_[key], mended, began_in);
  // A second check may have given the replica up meanwhile, and repair may have made a new one.
  const bool is_the_same = damaged_.contains(key) || damaged_.size() >= kMaxSuspects;
  target = target_of(key);
  if (others == OtherHolders::kOneIsIntact && is_the_same && target.segment != nullptr) give_up(target);
  if (others == OtherHolders::kNoneIsIntact && is_the_same && !holders.empty()) try_bucket(key);
}

void Scrubber::note_mending(Damage& damage, const replication::Mending& mended, const Circumstances& began_in) {
  const io::TimePoint now = shard_.loop.now();
  if (!mended.is_conclusive || mended.is_whole) {
    damage.mended.reset();
    damage.next_check = now + kGiveUpRetryDelay;
    return;
  }
  const bool is_as_before =
      damage.mended && damage.mended->began_in == began_in && damage.mended->result.missing == mended.missing;
  const io::TimePoint since = is_as_before ? damage.mended->since : now;
  damage.mended = Mended{mended, began_in, since, /*is_confirmed=*/now >= since + kRecheckDelay};
  damage.next_check = now + kRecheckDelay;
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

bool Scrubber::has_other_content(storage::SegmentKey key) const {
  const auto known = damaged_.find(key);
  return known != damaged_.end() && known->second.has_other_content;
}

void Scrubber::report(Problems& problems) const {
  const metadata::ViewPtr view = shard_.metadata.view();
  for (const auto& [key, damage] : damaged_) {
    const Target target = target_of(key);
    if (target.segment == nullptr) continue;
    if (target.segment->sealed() && damage.from >= target.segment->end) continue;  // the seal has cut the damage off
    const Circumstances now = circumstances_of(target);
    const bool is_mended = damage.mended && damage.mended->began_in == now;
    auto problem =
        problem_of_damage({.partition = *target.partition,
                           .segment = *target.segment,
                           .self = options_.self,
                           .held_beside = now.other_holders > 0,
                           .any_node_is_down = now.any_node_is_down,
                           .others = damage.others,
                           .from = damage.from,
                           .mending = is_mended ? std::optional(damage.mended->result) : std::nullopt,
                           .is_confirmed = is_mended && (damage.mended->is_confirmed || view->nodes().size() == 1)});
    if (!problem) continue;
    if (!target.segment->sealed() && target.segment->replicas.size() == 1 && shard_.store.find(key) == nullptr) {
      problems.add(ProblemKind::kUnwritable, target.partition->name, "its only replica cannot be opened",
                   problem->advice);
    }
    problem->partitions.add(target.partition->name);
    problems.add(*problem);
  }
}

}  // namespace walrus::controller
