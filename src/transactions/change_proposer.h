// Proposes the changes of transactions that come from one shard, many in one command. Changes need no order: the state
// machine refuses one that comes late.
//
// Failure: the errors of the change (metadata/state/transactions/transaction_table.h) and of a proposal. Every change
// may be repeated. Loop thread only; `done` never runs before the call returns.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "base/limits.h"
#include "base/producer.h"
#include "metadata/batching_proposer.h"
#include "metadata/state/change_results.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::transactions {

struct TransactionChanges {
  using Change = metadata::ChangeTransactions::Change;
  /// After Init and End: the producer of the transactional id from then on.
  using Outcome = Result<metadata::ProducerEpoch>;
  static constexpr std::size_t kCommandsInFlight = 2;
  static constexpr std::size_t kChangesInCommand = kIdsOfACommand;
  static constexpr std::size_t kMaxQueuedBytes = 16 * limits::kMiB;
  static constexpr bool kResultsOfSuccess = true;

  static void add(metadata::Command& command, Change& change) {
    *command.mutable_change_transactions()->add_changes() = std::move(change);
  }
  static Outcome outcome(const metadata::View&, const Change&, const Result<metadata::Applied>& applied,
                         const metadata::ChangeResults::Result* result) {
    WALRUS_TRY(metadata::outcome_of(applied));
    if (result == nullptr) return fail(ErrorCode::kOutcomeUnknown, "malformed results from the Raft leader");
    WALRUS_TRY(metadata::status_of(*result));
    return metadata::ProducerEpoch{ProducerId(result->producer_id()), static_cast<std::uint16_t>(result->epoch())};
  }
};

using ChangeProposer = metadata::BatchingProposer<TransactionChanges>;

}  // namespace walrus::transactions
