// Proposes the changes of transactions that come from one shard, many in one command. Changes need no order: the state
// machine refuses one that comes late.
//
// Failure: the errors of the change (metadata/state/transactions/transaction_table.h) and of a proposal. Every change
// may be repeated. Loop thread only; `done` never runs before the call returns.
#pragma once

#include <deque>
#include <functional>
#include <string_view>
#include <vector>

#include "io/callback_guard.h"
#include "metadata/metadata_client.h"
#include "metadata/state/transactions/transactions.h"

namespace walrus::transactions {

class ChangeProposer {
 public:
  using Change = metadata::ChangeTransactions::Change;
  /// After Init and End: the producer of the transactional id from then on.
  using Done = std::move_only_function<void(Result<metadata::ProducerEpoch>)>;

  ChangeProposer(io::Loop& loop, metadata::MetadataClient& metadata) : loop_(loop), metadata_(metadata) {}

  void propose(Change change, Done done);
  /// For a change that nobody waits for: it joins the next command, and causes one only after a few milliseconds.
  void propose_later(Change change, Done done);

 private:
  struct Queued {
    Change change;
    std::size_t bytes = 0;
    Done done;
  };

  void enqueue(Change change, Done done);
  void send_soon();
  void send();
  void on_applied(std::vector<Done> waiting, const Result<metadata::Applied>& applied);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  std::deque<Queued> queue_;
  std::size_t queued_bytes_ = 0;
  std::size_t in_flight_ = 0;  // commands
  bool due_ = false;           // the queue is sent as soon as possible
  io::Timer later_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::transactions
