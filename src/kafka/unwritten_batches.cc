#include "kafka/unwritten_batches.h"

#include <algorithm>

#include "base/limits.h"
#include "producers/sequence_order.h"

namespace walrus::kafka {
namespace {

/// A producer has at most five batches in flight. One that sends more without a retry learns of the gap.
constexpr int kMaxFollowingBatches = 4;
/// A retry may go to another node, so a range is dropped this long after the arrival or failure of its first batch.
constexpr io::Duration kUnwrittenKeepTime = limits::kMaxProduceWait;

bool producer_retries_after(KafkaError error) {
  using enum KafkaError;
  return error == kRequestTimedOut || error == kNotEnoughReplicas || error == kNotLeaderOrFollower ||
         error == kLeaderNotAvailable || error == kKafkaStorageError || error == kUnknownTopicOrPartition ||
         error == kUnknownTopicId || error == kCorruptMessage;
}

}  // namespace

bool UnwrittenBatches::make_room(io::TimePoint now) {
  if (ranges_.size() < clean_up_at_) return true;
  std::erase_if(ranges_, [now](const auto& entry) { return entry.second.is_empty(now); });
  if (ranges_.size() > limits::kMaxClusterPartitions) return false;
  clean_up_at_ = std::max(kFirstCleanUpAt, ranges_.size() / 2 * 3);
  return true;
}

bool UnwrittenBatches::on_arrival(const Batch& batch, io::TimePoint now) {
  const auto& [producer, epoch, sequence] = batch.stamp;
  const std::uint32_t end = sequence_after(sequence, batch.records);
  Range& range = ranges_[{batch.partition, batch.topic, producer}];
  if (range.is_empty(now) || range.epoch != epoch || !producers::is_before(range.first, sequence)) {
    range = {epoch, sequence, end, kMaxFollowingBatches, now + kUnwrittenKeepTime};
    return false;
  }
  if (sequence == range.end) range.end = end;
  return true;
}

KafkaError UnwrittenBatches::on_outcome(const Batch& batch, KafkaError error, io::TimePoint now) {
  const auto& [producer, epoch, sequence] = batch.stamp;
  const auto found = ranges_.find({batch.partition, batch.topic, producer});
  if (found == ranges_.end()) return error;
  Range& range = found->second;
  if (range.first == range.end || range.epoch != epoch || producers::is_before(sequence, range.first)) return error;
  const bool has_gap = error == KafkaError::kOutOfOrderSequenceNumber;
  if (sequence != range.first && error != KafkaError::kNone) {
    if (!has_gap || range.retriable_left == 0) return error;
    --range.retriable_left;
    return KafkaError::kNotEnoughReplicas;
  }
  const bool is_retried = producer_retries_after(error);
  range.retriable_left = is_retried || error == KafkaError::kNone ? kMaxFollowingBatches : 0;
  range.keep_until = now + kUnwrittenKeepTime;
  // Java splits a batch that is too large, and sends the parts with the same sequences.
  const bool may_come_again = is_retried || has_gap || (error == KafkaError::kMessageTooLarge && batch.records > 1);
  if (may_come_again) return error;
  range.first = sequence_after(sequence, batch.records);
  if (producers::is_before(range.end, range.first)) range.end = range.first;
  return error;
}

}  // namespace walrus::kafka
