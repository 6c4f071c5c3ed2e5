// Limits which segments a loss of promises, or of a part of a WAL, can affect (docs/internals/adr/0055).
//
// Recovery knows that promises were lost, but not of which segments: a follower may have promised for a segment that
// its own metadata has not seen yet. So the node asks the cluster, with a barrier. Every segment that was opened up to
// that version is suspect here, and until the barrier returns all are. Later segments are sound.
//
// The version is kept in a file, which recovery removes at the next loss. Without that file the node asks again.
#pragma once

#include <atomic>
#include <string>

#include "io/file.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"
#include "storage/segment.h"

namespace walrus::node {

class LostPromises {
 public:
  /// For a node whose recovery has reported a loss. Node loop only; the references outlive this object.
  void find_bound(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata, const std::string& directory);
  /// Writes the file again, if the bound is known. Node loop only.
  Status save(io::Disk& disk, const std::string& directory) const;
  /// `view` may lag behind the segment. Any thread.
  bool is_newer(const metadata::View& view, storage::SegmentKey key) const;

 private:
  io::Flow<> ask_cluster(io::Loop& loop, io::Disk& disk, metadata::MetadataClient& metadata, std::string directory);

  std::atomic<metadata::Version> bound_ = 0;  // 0: not known
  io::RunningFlow asking_;
};

}  // namespace walrus::node
