// The conditions under which a batch may be appended to its partition.
#pragma once

#include <cstdint>
#include <optional>

#include "base/error.h"
#include "base/ids.h"
#include "base/producer.h"
#include "base/transaction.h"
#include "io/loop.h"

namespace walrus::leader {

struct AppendConditions {
  std::uint32_t records = 0;                   ///< for a mirrored batch, the number of its offsets
  bool mirrored = false;                       ///< from the topic's mirror, which runs on the leader's node
  std::optional<Offset> expected_end = {};     ///< the partition must end here
  std::optional<std::uint64_t> token = {};     ///< must not be lower than the partition's token
  std::optional<ProducerStamp> producer = {};  ///< as in the batch's header
  /// How long to wait for an outcome that is unknown at first; see append_outcomes.h.
  io::Duration outcome_wait{0};
  TransactionTicket transaction = {};  ///< of a transactional batch, which also has a producer
  /// Gets the LogAppendTime with which the batch is stored, if the leader tells one. It is written on the loop of the
  /// partition before the append completes, and must live until then. May be null.
  std::int64_t* append_time_ms = nullptr;

  /// The leader may refuse the batch, or find it in the partition already.
  bool conditional() const { return expected_end || token || producer; }
};

/// True for errors with which the leader refuses a batch permanently. Later batches of the same queue are not affected.
constexpr bool is_verdict(ErrorCode code) {
  switch (code) {
    case ErrorCode::kUnexpectedEnd:
    case ErrorCode::kTokenFenced:
    case ErrorCode::kProducerFenced:
    case ErrorCode::kUnknownProducer:
    case ErrorCode::kOutOfSequence:
    case ErrorCode::kDuplicate:
    case ErrorCode::kTooLarge:
    case ErrorCode::kTooManyProducers:
    case ErrorCode::kEarlierBatchesUnknown:
    case ErrorCode::kInvalidTransactionState:
      return true;
    default:
      return false;
  }
}

}  // namespace walrus::leader
