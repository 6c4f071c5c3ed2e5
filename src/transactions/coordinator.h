// Executes the requests of transactional producers. It keeps no state, since Raft decides: any shard of any node can
// serve any transactional id. A call that takes an origin belongs to protocol v1; v2 is that of KIP-890.
//
// Failure: the errors of metadata/state/transactions/transaction_table.h, and of a proposal. Every call may be
// repeated. Loop thread only.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/flow_set.h"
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
  io::Flow<Result<metadata::ProducerEpoch>> init(const Producer& producer, bool resumes, std::uint32_t timeout_ms,
                                                 const Origin& origin);
  /// Completes once the producer's earlier transactions have their markers in these partitions. Those transactions had
  /// the same epoch, so a leader that has not seen their end would put the next batch into them. kOverloaded if that
  /// takes too long.
  io::Flow<Status> add_partitions(Producer producer, Partitions partitions, Origin origin);
  io::Flow<Status> add_group(const Producer& producer, std::string group, const Origin& origin);
  /// The outcome is durable when the flow ends; the markers follow. Without an origin the epoch is raised.
  io::Flow<Result<metadata::ProducerEpoch>> end(const Producer& producer, bool commit,
                                                const std::optional<Origin>& origin);
  /// For an operator: aborts the whole transaction, and fences its producer.
  io::Flow<Status> abort(const metadata::ListedTransaction& transaction);

  /// Before batches are written: a ticket for each of their partitions, or kInvalidTransactionState for a partition
  /// that is not in the producer's open transaction. With `adds` (v2) missing partitions are added. This is on the path
  /// of each transactional batch, and usually `done` runs before the call returns.
  void admit(const Producer& producer, const Partitions& partitions, bool adds,
             std::move_only_function<void(Tickets)> done);

 private:
  ChangeProposer::Change addition(const Producer& producer, const Partitions& partitions,
                                  const std::optional<Origin>& origin) const;
  io::Flow<Result<metadata::ProducerEpoch>> propose(ChangeProposer::Change change);
  /// As propose(), for a change that leaves the producer as it is.
  io::Flow<Status> apply(ChangeProposer::Change change);
  io::Flow<Result<Tickets>> await_tickets(Producer producer, Partitions partitions, bool adds);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  ChangeProposer& proposer_;
  io::FlowSet admissions_;
};

}  // namespace walrus::transactions
