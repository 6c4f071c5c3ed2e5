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
  const bool may_hold = entry.kind == wal::EntryKind::kBatch && entry.sync.always() && !entry.vital;
  if (!may_hold) fall_back(entry.key);
  if (!may_hold || !(held_.contains(entry.key) || begins_run(entry))) {
    wal_.append(std::move(entry));
    return {};
  }
  Held& held = held_[entry.key];
  flusher_.on_held(entry.batch.size());
  held.batches.push_back(std::move(entry));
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
  if (const auto held = held_.find(segment.key()); held != held_.end()) held->second.awaits_reference = false;
  wake();
}

void WalBypass::wake() {
  if (held_.empty() || std::exchange(wake_posted_, true)) return;
  context_->loop.post(guard_.wrap([this] {
    wake_posted_ = false;
    for (auto held = held_.begin(); held != held_.end();) {
      advance(held->second);
      held = held->second.batches.empty() ? held_.erase(held) : std::next(held);
    }
  }));
}

void WalBypass::advance(Held& held) {
  const auto segment = held.batches.front().segment;
  if (!segment->status()) return fall_back(held);
  while (held.batches.front().end_position() <= segment->synced().position) {
    // The error is reported when the WAL tries to release the batches.
    if (!segment->sync_name()) return fall_back(held);
    WalEntry reference = take_first(held);
    reference.kind = wal::EntryKind::kReference;
    reference.position = reference.end_position();
    reference.batch = {};
    wal_.append(std::move(reference));
    if (held.batches.empty()) return;
  }
  if (!flusher_.takes_runs()) return fall_back(held);
  if (held.batches.front().position < segment->flush_state().run_end) return;  // its run is being written
  if (held.bytes() < context_->options.wal_bypass_bytes) return fall_back(held);
  start_run(held);
}

void WalBypass::start_run(Held& held) {
  const WalEntry& first = held.batches.front();
  const std::uint64_t file = first.segment->flush_state().reference_file;
  if (file == 0 || file < wal_.first_open_file()) {
    if (std::exchange(held.awaits_reference, true)) return;
    return wal_.append(
        {first.segment, wal::EntryKind::kReference, first.key, first.base, first.position, SharedBytes()});
  }
  const auto after =
      std::ranges::lower_bound(held.batches, first.position + limits::kWalBypassRunBytes, {}, &WalEntry::position);
  flusher_.write_run(first.segment, std::prev(after)->end_position());
}

void WalBypass::exclude(SegmentKey key) {
  fall_back(key);
  SegmentId& highest = highest_excluded_[key.partition];
  highest = std::max(highest, key.segment);
}

void WalBypass::fall_back_all() {
  for (auto& [key, held] : std::exchange(held_, {})) fall_back(held);
}

void WalBypass::fall_back(SegmentKey key) {
  if (auto held = held_.extract(key)) fall_back(held.mapped());
}

/// The batches of a segment that has failed or was removed can never become durable, and are dropped.
void WalBypass::fall_back(Held& held) {
  while (!held.batches.empty()) {
    WalEntry batch = take_first(held);
    if (batch.segment->status() && !batch.segment->flush_state().forgotten) wal_.append(std::move(batch));
  }
}

WalEntry WalBypass::take_first(Held& held) {
  WalEntry batch = std::move(held.batches.front());
  held.batches.pop_front();
  flusher_.no_longer_held(batch.batch.size());
  return batch;
}

}  // namespace walrus::storage
