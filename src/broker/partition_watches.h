// Tells the clients of one shard when partitions change that they have read to the end. A fetch session keeps a watch
// between its requests, and so need not visit the partition until then.
//
//   add() … flush() → PartitionTails::watch() on the partition's shard → `moved`, on this loop
//
// Each way takes one message for all watches that are ready together. Loop thread only.
#pragma once

#include <memory>
#include <vector>

#include "base/ids.h"
#include "broker/shard_directory.h"
#include "io/loop.h"
#include "metadata/state/view.h"

namespace walrus::broker {

class PartitionWatches {
 public:
  /// The watch ends with this handle.
  using Handle = std::shared_ptr<const void>;

  PartitionWatches(io::Loop& loop, const ShardDirectory& directory) : loop_(loop), directory_(directory) {}

  /// `moved` runs once: when the high watermark is past `end`, when the metadata of the partition is no longer
  /// `partition`, or spuriously. That includes what has happened before the call. It must own nothing, since another
  /// thread may destroy it. Nothing begins before flush().
  Handle add(metadata::PartitionPtr partition, Offset end, io::Task moved);
  void flush();

 private:
  class Watch;
  class Outbox;
  struct Added {
    metadata::PartitionPtr partition;
    Offset end;
    std::weak_ptr<Watch> watch;
  };
  struct OfShard {
    std::shared_ptr<Outbox> outbox;
    std::vector<Added> added;
  };

  io::Loop& loop_;
  const ShardDirectory& directory_;
  std::vector<OfShard> shards_;  // sized at first use, when the directory is complete
};

}  // namespace walrus::broker
