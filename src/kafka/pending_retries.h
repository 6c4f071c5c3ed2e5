// Remembers which batches of idempotent producers got a retriable error on one connection.
//
// The batches in flight behind such a batch have a gap before them. They must get a retriable error too, and not
// OUT_OF_ORDER_SEQUENCE_NUMBER. On that error librdkafka raises its epoch and renumbers all unacknowledged records, so
// those with an unknown outcome can be stored twice. Before 2.3 it can also stop with a fatal error.
//
// Loop thread only.
#pragma once

#include <chrono>
#include <map>

#include "base/ids.h"
#include "base/producer.h"
#include "io/loop.h"
#include "kafka_protocol/errors.h"

namespace walrus::kafka {

class PendingRetries {
 public:
  /// To be called with the outcome of each batch, kNone if it was written. Returns the error that the client gets.
  KafkaError on_outcome(PartitionId partition, const ProducerStamp& batch, KafkaError error, io::TimePoint now);

 private:
  /// A producer has at most five batches in flight. One that sends more without a retry learns of the gap.
  static constexpr int kMaxFollowingBatches = 4;
  /// A retry may go to another node, so entries are dropped this long after the connection's last retriable error.
  static constexpr auto kKeepTime = std::chrono::minutes(5);

  struct Failed {
    ProducerStamp batch;
    int following = 0;
  };

  std::map<PartitionId, Failed> failed_;
  io::TimePoint keep_until_{};
};

}  // namespace walrus::kafka
