// Shows operators the transactions that block committed readers, and aborts one. Failure and threads as in call.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "admin/call.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::admin {

struct OpenTransactions {
  std::uint64_t count = 0;
  std::int64_t oldest_age_ms = 0;
};
OpenTransactions open_transactions(const metadata::View& view, std::int64_t now_ms);

/// Points into a view.
struct UnfinishedTransaction {
  const metadata::TransactionalId* id = nullptr;
  const metadata::Transaction* transaction = nullptr;
  std::int64_t begun_ms = -1;                           ///< -1 once a later transaction of the id has begun
  std::vector<metadata::PartitionPtr> partitions = {};  ///< the first few that the caller may describe
};
struct TransactionPage {
  std::vector<UnfinishedTransaction> transactions;
  std::size_t total = 0;
};
/// The oldest unfinished transactions whose ids the caller may describe; with a `topic`, those in it.
TransactionPage list_transactions(const Call& call, const metadata::View& view, std::string_view topic = {});

/// Also fences the producer. kNotFound unless the id has an open transaction, with that `serial` if one is given.
io::Flow<Status> abort_transaction(Call call, std::string transactional_id, std::optional<std::uint64_t> serial);

}  // namespace walrus::admin
