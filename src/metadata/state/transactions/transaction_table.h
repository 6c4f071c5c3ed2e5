// The state machine of transactions: what Kafka's transaction coordinator decides, as commands of the metadata.
//
// Errors of a change: kUnknownProducer, the transactional id is unknown or has another producer id · kProducerFenced,
// it has another epoch · kInvalidTransactionState · kConflict, the request may be a delayed one (RequestOrigin) ·
// kOverloaded, at a limit · kTopicNotFound · kInvalidArgument.
#pragma once

#include "metadata/state/draft.h"

namespace walrus::metadata {

Status change_transactions(Draft& draft, Version index, const ChangeTransactions& command, ChangeResults& results);

/// Whether the producer is the current one of its transactional id.
Status check_producer(const TransactionalId* id, const TransactionalProducer& producer);

/// For offsets of a transaction: checks that it is open and has their group, or adds the group.
Status join_transaction(Draft& draft, Version index, const CommitOffsets::Change& change);

}  // namespace walrus::metadata
