#include "embedded/staging.h"

#include <fmt/core.h>

#include <algorithm>
#include <thread>
#include <utility>

#include "base/limits.h"
#include "embedded/pause.h"

namespace walrus::embedded {
namespace {

constexpr std::size_t kRecordFraming = 32;  // at most: length, attributes, deltas and the lengths of key and value
constexpr std::size_t kHeaderFraming = 10;
// Max sizes of the pool.
constexpr std::size_t kMaxIdleRounds = 4;
constexpr std::size_t kMaxIdleBatches = 256;

/// Locks a mutex that is only held for a fraction of a microsecond. Sleeping and waking would take ten times as long,
/// so it tries for a while first.
std::unique_lock<std::mutex> spin_lock(std::mutex& mutex) {
  static const int attempts = std::thread::hardware_concurrency() > 1 ? 400 : 0;
  std::unique_lock lock(mutex, std::try_to_lock);
  for (int i = 0; i < attempts && !lock; ++i) {
    pause_briefly();
    (void)lock.try_lock();
  }
  if (!lock) lock.lock();
  return lock;
}

std::size_t size_of(std::span<const NewRecord> records) {
  std::size_t bytes = 0;
  for (const NewRecord& record : records) {
    bytes += kRecordFraming + record.value.size() + (record.key ? record.key->size() : 0);
    for (const storage::RecordHeader& header : record.headers) {
      bytes += kHeaderFraming + header.key.size() + header.value.size();
    }
  }
  return bytes;
}

}  // namespace

StagedBatch& Round::add_batch() {
  if (used == all.size()) all.push_back(std::make_unique<StagedBatch>());
  return *all[used++];
}

RoundPtr RoundPool::take() {
  std::unique_ptr<Round> round;
  {
    const std::lock_guard lock(mutex_);
    if (!idle_.empty()) {
      round = std::move(idle_.back());
      idle_.pop_back();
    }
  }
  if (!round) round = std::make_unique<Round>();
  return {round.release(), [pool = shared_from_this()](Round* over) { pool->recycle(std::unique_ptr<Round>(over)); }};
}

void RoundPool::recycle(std::unique_ptr<Round> round) {
  for (std::size_t i = 0; i < round->used; ++i) {
    StagedBatch& batch = *round->all[i];
    storage::BatchBuilder builder = std::move(batch.builder);
    builder.clear();
    batch = {};
    batch.builder = std::move(builder);
  }
  if (round->all.size() > kMaxIdleBatches) round->all.resize(kMaxIdleBatches);
  round->used = 0;
  round->done.reset();
  const std::lock_guard lock(mutex_);
  if (idle_.size() < kMaxIdleRounds) idle_.push_back(std::move(round));
}

Result<Staging::Added> Staging::add(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging,
                                    std::span<const NewRecord> records, bool awaited, WhenFull when_full,
                                    OffsetDone done) {
  const std::size_t bytes = size_of(records);
  if (bytes > limits::kMaxStagedBatchBytes) {
    return fail(ErrorCode::kTooLarge,
                fmt::format("{} bytes; one append takes at most {}", bytes, limits::kMaxStagedBatchBytes));
  }
  std::unique_lock lock = spin_lock(mutex_);
  while (bytes_ >= capacity_ && !closed_ && !staging.closed) {
    if (when_full == WhenFull::kRefuse) {
      return fail(ErrorCode::kOverloaded, fmt::format("too much waits for the disk: staging_bytes is {}", capacity_));
    }
    ++waiting_for_space_;
    space_freed_.wait(lock);
    --waiting_for_space_;
  }
  if (closed_) return fail(ErrorCode::kShuttingDown);
  if (staging.closed) return fail(*staging.closed);
  if (staging.unreported_loss) return fail(*std::exchange(staging.unreported_loss, std::nullopt));

  StagedBatch& batch = batch_for(topic, staging, bytes, awaited);
  const Offset offset = staging.next;
  const storage::BatchBuilder::Mark before = batch.builder.mark();
  try {
    if (batch.builder.empty()) batch.builder.expect(staging.recent_batch_bytes);
    for (const NewRecord& record : records) {
      batch.builder.add(record.key, record.value, record.headers, record.timestamp_ms);
    }
    if (done) batch.callbacks.push_back({offset, std::move(done)});
  } catch (...) {  // out of memory: all records are added, or none
    batch.builder.back_to(before);
    if (batch.builder.empty()) {
      staging.filling = nullptr;
      batch.topic = nullptr;
      --filling_->used;
    }
    throw;
  }
  staging.next += records.size();
  if (!awaited) staging.unawaited_end.store(staging.next, std::memory_order_relaxed);
  batch.bytes += bytes;
  bytes_ += bytes;

  Added added{.offset = offset, .round = nullptr, .batch = nullptr, .wake = WakeLoop::kNo};
  if (awaited) {
    added.round = filling_;
    added.batch = &batch;
  }
  const WakeLoop wanted = awaited || bytes_ >= limits::kLazyHandoverBytes ? WakeLoop::kNow : WakeLoop::kSoon;
  if (wanted > woken_) added.wake = woken_ = wanted;
  return added;
}

StagedBatch& Staging::batch_for(const std::shared_ptr<TopicLog>& topic, TopicStaging& staging, std::size_t bytes,
                                bool awaited) {
  const bool fits = staging.filling != nullptr && staging.filling->bytes + bytes <= limits::kMaxBatchBytes;
  if (fits && staging.filling->awaited == awaited) return *staging.filling;
  if (!filling_) filling_ = pool_->take();
  StagedBatch& batch = filling_->add_batch();
  batch.topic = topic;
  batch.staging = &staging;
  batch.round = filling_.get();
  batch.base = staging.next;
  batch.generation = staging.generation;
  batch.awaited = awaited;
  staging.filling = &batch;
  return batch;
}

RoundPtr Staging::take() {
  const std::unique_lock lock = spin_lock(mutex_);
  woken_ = WakeLoop::kNo;
  if (!filling_ || filling_->used == 0) return nullptr;
  for (const auto& batch : filling_->batches()) {
    batch->staging->filling = nullptr;
    std::size_t& usual = batch->staging->recent_batch_bytes;
    usual = std::max(batch->builder.bytes(), usual / 2);
  }
  return std::exchange(filling_, nullptr);
}

void Staging::release(std::span<const StagedBatchPtr> batches) {
  const std::unique_lock lock = spin_lock(mutex_);
  for (const StagedBatchPtr& batch : batches) bytes_ -= batch->bytes;  // does not touch the topic, which may be gone
  if (waiting_for_space_ > 0 && bytes_ < capacity_) space_freed_.notify_all();
}

void Staging::fail_topic(TopicStaging& staging, Offset next, Offset readable, const Error& error) {
  const std::lock_guard lock(mutex_);
  ++staging.generation;
  staging.filling = nullptr;
  staging.next = next;
  if (staging.unawaited_end.load() > next) {
    staging.unreported_loss = error;
    staging.unawaited_end = next;
  }
  if (readable <= next) return;
  while (!staging.rewinds.empty() && staging.rewinds.back().to >= next) staging.rewinds.pop_back();
  staging.rewinds.push_back({staging.generation, next});
}

Offset Staging::apply_rewinds(const TopicStaging& staging, std::uint64_t& seen_generation, Offset position) {
  const std::lock_guard lock(mutex_);
  for (const TopicStaging::Rewind& rewind : staging.rewinds) {
    if (rewind.generation > seen_generation) position = std::min(position, rewind.to);
  }
  seen_generation = staging.generation;
  return position;
}

std::optional<Error> Staging::take_unreported_loss(TopicStaging& staging) {
  const std::lock_guard lock(mutex_);
  return std::exchange(staging.unreported_loss, std::nullopt);
}

void Staging::close_topic(TopicStaging& staging, std::optional<Error> why) {
  const std::lock_guard lock(mutex_);
  staging.closed = std::move(why);
  if (waiting_for_space_ > 0) space_freed_.notify_all();
}

void Staging::close() {
  const std::lock_guard lock(mutex_);
  closed_ = true;
  space_freed_.notify_all();
}

}  // namespace walrus::embedded
