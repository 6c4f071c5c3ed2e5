#include "storage/segment/wal_bypass.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "base/limits.h"

namespace walrus::storage {
namespace {

// Fractions of EngineOptions::saturated_bypass_bytes.
/// Clients have few batches of a partition in flight, so holding smaller ones back would only delay them.
constexpr std::size_t kSmallestBatchDivisor = 32;
/// A smaller run takes a volume longer for its operations than the WAL does for the bytes.
constexpr std::size_t kSmallestRunDivisor = 3;
/// A segment that gets no further batch for this long stops gathering.
constexpr auto kGatherTime = std::chrono::milliseconds(5);

}  // namespace

WalBypass::WalBypass(std::shared_ptr<SegmentContext> context, WalWriter& wal, SegmentFlusher& flusher)
    : context_(std::move(context)), wal_(wal), flusher_(flusher) {
  flusher_.on_progress([this] { wake(); });
}

Status WalBypass::append(WalEntry entry) {
  WALRUS_TRY(wal_.admit(entry));
  const bool may_defer = entry.kind == wal::EntryKind::kBatch && entry.sync.always() && !entry.vital;
  if (!may_defer) fall_back(entry.key);
  if (!may_defer || !(deferred_.contains(entry.key) || may_begin_run(entry))) {
    wal_.append(std::move(entry));
    return {};
  }
  Deferred& deferred = deferred_[entry.key];
  if (deferred.batches.empty()) deferred.of_copy = entry.segment->is_copy();
  flusher_.on_deferred(entry.batch.size(), deferred.of_copy);
  deferred.gathers_since = context_->loop.turn_time();
  std::uint64_t& in_flight = entry.segment->flush_state().writers_bytes;
  deferred.batches.push_back(std::move(entry));
  in_flight = std::max(in_flight, deferred.bytes());
  wake();
  return {};
}

/// A small run costs the disk more operations than the WAL's shared writes, and the processor more time. It pays only
/// where the second write of each byte is what holds the writers back.
bool WalBypass::saves_bandwidth() const {
  const EngineOptions& options = context_->options;
  const io::TimePoint now = context_->loop.turn_time();
  return options.wal_scheduler == options.scheduler && options.scheduler->is_saturated(now) &&
         !options.scheduler->is_fast();
}

bool WalBypass::may_begin_run(const WalEntry& batch) const {
  const EngineOptions& options = context_->options;
  if (!enabled_ || !options.sync.always()) return false;
  const std::size_t bytes = batch.batch.size();
  const bool may_add_up = bytes >= options.saturated_bypass_bytes / kSmallestBatchDivisor && saves_bandwidth();
  if (bytes < options.wal_bypass_bytes && !may_add_up && !batch.segment->is_copy()) return false;
  // A batch must not survive a power cut that loses the promise before it.
  if (batch.segment->has_callbacks()) return false;
  const auto excluded = highest_excluded_.find(batch.key.partition);
  return excluded == highest_excluded_.end() || batch.key.segment > excluded->second;
}

void WalBypass::on_reference(LocalSegment& segment, std::uint64_t file) {
  segment.flush_state().reference_file = file;
  if (const auto deferred = deferred_.find(segment.key()); deferred != deferred_.end()) {
    deferred->second.awaits_reference = false;
  }
  wake();
}

void WalBypass::wake() {
  if (deferred_.empty() || std::exchange(wake_posted_, true)) return;
  context_->loop.post(guard_.wrap([this] {
    wake_posted_ = false;
    for (auto deferred = deferred_.begin(); deferred != deferred_.end();) {
      advance(deferred->second);
      deferred = deferred->second.batches.empty() ? deferred_.erase(deferred) : std::next(deferred);
    }
  }));
}

void WalBypass::advance(Deferred& deferred) {
  const auto segment = deferred.batches.front().segment;
  if (!segment->status()) return fall_back(deferred);
  while (deferred.batches.front().end_position() <= segment->synced().position) {
    if (!segment->is_name_synced()) return sync_name(deferred);
    WalEntry reference = take_first(deferred);
    reference.kind = wal::EntryKind::kReference;
    reference.position = reference.end_position();
    reference.batch = {};
    wal_.append(std::move(reference));
    if (deferred.batches.empty()) return;
  }
  if (!flusher_.takes_runs()) return fall_back(deferred);
  if (deferred.batches.front().position < segment->flush_state().run_end) return;  // its run is being written
  if (deferred.bytes() >= context_->options.wal_bypass_bytes) return start_run(deferred);
  if (deferred.of_copy || !saves_bandwidth()) return fall_back(deferred);
  gather(deferred);
}

/// A reference must not outlive the name of the file that it points into.
void WalBypass::sync_name(Deferred& deferred) {
  if (std::exchange(deferred.syncs_name, true)) return;
  const WalEntry& first = deferred.batches.front();
  first.segment->sync_name(guard_.wrap([this, key = first.key](const Status& synced) {
    // The error is reported when the WAL tries to release the batches. It never comes before sync_name() has returned.
    if (!synced) return fall_back(key);
    if (const auto waiting = deferred_.find(key); waiting != deferred_.end()) waiting->second.syncs_name = false;
    wake();
  }));
}

/// The disk has a long queue, so a short wait for more batches costs their writer little.
void WalBypass::gather(Deferred& deferred) {
  const std::size_t full_bytes = context_->options.saturated_bypass_bytes;
  if (deferred.bytes() >= full_bytes) return start_run(deferred);
  const WalEntry& first = deferred.batches.front();
  const bool followed_others =
      std::exchange(deferred.follows_others, first.segment->durable().position < first.position);
  if (deferred.follows_others) return;  // wake() follows when those batches are durable
  const bool is_worth_run = deferred.bytes() >= full_bytes / kSmallestRunDivisor;
  // The writers of those batches are about to send more. Without this wait, two writers would take turns for ever.
  if (followed_others && is_worth_run) deferred.gathers_since = context_->loop.turn_time();
  FlushState& state = first.segment->flush_state();
  if (context_->loop.turn_time() - deferred.gathers_since >= kGatherTime) {
    if (!is_worth_run) return fall_back(deferred);
    state.writers_bytes = deferred.bytes();
    return start_run(deferred);
  }
  // The writers send no more until these batches are acknowledged. Half a batch allows for their varying sizes.
  if (is_worth_run && deferred.bytes() + first.batch.size() / 2 >= state.writers_bytes) return start_run(deferred);
  if (!gathering_.armed()) gathering_ = context_->loop.after(kGatherTime, [this] { wake(); });
}

void WalBypass::start_run(Deferred& deferred) {
  const WalEntry& first = deferred.batches.front();
  const std::uint64_t file = first.segment->flush_state().reference_file;
  if (file == 0 || file < wal_.first_open_file()) {
    if (std::exchange(deferred.awaits_reference, true)) return;
    return wal_.append(
        {first.segment, wal::EntryKind::kReference, first.key, first.base, first.position, SharedBytes()});
  }
  const auto after =
      std::ranges::lower_bound(deferred.batches, first.position + limits::kWalBypassRunBytes, {}, &WalEntry::position);
  flusher_.write_run(first.segment, std::prev(after)->end_position());
}

void WalBypass::exclude(SegmentKey key) {
  fall_back(key);
  SegmentId& highest = highest_excluded_[key.partition];
  highest = std::max(highest, key.segment);
}

void WalBypass::fall_back_all() {
  for (auto& [key, deferred] : std::exchange(deferred_, {})) fall_back(deferred);
}

void WalBypass::fall_back(SegmentKey key) {
  if (auto deferred = deferred_.extract(key)) fall_back(deferred.mapped());
}

/// The batches of a segment that has failed or was removed can never become durable, and are dropped.
void WalBypass::fall_back(Deferred& deferred) {
  while (!deferred.batches.empty()) {
    WalEntry batch = take_first(deferred);
    if (batch.segment->status() && !batch.segment->flush_state().forgotten) wal_.append(std::move(batch));
  }
}

WalEntry WalBypass::take_first(Deferred& deferred) {
  WalEntry batch = std::move(deferred.batches.front());
  deferred.batches.pop_front();
  flusher_.no_longer_deferred(batch.batch.size(), deferred.of_copy);
  return batch;
}

}  // namespace walrus::storage
