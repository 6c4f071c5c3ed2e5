// How a ReplicaProducers brings its snapshot to the end of the log.
#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "base/planted_bug.h"
#include "producers/log_replay.h"
#include "producers/replica_producers.h"
#include "producers/snapshot_sources.h"

namespace walrus::producers {
namespace {

/// How long a leader waits for the snapshot of a node that is up, before it does without.
constexpr auto kPeerWait = std::chrono::seconds(10);

}  // namespace

void ReplicaProducers::catch_up_soon() {
  if (stopped_ || is_catching_up_ || std::exchange(is_queued_, true)) return;
  jobs_.catch_ups.add(catch_up_job(shared_from_this()));
}

io::Flow<> ReplicaProducers::catch_up_job(std::shared_ptr<ReplicaProducers> self) {
  self->is_queued_ = false;
  co_await self->await_catch_up();
}

io::Flow<> ReplicaProducers::await_catch_up() {
  catch_up_now();
  if (is_catching_up_) co_await catch_up_ended_.next();
}

void ReplicaProducers::catch_up_now() {
  if (stopped_ || std::exchange(is_catching_up_, true)) return;
  retry_.cancel();
  catch_up_.cancel();  // the last one may still be telling its waiters
  catch_up_.start(run_catch_up());
}

io::Flow<> ReplicaProducers::run_catch_up() {
  const Status caught_up = co_await catch_up();
  const auto self = shared_from_this();  // a waiter may be the last owner
  is_catching_up_ = false;
  has_met_damage_ = !caught_up && caught_up.error().code == ErrorCode::kCorrupt;
  if (caught_up) {
    is_failing_ = false;
    awaits_peer_since_.reset();
    retry_delay_.reset();
    save_soon();
    if (const LeaderLink leader = leader_.lock()) (*leader)();
  } else {
    if (has_leader() && !awaits_peer() && !std::exchange(is_failing_, true)) {
      log::warn("topic {}: the last batches of its producers cannot be read: {}", PartitionNames::of(partition_),
                caught_up.error().message());
    }
    retry_ = context_.loop.after(retry_delay_.next(), [this] { catch_up_soon(); });
  }
  catch_up_ended_.send();
}

/// Appends and views change the snapshot during each step, so each round begins by looking at it anew.
io::Flow<Status> ReplicaProducers::catch_up() {
  bool has_searched = false;
  for (bool has_left_evicted = false;;) {
    const metadata::PartitionPtr partition = refresh();
    if (!partition || is_caught_up(*partition)) co_return Status();
    if (snapshot_ && !snapshot_->end.in_cleaned_segment() && partition->has_left_nodes(snapshot_->end.segment) &&
        (!is_usable(*partition) || !std::exchange(has_left_evicted, true))) {
      co_await leave_dropped_segments(partition);
      continue;
    }
    if (!snapshot_ && has_searched) co_return fail(ErrorCode::kUnavailable, "its segments have changed meanwhile");
    if (!has_searched && (!snapshot_ || !lag_of(context_, *partition, snapshot_->end).is_small())) {
      has_searched = true;
      WALRUS_CO_TRY(co_await find_better_snapshot(partition));
      continue;
    }
    const SnapshotPtr reading = snapshot_;
    const bool is_local = partition->segments.find(reading->end.segment)->has_replica(context_.self);
    const io::DiskClass disk_class = has_leader() ? io::DiskClass::kReads : io::DiskClass::kRepair;
    const auto bytes = co_await replay_next(context_, partition, *reading, disk_class);
    if (reading != snapshot_) continue;
    if (bytes) {
      code_probe<"a replica reads its producers from the log">();
      unsaved_bytes_ += is_local ? *bytes : kSaveLagBytes;  // after a restart the holder may be down
      if (has_leader()) reading->forget_finished(*context_.metadata.view(), *partition, partition->last().base);
    } else if (!std::exchange(has_searched, true)) {
      WALRUS_CO_TRY(co_await find_better_snapshot(partition));
    } else {
      WALRUS_CO_TRY(skip_damage(*partition, bytes.error()));
    }
  }
}

io::Flow<> ReplicaProducers::leave_dropped_segments(metadata::PartitionPtr partition) {
  auto replayed = co_await replay_dropped(context_, partition, *snapshot_);
  code_probe<"producers are read from the files of dropped segments">(replayed.has_value());
  if (!is_usable(*partition)) snapshot_.reset();
  if (replayed) adopt(*std::move(replayed));
}

io::Flow<Status> ReplicaProducers::find_better_snapshot(metadata::PartitionPtr partition) {
  const Offset min_end = snapshot_ ? snapshot_->end.offset + 1 : Offset(0);
  PeerSnapshot peers = co_await ask_peers(context_, partition, min_end);
  const bool must_wait = peers.may_come_later && partition->last().leader == context_.self;
  awaits_peer_since_ = must_wait ? std::optional(awaits_peer_since_.value_or(context_.loop.now())) : std::nullopt;
  code_probe<"a replica gets its producers from another node">(peers.latest.has_value());
  if (peers.latest) adopt(*std::move(peers.latest));
  const RebuildStart start = rebuild_start(context_, *partition);
  if (snapshot_ && snapshot_->end.offset >= start.position.offset) {
    if (partition->last().leader == context_.self ||
        lag_of(context_, *partition, snapshot_->end).bytes <= kLargeLagBytes) {
      co_return Status();
    }
    co_return may_forget(*partition);
  }
  if (start.uploaded != nullptr) {
    auto downloaded = co_await download_snapshot(context_, start);
    if (downloaded) {
      code_probe<"a replica gets its producers from the bucket">();
      adopt(*std::move(downloaded));
      co_return Status();
    }
    if (downloaded.error().code != ErrorCode::kCorrupt) co_return fail(downloaded.error());
  }
  WALRUS_CO_TRY(may_forget(*partition));
  if (start.position.offset > Offset(0)) {
    log::warn(
        "topic {}: no usable producer snapshot is found, so its producers are rebuilt from offset {}; those that wrote "
        "only before it are forgotten",
        partition->name, start.position.offset);
  }
  adopt({start.position, ProducerTable(start.horizon)});
  co_return Status();
}

/// Damage in all replicas of a sealed segment is permanent. It may hide any producer's last batches, so the table
/// begins anew after it.
Status ReplicaProducers::skip_damage(const metadata::PartitionInfo& partition, const Error& error) {
  const metadata::SegmentInfo* const segment = partition.segments.find(snapshot_->end.segment);
  if (error.code != ErrorCode::kCorrupt || segment == nullptr || !segment->sealed()) return fail(error);
  WALRUS_TRY(may_forget(partition));
  log::warn("topic {}: producers that wrote only before offset {} are forgotten: {}", partition.name, segment->end,
            error.message());
  const metadata::SegmentInfo& next = partition.after(*segment);
  ProducerSnapshot after{LogPosition::start_of(next), ProducerTable(next.opened().value()), snapshot_->last_append_ms};
  after.table.transactions() = snapshot_->table.transactions();
  adopt(std::move(after));
  return {};
}

bool ReplicaProducers::awaits_peer() const {
  return awaits_peer_since_ && context_.loop.now() - *awaits_peer_since_ < kPeerWait;
}

Status ReplicaProducers::may_forget(const metadata::PartitionInfo& partition) const {
  if (partition.last().leader != context_.self) {
    return fail(ErrorCode::kUnavailable, "its leader has no producer snapshot yet");
  }
  if (awaits_peer()) {
    return fail(ErrorCode::kUnavailable, "another node has not sent its producer snapshot yet");
  }
  return {};
}

void ReplicaProducers::adopt(ProducerSnapshot snapshot) {
  if (snapshot_ && snapshot_->end.offset >= snapshot.end.offset) return;
  snapshot_ = std::make_shared<ProducerSnapshot>(std::move(snapshot));
  if (!snapshot_->end.in_cleaned_segment()) save_goal_ = std::max(save_goal_, snapshot_->end);
}

void ReplicaProducers::set_leader(const LeaderLink& leader) {
  leader_ = leader;
  // With these bugs, each new leader has only the log to go by.
  if (planted(PlantedBug::kQuietProducerIsForgotten) || planted(PlantedBug::kCleanerForgetsProducers)) {
    const metadata::PartitionPtr partition = refresh();
    const RebuildStart start = rebuild_start(context_, *partition);
    snapshot_ = std::make_shared<ProducerSnapshot>(start.position, ProducerTable(start.horizon));
  }
}

}  // namespace walrus::producers
