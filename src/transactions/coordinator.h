// Executes the requests of transactional producers. It keeps no state, since Raft decides: any shard of any node can
// serve any transactional id. A call that takes an origin belongs to protocol v1; v2 is that of KIP-890.
//
// Failure: the errors of metadata/state/transactions/transaction_table.h, and of a proposal. Every call may be
// repeated. Loop thread only; `done` may run before the call returns.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "transactions/change_proposer.h"

namespace walrus::transactions {

class Coordinator {
 public:
  using Producer = metadata::TransactionalProducer;
  using Origin = metadata::RequestOrigin;
  using Partitions = std::vector<PartitionId>;
  using Tickets = std::vector<Result<TransactionTicket>>;

  /// All arguments outlive the coordinator.
  Coordinator(io::Loop& loop, metadata::MetadataClient& metadata, ChangeProposer& proposer)
      : loop_(loop), metadata_(metadata), proposer_(proposer) {}

  /// Aborts the open transaction and gives the next epoch. Without `resumes` the caller is a new instance, and only its
  /// transactional id counts.
  void init(const Producer& producer, bool resumes, std::uint32_t timeout_ms, const Origin& origin,
            ChangeProposer::Done done);
  /// Completes once the producer's earlier transactions have their markers in these partitions. Those transactions had
  /// the same epoch, so a leader that has not seen their end would put the next batch into them. kOverloaded if that
  /// takes too long.
  void add_partitions(const Producer& producer, Partitions partitions, const Origin& origin, io::Done done);
  void add_group(const Producer& producer, std::string group, const Origin& origin, io::Done done);
  /// The outcome is durable when `done` runs; the markers follow. Without an origin the epoch is raised.
  void end(const Producer& producer, bool commit, const std::optional<Origin>& origin, ChangeProposer::Done done);
  /// For an operator: aborts the whole transaction, and fences its producer.
  void abort(const metadata::ListedTransaction& transaction, io::Done done);

  /// Before batches are written: a ticket for each of their partitions, or kInvalidTransactionState for a partition
  /// that is not in the producer's open transaction. With `adds` (v2) missing partitions are added.
  void admit(const Producer& producer, const Partitions& partitions, bool adds,
             std::move_only_function<void(Tickets)> done);

 private:
  ChangeProposer::Change addition(const Producer& producer, const Partitions& partitions,
                                  const std::optional<Origin>& origin) const;
  void propose(ChangeProposer::Change change, io::Done done);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  ChangeProposer& proposer_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::transactions
