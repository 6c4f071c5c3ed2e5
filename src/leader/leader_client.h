// Sends requests to the leader of a partition's open segment, on any node; callers need not know which.
//
// Errors: after kNotLeader and kUnavailable nothing has happened: retry when the view has changed, or a little later.
// After kDetached nothing has happened either, but only another node can serve the request. kOutcomeUnknown: it may
// have happened. Any other error is the leader's response. Loop thread only.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "io/callback_guard.h"
#include "io/transport.h"
#include "leader/leader_table.h"

namespace walrus::leader {

/// The position of a batch among all batches that one queue sends to one partition; see peer.proto, Append.
struct StreamPosition {
  std::uint64_t stream = 0;
  std::uint64_t sequence = 0;
};

/// Where a batch was sent.
struct SentTo {
  PartitionId partition;
  NodeId leader;
  Epoch epoch;
  StreamPosition position;
  std::int64_t* append_time_ms = nullptr;  ///< as in AppendConditions
};

class LeaderClient {
 public:
  LeaderClient(LeaderTable& leaders, io::Transport& transport, metadata::MetadataClient& metadata, NodeId self)
      : leaders_(leaders), transport_(transport), metadata_(metadata), self_(self) {}

  NodeId self() const { return self_; }
  bool local(const metadata::PartitionInfo& partition) const { return partition.last().leader == self_; }

  /// Nothing unless this node leads the partition and serves readers with this `isolation`. No quorum confirms the
  /// result: a leader that was replaced a moment ago may have lower watermarks than its successor.
  std::optional<Watermarks> local_watermarks(const metadata::PartitionInfo& partition, Isolation isolation);

  struct Ends {
    Offset committed;
    Offset appended;
  };
  /// Not confirmed by a quorum. Nothing unless this node leads the partition. Also nothing if records are missing,
  /// since the partition then ends later.
  std::optional<Ends> local_ends(const metadata::PartitionInfo& partition);

  /// Sends a finished batch; see PartitionLeader::append. After kNotLeader or kUnavailable `batch` is unchanged and can
  /// be sent again. A leader on this node takes ownership of the bytes of a batch that it accepts. `done` may run
  /// before the call returns.
  void append(const metadata::PartitionInfo& partition, const std::shared_ptr<std::string>& batch,
              const AppendConditions& conditions, StreamPosition position, replication::SegmentLeader::AppendDone done);

  /// Asks another node what became of an append with an `outcome_wait`, which got kOutcomeUnknown: perhaps only the
  /// connection broke. `done` gets the first offset, kNotLeader if the batch is surely not stored, or kOutcomeUnknown:
  /// at the deadline, and when that node is lost.
  void ask_for_outcome(io::Loop& loop, const SentTo& sent, io::TimePoint deadline,
                       replication::SegmentLeader::AppendDone done);

  // These calls do what the methods of PartitionLeader with the same names do.
  void take(const metadata::PartitionInfo& partition, std::uint32_t max_records, std::size_t max_bytes,
            cursors::TakeDone done);
  void state(const metadata::PartitionInfo& partition, StateDone done);  ///< with this node's view
  void read(const metadata::PartitionInfo& partition, Offset from, std::size_t max_bytes, Isolation isolation,
            TailReadDone done, io::DiskClass disk_class = io::DiskClass::kReads);
  void await_end(const metadata::PartitionInfo& partition, Isolation isolation, Offset beyond, io::Duration max_wait,
                 WatermarksDone done);
  void find_end(const metadata::PartitionInfo& partition, Isolation isolation, storage::OffsetDone done);
  void group(const metadata::PartitionInfo& partition, cursors::GroupCall call, cursors::GroupDone done);
  void find_time(const metadata::PartitionInfo& partition, std::int64_t timestamp_ms, storage::OffsetDone done);
  using ProducersDone = std::move_only_function<void(Result<peer::ProducersReply>)>;
  void describe_producers(const metadata::PartitionInfo& partition, ProducersDone done);
  using TimeDone = std::move_only_function<void(Result<std::int64_t>)>;
  void find_max_time(const metadata::PartitionInfo& partition, TimeDone done);
  void await_appended(const metadata::PartitionInfo& partition, storage::OffsetDone done);

 private:
  /// Makes one call to the partition's leader. `ask_here(leader, done)` makes it on this node. For another node
  /// `fill(request)` adds its arguments to a request with the partition's address, and `read_reply(message)` parses the
  /// response.
  template <class Request, class Done, class AskHere, class Fill, class ReadReply>
  void ask(const metadata::PartitionInfo& partition, std::uint16_t type, Done done, AskHere ask_here, Fill fill,
           ReadReply read_reply, io::Duration timeout = limits::kCallTimeout);
  /// kUnavailable while the leader is marked down: a call to a frozen node would only time out. kDetached if this node
  /// is cut off from it.
  Status reachable(const metadata::PartitionInfo& partition) const;
  /// kDetached if the leader would wait in vain for its quorum.
  Status has_quorum(const metadata::PartitionInfo& partition) const {
    return metadata_.contact().serves(partition) ? Status() : fail(metadata::detached_error());
  }
  template <class Request>
  Request request_for(const metadata::PartitionInfo& partition) const;

  LeaderTable& leaders_;
  io::Transport& transport_;
  metadata::MetadataClient& metadata_;
  const NodeId self_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::leader
