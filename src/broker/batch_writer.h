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
#include "broker/requests.h"
#include "broker/shard_directory.h"
#include "io/loop.h"
#include "storage/checked_batch.h"

namespace walrus::broker {

/// A Kafka client's batch, with the conditions that its header states.
FinishedBatch finished_batch(storage::CheckedBatch batch);

class BatchWriter {
 public:
  struct Write {
    std::string partition;  ///< its name: "logs", or "logs#3" for its partition 3
    FinishedBatch batch;    ///< write() sets its `done` and `client`
  };
  /// The offset of each batch's first record, in the order of the writes.
  using Done = std::move_only_function<void(std::vector<Result<Offset>>)>;

  BatchWriter(io::Loop& loop, const ShardDirectory& directory) : loop_(loop), directory_(directory) {}

  /// `done` runs after the call has returned. Throttled batches are dropped when `client` expires.
  void write(std::vector<Write> writes, Done done, std::optional<std::weak_ptr<const ClientHandle>> client = {});

 private:
  io::Loop& loop_;
  const ShardDirectory& directory_;
};

}  // namespace walrus::broker
