// Writes whole record batches to partitions on any shard and with any leader, for clients that build their own batches.
// They follow the same path as a PUT: PutQueue → LeaderClient → PartitionLeader.
//
// Happy path: write() passes the batches to the shards of their partitions, in one message for each shard. When all are
// durable on a quorum, `done` gets their offsets on the loop of the caller. Batches of one caller for one partition are
// written in the order of the calls.
//
// Failure: each batch has its own result; see the error table in docs/reference/errors.md for whether a failed batch
// may have been written. Loop thread only.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/transaction.h"
#include "broker/shard_directory.h"
#include "io/loop.h"
#include "storage/checked_batch.h"

namespace walrus::broker {

class BatchWriter {
 public:
  struct Write {
    std::string partition;  ///< its name: "logs", or "logs#3" for its partition 3
    storage::CheckedBatch batch;
    io::Duration outcome_wait{0};  ///< how long to try to resolve an unknown outcome before reporting it
    bool needs_min_insync = true;  ///< refused while the partition has fewer replicas than its min.insync.replicas
    PartitionId id = {};           ///< kTopicNotFound if the partition was re-created since; none: any
    TransactionTicket transaction = {};  ///< of a transactional batch; see transactions::Coordinator::admit()
  };
  /// The offset of each batch's first record, in the order of the writes.
  using Done = std::move_only_function<void(std::vector<Result<Offset>>)>;
  /// Expires when the client's connection is closed.
  using Client = std::weak_ptr<const void>;

  BatchWriter(io::Loop& loop, const ShardDirectory& directory) : loop_(loop), directory_(directory) {}

  /// `done` runs after the call has returned. Throttled batches are dropped when `client` expires.
  void write(std::vector<Write> writes, Done done, std::optional<Client> client = {});

 private:
  io::Loop& loop_;
  const ShardDirectory& directory_;
};

}  // namespace walrus::broker
