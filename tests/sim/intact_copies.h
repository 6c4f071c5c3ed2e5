// Knows which disks have an intact copy of a sealed segment, by comparing their durable bytes with the segment's. It
// asks no node. So it can damage the replicas on any nodes, down to the last intact one, and check that this one is
// never erased (I13).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "tests/sim/sim_cluster.h"

namespace walrus::sim {

class IntactCopies {
 public:
  explicit IntactCopies(SimCluster& cluster) : cluster_(cluster) {}

  /// Damages all replicas of a sealed segment but one, or fewer, as `choice` picks. The one that stays is not on
  /// `bad_disk`, which other faults may hit. Returns what it did, in words; empty if no segment has such a replica.
  std::string damage_some_segment(std::uint64_t choice, NodeId bad_disk);
  /// True if each segment that was damaged has an intact replica on a holder other than `node`.
  bool can_spare(NodeId node) const;

  /// A segment that was damaged, and that no disk has intact any more, in words; empty if there is none.
  /// `seen` is the newest view of any node, since one that has stopped may have deleted files by it.
  std::string erased(const metadata::View& seen) const;
  /// A segment that was damaged, and a holder whose replica of it is not intact, in words; empty if there is none.
  std::string unhealed() const;

 private:
  struct Content {
    std::string name;
    std::vector<std::string> batches;
    std::size_t bytes = 0;
  };

  /// Null once the nodes no longer need to keep the segment.
  const metadata::SegmentInfo* find(const metadata::View& view, storage::SegmentKey key) const;
  bool learn_content(const metadata::PartitionInfo& partition, const metadata::SegmentInfo& segment, NodeId from);
  bool is_in_file(NodeId node, storage::SegmentKey key) const;
  /// A new replica has some batches only in its write-ahead log.
  bool is_on_disk(NodeId node, storage::SegmentKey key) const;

  SimCluster& cluster_;
  std::map<storage::SegmentKey, Content> damaged_;
};

}  // namespace walrus::sim
