// Writes the two tables of transactions.h in a draft, and keeps them in step: a partition lists exactly the unfinished
// transactions that name it. The rules of the protocol are in transaction_table.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "metadata/state/draft.h"

namespace walrus::metadata {

/// Both functions create the entry if it is missing.
TransactionalId& id_for_writing(Draft& draft, std::string_view name);
PartitionTransactions& partition_transactions_for_writing(Draft& draft, PartitionId partition);
/// REQUIRES: the id exists, and has no unfinished transaction.
void erase_id(Draft& draft, std::string_view name);

/// Adds an empty transaction after the id's other unfinished transactions.
Transaction& add_transaction(Draft& draft, TransactionalId& id);
/// REQUIRES: no partition lists the transaction.
void finish_transaction(Draft& draft, TransactionalId& id, std::uint64_t serial);
/// REQUIRES: the id's last unfinished transaction lacks the partition.
void list_in_partition(Draft& draft, TransactionalId& id, PartitionId partition, SegmentId from);
/// Copies the outcome to the transaction's partitions.
void list_outcome(Draft& draft, const Transaction& decided);
/// Removes the transaction from the partition. A decided transaction is finished when its last partition is removed.
void unlist(Draft& draft, PartitionId partition, ListedTransaction transaction);

/// The partition is deleted. Its transactions go on without it.
void forget_partition_transactions(Draft& draft, PartitionId partition);
/// Segments were trimmed or cleaned: drops the aborted ranges that lay in them.
void forget_old_aborts(Draft& draft, const PartitionInfo& partition);
/// The records from `end` on are lost, and new ones get their offsets: no aborted range may cover those.
void cut_aborts(Draft& draft, PartitionId partition, Offset end);

/// Each function writes one stripe of its table.
void write_transactional_ids(const Draft& draft, std::size_t stripe, Snapshot& to);
void write_aborts(const Draft& draft, std::size_t stripe, Snapshot& to);
/// REQUIRES: the topics are restored.
Status restore_transactions(Draft& draft, const Snapshot& from);
/// The first broken invariant; empty when all hold.
std::string broken_transactions(const Draft& draft);

}  // namespace walrus::metadata
