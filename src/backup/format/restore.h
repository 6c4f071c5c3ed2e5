// Makes the metadata of a new cluster of one node from a checkpoint. It downloads no record.
//
// A restore writes its holds, and then reads the checkpoint again; a sweep deletes checkpoints, and then looks for
// holds. So if the old cluster still runs, one of the two sees the other.
#pragma once

#include <string>
#include <vector>

#include "backup/format/choice.h"
#include "base/ids.h"

namespace walrus::backup {

struct RestoreOptions {
  Choice choice = {};
  std::string location = {};
  bool drill = false;  ///< neither the restore nor the new cluster writes to the bucket
  bool again = false;  ///< even if the bucket shows that this restore was done before
  NodeId node;
  Uuid disk_id;
  std::string peer_address = {};
  std::uint64_t random = 1;  ///< not 0; the new timeline, and half of the new cluster id
  std::int64_t now_ms = 0;
};

/// Pure. The result has passed all invariants of the metadata.
Result<metadata::Snapshot> restored_cluster(const metadata::StoredCheckpoint& checkpoint,
                                            const RestoreOptions& options);

struct Restored {
  CheckpointName name;
  metadata::Snapshot state;  ///< for metadata::found_cluster()
  std::int64_t recovery_point_ms = 0;
  std::vector<std::string> behind = {};  ///< partitions that end before the recovery point
  bool is_damaged = false;               ///< the checkpoint needs an object that is known to be lost
};
io::Flow<Result<Restored>> restore_cluster(object_store::Bucket& bucket, RestoreOptions options);

}  // namespace walrus::backup
