// Makes one node the whole cluster, when the disks of a majority of the voters are gone permanently
// (docs/internals/adr/0024).
//
// It applies every intact entry of the node's Raft log, removes every other node, abandons the data that only they had,
// and stores the result as a snapshot. The rename of that file is the commit point: before it only the term has
// changed, and `find_later_segments` may have replayed the WALs, as a start does. No record is deleted. REQUIRES: the
// node does not run. Blocking; any thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "io/file.h"
#include "metadata.pb.h"
#include "metadata/service/segment_adoption.h"
#include "metadata/state/view.h"

namespace walrus::metadata {

/// The lost nodes may have been ahead. Their indexes live on as epochs and as ids of producers, and must not be
/// assigned again, so the new cluster skips this number of indexes.
inline constexpr std::uint64_t kSkippedIndexes = 100'000'000;

/// The first Raft id of a disk. Ids are never reused: a new disk is a new member.
inline RaftId raft_id_of(const Uuid& disk) {
  const std::uint64_t mixed = disk.low() ^ (disk.high() * 0x9e3779b97f4a7c15u);
  return RaftId(mixed == 0 ? 1 : mixed);
}

struct NewClusterOptions {
  std::string directory;   ///< the node's raft/
  std::string witness;     ///< the path of the witness file, which is removed
  std::string quarantine;  ///< a damaged log is moved here; an intact log is removed
  NodeId self;
  /// Called only if the cluster has a single node. Returns the files of the partitions that have segments which the
  /// view does not know.
  std::function<Result<std::map<PartitionId, SegmentContents>>(const View&)> find_later_segments;
  /// Returns the partitions whose files here have a batch of a transaction, or a compacted segment. Called if Raft
  /// entries are lost, since only the lost entries may have shown that.
  std::function<Result<std::set<PartitionId>>()> find_transactions_and_compaction;
};

struct NewCluster {
  ViewPtr stored;                   ///< the state as Raft's files had it
  ViewPtr continued;                ///< that state with the adopted segments
  std::vector<std::string> damage;  ///< one sentence for each fault in Raft's files
  bool lacks_entries = false;       ///< those faults have cost entries of the log, or may have
  std::vector<TopicPtr> left_out;   ///< the topics that the lost entries are needed for; their files stay
};

/// kRefused when the node is no member.
Result<NewCluster> force_new_cluster(io::Disk& disk, const NewClusterOptions& options);

/// Writes the raft/ of the only node of a restored `state`.
Status found_cluster(io::Disk& disk, const std::string& directory, const Snapshot& state);

}  // namespace walrus::metadata
