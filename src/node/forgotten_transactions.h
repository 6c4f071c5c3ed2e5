// Finds transactions that a node's segments have and its metadata has not. Raft commits each step of a transaction
// before a leader appends its batch or marker. So on the only voter, such a transaction proves that the Raft log has
// lost its end. The node must not go on: it would serve aborted records to committed readers, or abort committed ones.
//
// Only the batches that were still in the write-ahead log are compared. A longer loss is revealed by the witness of the
// Raft log (docs/internals/adr/0057). Pure; any thread.
#pragma once

#include <string>

#include "metadata/state/view.h"
#include "storage/logged_transactions.h"

namespace walrus::node {

/// The name of a partition with such a transaction; empty if there is none.
std::string find_forgotten_transaction(const metadata::View& view, const storage::LoggedTransactions& logged);

}  // namespace walrus::node
