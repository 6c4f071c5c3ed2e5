// The batches of idempotent producers that have come on one connection and are not known to be written: they are in
// flight, or have failed. Two rules apply to the batches behind them.
//
// They must not overtake. A leader that does not know the producer would take such a batch for its first, and
// librdkafka concludes from a success that all earlier batches are stored, too.
//
// Behind a batch that will be retried they get a retriable error, and not OUT_OF_ORDER_SEQUENCE_NUMBER. On that error
// librdkafka raises its epoch and renumbers all unacknowledged records, so those with an unknown outcome can be stored
// twice. Before 2.3 it can also stop with a fatal error.
//
// Loop thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>

#include "base/producer.h"
#include "io/loop.h"
#include "kafka_protocol/errors.h"

namespace walrus::kafka {

class UnwrittenBatches {
 public:
  struct Batch {
    std::uint64_t topic = 0;  ///< a hash of its name or id, since this node may not know the topic yet
    std::int32_t partition = 0;
    ProducerStamp stamp;
    std::uint32_t records = 0;
  };

  /// To be called before each request. False if the connection has too many producers and partitions with unwritten
  /// batches.
  bool make_room(io::TimePoint now);
  /// To be called in the order of the requests. True if an earlier batch of the producer is unwritten.
  bool on_arrival(const Batch& batch, io::TimePoint now);
  /// To be called in any order; kNone if the batch was written. Returns the error that the client gets.
  KafkaError on_outcome(const Batch& batch, KafkaError error, io::TimePoint now);

 private:
  static constexpr std::size_t kFirstCleanUpAt = 1'024;

  /// The unwritten sequences of one producer in one partition.
  struct Range {
    std::uint16_t epoch = 0;
    std::uint32_t first = 0;
    std::uint32_t end = 0;
    int retriable_left = 0;  // how many more batches behind the first may get a retriable error
    io::TimePoint keep_until = {};

    bool is_empty(io::TimePoint now) const { return first == end || now >= keep_until; }
  };

  std::map<std::tuple<std::int32_t, std::uint64_t, ProducerId>, Range> ranges_;  // empty ones stay for the next batch
  std::size_t clean_up_at_ = kFirstCleanUpAt;
};

}  // namespace walrus::kafka
