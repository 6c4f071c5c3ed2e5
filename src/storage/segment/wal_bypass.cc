#include "storage/segment/wal_bypass.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/limits.h"

namespace walrus::storage {

WalBypass::WalBypass(std::shared_ptr<SegmentContext> context, WalWriter& wal, SegmentFlusher& flusher)
    : context_(std::move(context)), wal_(wal), flusher_(flusher) {
  flusher_.on_progress([this] { wake(); });
}

Status WalBypass::append(WalEntry entry) {
  WALRUS_TRY(wal_.admit(entry));
  const bool may_defer = entry.kind == wal::EntryKind::kBatch && entry.sync.always() && !entry.vital;
  if (!may_defer) fall_back(entry.key);
  if (!may_defer || !(deferred_.contains(entry.key) || begins_run(entry))) {
    wal_.append(std::move(entry));
    return {};
  }
  Deferred& deferred = deferred_[entry.key];
  flusher_.on_deferred(entry.batch.size());
  deferred.batches.push_back(std::move(entry));
  wake();
  return {};
}

bool WalBypass::begins_run(const WalEntry& batch) const {
  const EngineOptions& options = context_->options;
  if (batch.batch.size() < options.wal_bypass_bytes || !enabled_ || !options.sync.always()) return false;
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
    // The error is reported when the WAL tries to release the batches.
    if (!segment->sync_name()) return fall_back(deferred);
    WalEntry reference = take_first(deferred);
    reference.kind = wal::EntryKind::kReference;
    reference.position = reference.end_position();
    reference.batch = {};
    wal_.append(std::move(reference));
    if (deferred.batches.empty()) return;
  }
  if (!flusher_.takes_runs()) return fall_back(deferred);
  if (deferred.batches.front().position < segment->flush_state().run_end) return;  // its run is being written
  if (deferred.bytes() < context_->options.wal_bypass_bytes) return fall_back(deferred);
  start_run(deferred);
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
  flusher_.no_longer_deferred(batch.batch.size());
  return batch;
}

}  // namespace walrus::storage
