// Finds segments on a node's disk that its metadata has never had. A partition or a segment is committed before any
// node writes it, and ids only rise. So such a segment either comes from entries that this node's Raft log has yet to
// get, or proves that the log has lost its end. In the second case the node must not go on: the ids would be given
// again, and the old records would be served, cut and deleted as those of the new partitions and segments
// (docs/internals/adr/0053-only-a-recorded-removal-deletes.md).
#pragma once

#include <span>
#include <string>
#include <vector>

#include "base/result.h"
#include "io/file.h"
#include "io/flow.h"
#include "io/loop.h"
#include "metadata/metadata_client.h"
#include "metadata/state/view.h"
#include "storage/segment.h"

namespace walrus::node {

/// The segments whose ids the view has not given yet. Any thread.
std::vector<storage::SegmentKey> unknown_segments(const metadata::View& view,
                                                  std::vector<storage::SegmentKey> segments);

/// The kCorrupt for the node's `directory`, with the remedy. Any thread.
Error metadata_too_old(const std::string& directory, const std::string& what_is_unknown);
/// REQUIRES: `unknown` is not empty.
Error metadata_too_old(const std::string& directory, std::span<const storage::SegmentKey> unknown);

/// For each partition of the view, the last of the `segments` that the view knows. REQUIRES: `segments` is sorted. Any
/// thread.
std::vector<storage::SegmentKey> newest_known_segments(const metadata::View& view,
                                                       std::span<const storage::SegmentKey> segments);

/// The segments on a node's disk at its start, as its own Raft log sees them.
struct StoredSegments {
  std::vector<storage::SegmentKey> unknown;
  std::vector<storage::SegmentKey> newest_known;
};

/// Waits until the view has all that the cluster has committed. Ends the process if the view still lacks an unknown
/// segment. Logs the segments that only this node's Raft log has known: the other nodes went on without it
/// (docs/internals/adr/0059). On the loop of `metadata`.
io::Flow<> expect_cluster_to_know(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata,
                                  std::string directory, StoredSegments segments);

}  // namespace walrus::node
