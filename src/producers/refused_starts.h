// Lets a Kafka producer begin in a partition with a sequence other than 0 only when it retries that batch.
//
// Such a producer has either been forgotten, or its first batch has failed at another leader and will be retried. A
// leader cannot tell which, unless it still has the producer in its resumptions.h. In the second case the batch must
// not be stored: librdkafka would report the earlier ones as delivered, and never send them again. A client always
// retries from its oldest unacknowledged batch. So the batch is refused once with a retriable error, and if it comes
// again, none is before it.
//
// Holds at most twice `limit` hashes of refused batches. Pure. One thread.
#pragma once

#include <boost/container_hash/hash.hpp>

#include <cstddef>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "base/ids.h"
#include "base/limits.h"
#include "base/producer.h"
#include "io/loop.h"

namespace walrus::producers {

class RefusedStarts {
 public:
  explicit RefusedStarts(std::size_t limit) : limit_(limit) {}

  /// True if the batch has been refused before. Otherwise the caller refuses it now.
  bool is_retry(PartitionId partition, const ProducerStamp& stamp, io::TimePoint now) {
    const std::size_t hash =
        boost::hash_value(std::tuple(partition.value(), stamp.id.value(), stamp.epoch, stamp.sequence));
    if (newer_.contains(hash) || older_.contains(hash)) return true;
    if (newer_.size() >= limit_) drop_older(now);
    newer_.insert(hash);
    return false;
  }
  /// To be called periodically.
  void expire(io::TimePoint now) {
    if (now - dropped_at_ >= limits::kKafkaProducerRetryTime) drop_older(now);
  }

 private:
  void drop_older(io::TimePoint now) {
    older_ = std::exchange(newer_, {});
    dropped_at_ = now;
  }

  const std::size_t limit_;
  std::unordered_set<std::size_t> newer_;
  std::unordered_set<std::size_t> older_;
  io::TimePoint dropped_at_{};
};

}  // namespace walrus::producers
