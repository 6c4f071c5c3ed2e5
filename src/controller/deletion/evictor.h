// Evicts the segments that eviction.h chooses: the Raft leader those past their local retention, and each node its
// oldest ones while its disk is too full. A round waits for a claim of the timeline. It then has each upload read back,
// just before it proposes that the replicas be deleted.
//
// Failure: the segment stays on the nodes, and a later round tries again. Node loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "controller/deletion/eviction.h"
#include "io/flow.h"
#include "metadata/metadata_client.h"

namespace walrus::controller {

class Evictor {
 public:
  struct Bucket {
    /// How many bytes should leave this node's disk.
    std::function<std::uint64_t()> excess_bytes;
    /// Reads the segment's upload. Gives a version of the metadata in which that upload was whole.
    std::function<io::Flow<Result<metadata::Version>>(PartitionId, SegmentId)> read_back;
  };

  /// The references outlive the evictor.
  Evictor(io::Loop& loop, metadata::MetadataClient& metadata, const PassedTime& time, NodeId self, Bucket bucket)
      : loop_(loop), metadata_(metadata), time_(time), self_(self), bucket_(std::move(bucket)) {}

  /// Begins a round if one is due.
  void tick(const metadata::ViewPtr& view, bool leads_raft);

 private:
  io::Flow<> run_round(metadata::ViewPtr view, bool leads_raft);
  /// False until a claim that began after the first such call is confirmed.
  io::Flow<bool> has_claim();
  io::Flow<> evict(std::vector<Evictable> segments);

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  const PassedTime& time_;
  const NodeId self_;
  const Bucket bucket_;
  io::TimePoint next_round_{};
  std::optional<metadata::Version> due_since_;  // set while a round waits for a claim
  io::RunningFlow round_;
};

}  // namespace walrus::controller
