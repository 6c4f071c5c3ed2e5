// Finds out what became of appends whose leader could not tell: no quorum responded in time, or the leader was
// replaced. This serves clients that would send such a batch again, and so store it twice (docs/internals/adr/0025).
//
// A segment has the records of one leader alone. So a batch is stored if that leader commits it after all, or if the
// segment is sealed at or past its end; it never will be if the segment is sealed before. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <vector>

#include "metadata/metadata_client.h"
#include "replication/segment_leader.h"

namespace walrus::leader {

class AppendOutcomes {
 public:
  struct Append {
    PartitionId partition;
    SegmentId segment;
    Offset first;
    Offset end;
    std::size_t min_replicas = 1;  ///< on fewer replicas the batch does not count as stored
    io::TimePoint deadline;
  };
  /// The high watermark of the leader that appended the batch; nothing once that leader has ended.
  using GetHighWatermark = std::move_only_function<std::optional<Offset>()>;

  AppendOutcomes(io::Loop& loop, metadata::MetadataClient& metadata) : loop_(loop), metadata_(metadata) {}

  /// `done` gets the first offset; kNotLeader when the batch is surely not stored; `unknown` at the deadline, or once
  /// this node is detached.
  void await(const Append& append, GetHighWatermark high_watermark, Error unknown,
             replication::SegmentLeader::AppendDone done);
  /// Completes the appends whose outcome is known by now.
  void check();
  /// Completes all waiting appends. Later calls of await() fail at once with `unknown`.
  void stop();

 private:
  struct Waiting {
    Append append;
    GetHighWatermark high_watermark;
    Error unknown;
    replication::SegmentLeader::AppendDone done;
  };
  /// The result of the append; nothing while it has to go on waiting.
  std::optional<Result<Offset>> outcome_of(Waiting& waiting, const metadata::View& view) const;
  void check_later();

  io::Loop& loop_;
  metadata::MetadataClient& metadata_;
  std::vector<Waiting> waiting_;
  io::Timer next_check_;
  bool stopped_ = false;
};

}  // namespace walrus::leader
