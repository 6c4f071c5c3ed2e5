#include "kafka/pending_retries.h"

#include "producers/sequence_order.h"

namespace walrus::kafka {
namespace {

bool producer_retries_after(KafkaError error) {
  using enum KafkaError;
  return error == kRequestTimedOut || error == kNotEnoughReplicas || error == kNotLeaderOrFollower ||
         error == kLeaderNotAvailable || error == kKafkaStorageError || error == kUnknownTopicOrPartition;
}

}  // namespace

KafkaError PendingRetries::on_outcome(PartitionId partition, const ProducerStamp& batch, KafkaError error,
                                      io::TimePoint now) {
  if (now >= keep_until_) failed_.clear();
  if (producer_retries_after(error)) {
    failed_[partition] = {.batch = batch};
    keep_until_ = now + kKeepTime;
    return error;
  }
  const auto found = failed_.find(partition);
  if (found == failed_.end()) return error;
  Failed& failed = found->second;
  if (failed.batch == batch) {
    failed_.erase(found);
    return error;
  }
  const bool follows = failed.batch.id == batch.id && failed.batch.epoch == batch.epoch &&
                       producers::is_before(failed.batch.sequence, batch.sequence);
  if (error != KafkaError::kOutOfOrderSequenceNumber || !follows) return error;
  if (++failed.following == kMaxFollowingBatches) failed_.erase(found);
  return KafkaError::kNotEnoughReplicas;
}

}  // namespace walrus::kafka
