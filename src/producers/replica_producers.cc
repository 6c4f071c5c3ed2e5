#include "producers/replica_producers.h"

#include <algorithm>
#include <utility>

#include "base/code_probe.h"
#include "base/log.h"

namespace walrus::producers {
namespace {

/// Deleting files may be what frees the disk, so it does not wait longer than this for a save.
constexpr auto kMaxDeletionHold = std::chrono::seconds(30);
/// Saves write at most one byte for this many bytes of batches.
constexpr std::uint64_t kBatchBytesPerSavedByte = 8;
/// The ages of producers are saved this many times in their life.
constexpr int kAgeSavesPerLife = 16;

}  // namespace

bool ReplicaProducers::note(const LogPosition& at, const storage::BatchHeader& header, std::string_view batch) {
  if (!snapshot_ || snapshot_->end.offset != at.offset) return false;
  if (snapshot_->end.segment != at.segment) {
    // A follower may get the first batch of the next segment before its view shows the seal.
    if (snapshot_->end.segment.value() + 1 != at.segment.value() || at.offset != at.base) return false;
    snapshot_->end = at;
    unsaved_bytes_ += kSegmentLagBytes;
  }
  if (header.producer_id < 0) {
    snapshot_->pass(header);
  } else {
    snapshot_->note(header, batch, context_.metadata, context_.clock->now());
  }
  unsaved_bytes_ += header.size;
  if (unsaved_bytes_ >= save_at_bytes_ && !save_failed_) save_soon();
  return true;
}

void ReplicaProducers::on_append(const LogPosition& at, const storage::BatchHeader& header, std::string_view batch) {
  if (note(at, header, batch)) return;
  if (has_read_files_ && (is_queued_ || is_catching_up_ || retry_.armed())) return;
  const metadata::PartitionPtr partition = refresh(at.offset);
  if (partition && !note(at, header, batch) && !is_caught_up(*partition)) catch_up_soon();
}

metadata::PartitionPtr ReplicaProducers::refresh(std::optional<Offset> append_at) {
  const metadata::ViewPtr view = context_.metadata.view();
  metadata::PartitionPtr partition = view->find_partition(partition_);
  if (!partition) return nullptr;
  if (snapshot_) {
    const SegmentId before = snapshot_->end.segment;
    const bool fits = snapshot_->follow(*partition);
    code_probe<"a producer snapshot has batches that were cut">(!fits);
    if (snapshot_->end.segment != before) unsaved_bytes_ += kSegmentLagBytes;
    if (!fits) has_read_files_ = false;
  }
  if (!std::exchange(has_read_files_, true)) {
    snapshot_ =
        std::make_shared<ProducerSnapshot>(files_.read(context_, *partition, append_at).value_or(ProducerSnapshot()));
    if (!snapshot_->follow(*partition)) snapshot_.reset();
    unsaved_bytes_ = 0;
  }
  // A view that shows a segment as sealed is newer than that segment's batches.
  if (snapshot_ && !has_leader()) snapshot_->forget_finished(*view, *partition, partition->last().base);
  return partition;
}

bool ReplicaProducers::is_usable(const metadata::PartitionInfo& partition) const {
  return snapshot_ && !snapshot_->end.in_cleaned_segment() && !partition.has_dropped(snapshot_->end.segment);
}

bool ReplicaProducers::is_caught_up(const metadata::PartitionInfo& partition) const {
  const metadata::SegmentInfo& last = partition.last();
  if (!is_usable(partition)) return !snapshot_ && !is_replica(partition) && wanted_end_ == Offset(0);
  if (!is_replica(partition)) return snapshot_->end.offset >= std::min(wanted_end_, last.base);
  const storage::Segment* const open = context_.store.find({partition_, last.id});
  return snapshot_->end >= LogPosition{last.id, last.base, open != nullptr ? open->end() : last.base};
}

void ReplicaProducers::on_view() {
  const metadata::PartitionPtr partition = refresh();
  if (!partition) return;
  save_goal_ = std::max(save_goal_, {.segment = partition->segments.first_uncleaned().id});
  if (!is_caught_up(*partition)) return catch_up_soon();
  if (!save_failed_) save_soon();
}

bool ReplicaProducers::may_delete(SegmentId segment) {
  const metadata::PartitionPtr partition = refresh();
  if (!partition || files_.older_end().segment > segment) return true;
  const bool has_nothing_to_save = !snapshot_ || (is_caught_up(*partition) && snapshot_->end.segment <= segment);
  if (has_nothing_to_save) return true;
  save_goal_ = std::max(save_goal_, {.segment = SegmentId(segment.value() + 1)});
  on_view();
  if (!holding_since_) holding_since_ = context_.loop.now();
  return save_failed_ || context_.loop.now() - *holding_since_ > kMaxDeletionHold;
}

bool ReplicaProducers::maintain() {
  const metadata::PartitionPtr partition = refresh();
  if (!partition) return false;
  const LogPosition end = snapshot_ ? snapshot_->end : LogPosition();
  const bool is_idle = std::exchange(maintained_end_, end) == end;
  if (is_idle && unsaved_bytes_ > kSmallLagBytes) save_at_bytes_ = kSmallLagBytes;
  save_soon();
  return is_replica(*partition) || !is_idle || is_saving_ || is_queued_ || is_catching_up_;
}

void ReplicaProducers::stop() {
  stopped_ = true;
  retry_.cancel();
  catch_up_.cancel();
  save_at_bytes_ = kSmallLagBytes;
  save_soon();
}

Result<ReplicaProducers::SnapshotPtr> ReplicaProducers::snapshot_reaching(Offset min_end) {
  const metadata::PartitionPtr partition = refresh();
  if (!partition) return fail(ErrorCode::kNotFound);
  const bool leads = partition->last().leader == context_.self;
  const bool has_work = !is_caught_up(*partition) && (leads || (snapshot_ && !is_usable(*partition)));
  if (has_work) catch_up_soon();
  if (is_usable(*partition) && snapshot_->end.offset >= min_end) return snapshot_;
  return fail(has_work ? ErrorCode::kUnavailable : ErrorCode::kNotFound, "this node has no such producer snapshot");
}

io::Flow<Result<std::string>> ReplicaProducers::encode_reaching(Offset min_end) {
  constexpr int kAttempts = 4;
  constexpr auto kPause = std::chrono::milliseconds(100);
  wanted_end_ = std::max(wanted_end_, min_end);
  auto found = snapshot_reaching(min_end);
  for (int attempt = 0; !found && attempt < kAttempts; ++attempt) {
    co_await io::delay(context_.loop, attempt * kPause);
    co_await await_catch_up();
    found = snapshot_reaching(min_end);
  }
  if (!found) co_return fail(found.error());
  co_return (*found)->encode(partition_, context_.clock->now());
}

/// After a restart producers are as young as they were saved, so those that have expired since come back. If they are
/// many, they would take the places of new ones.
bool ReplicaProducers::are_saved_ages_stale() const {
  if (most_producers_ == 0) return false;
  io::Duration interval = std::max<io::Duration>(context_.life / kAgeSavesPerLife, std::chrono::seconds(1));
  if (most_producers_ > limits::kMinKafkaProducers) {
    interval = std::min<io::Duration>(interval, limits::kKafkaProducerRetryTime);
  }
  return context_.loop.turn_time() - saved_at_ >= interval;
}

bool ReplicaProducers::is_save_due() const {
  if (!snapshot_) return false;
  const bool lacks_goal = files_.older_end() < save_goal_ && snapshot_->end >= save_goal_;
  return unsaved_bytes_ >= save_at_bytes_ || lacks_goal || files_.has_bad_file() || are_saved_ages_stale();
}

void ReplicaProducers::save_soon() {
  if (snapshot_) most_producers_ = std::max(most_producers_, snapshot_->table.kafka_producers());
  if (is_saving_ || !is_save_due()) return;
  is_saving_ = true;
  jobs_.saves.add(save_job(shared_from_this()));
}

io::Flow<> ReplicaProducers::save_job(std::shared_ptr<ReplicaProducers> self) {
  const metadata::PartitionPtr partition = self->refresh();
  if (!partition || !self->is_usable(*partition)) {
    self->is_saving_ = false;
    co_return;
  }
  const Status saved = co_await self->save();
  self->is_saving_ = false;
  const bool failed_before = std::exchange(self->save_failed_, !saved);
  if (saved) co_return self->save_soon();
  if (failed_before || saved.error().code == ErrorCode::kTopicNotFound) co_return;
  log::warn("topic {}: its producer snapshot cannot be saved, which is tried again: {}", partition->name,
            saved.error().message());
}

io::Flow<Status> ReplicaProducers::save() {
  const std::uint64_t covered = unsaved_bytes_;
  std::string bytes = snapshot_->encode(partition_, context_.clock->now());
  const std::uint64_t size = bytes.size();
  WALRUS_CO_TRY(co_await files_.write(context_, partition_, snapshot_->end, std::move(bytes)));
  unsaved_bytes_ -= std::min(unsaved_bytes_, covered);
  if (!stopped_) save_at_bytes_ = std::clamp(kBatchBytesPerSavedByte * size, kSaveLagBytes, kLargeLagBytes / 2);
  saved_at_ = context_.loop.turn_time();
  most_producers_ = 0;
  holding_since_.reset();
  co_return Status();
}

}  // namespace walrus::producers
