// Identifies a batch of an idempotent producer: the producer's id and epoch, and the batch's sequence number.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace walrus {

/// Raft index of the command that first named the producer.
using ProducerId = StrongId<struct ProducerIdTag>;

/// Sequences count the records of one producer epoch from 0, per partition, and wrap around to 0. Widths and
/// ranges are those of the record batch.
inline constexpr std::uint32_t kSequences = 0x8000'0000;
inline constexpr std::uint16_t kMaxProducerEpoch = 0x7fff;

/// Ids of Kafka producers: each Raft index stands for kIdsOfACommand of them, far above the verb PRODUCER's ids.
inline constexpr std::uint64_t kFirstKafkaProducerId = 1ULL << 62;
inline constexpr std::uint64_t kIdsOfACommand = 1024;
constexpr ProducerId kafka_producer_id(std::uint64_t raft_index, std::uint64_t number) {
  return ProducerId(kFirstKafkaProducerId + raft_index * kIdsOfACommand + number);
}

/// The id under which a producer is known here if it comes with an id from Apache Kafka, as after a move without a
/// restart. Those ids are low, like the ones of PRODUCER; no Raft index reaches the range that they are moved to.
constexpr ProducerId adopted_producer_id(ProducerId foreign) {
  constexpr std::uint64_t kRange = kFirstKafkaProducerId / 2;
  return ProducerId(kFirstKafkaProducerId + kRange + foreign.value() % kRange);
}

struct ProducerStamp {
  ProducerId id;
  std::uint16_t epoch = 0;     ///< counts the instances that used the name; up to kMaxProducerEpoch
  std::uint32_t sequence = 0;  ///< of the first record; below kSequences

  friend bool operator==(const ProducerStamp&, const ProducerStamp&) = default;
};

/// The sequence of the record that comes `records` after the one with `sequence`.
constexpr std::uint32_t sequence_after(std::uint32_t sequence, std::uint32_t records) {
  return (sequence + records) % kSequences;
}

}  // namespace walrus
