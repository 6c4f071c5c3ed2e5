// Finds what this shard has to upload, and runs a few uploads at a time. A sealed segment is uploaded by its first
// holder that reaches the bucket, an open one by its leader up to the cut of the checkpoint in flight. Small tails
// share an object. Segments of another timeline are copied last.
//
// Failure: the outcome is reported, and the segment is tried again after a pause. Loop thread only.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "backup/service/context.h"
#include "backup/service/shared_object.h"
#include "base/retry_delay.h"
#include "io/rate_limit.h"
#include "leader/leader_client.h"
#include "sealed/sealed_reader.h"

namespace walrus::backup {

/// The parts of a shard's broker that this module uses.
struct ShardParts {
  sealed::SealedReader& reader;
  leader::LeaderClient& leader;
  std::function<bool(std::string_view partition)> owns;
  /// The partition's producer snapshot in its stored form, as of this offset or a later one.
  std::function<io::Flow<Result<std::string>>(PartitionId, Offset min_end)> producers;
};

class Uploader {
 public:
  Uploader(const Context& context, const ShardParts& shard, ReportOutcome report);

  /// At least one batch with the record at this offset, or an error.
  void read(storage::SegmentKey key, Offset from, std::size_t max_bytes, storage::BatchesDone done);

 private:
  struct Failure {
    RetryDelay delay{std::chrono::seconds(2), std::chrono::minutes(5)};
    io::TimePoint retry_at;
    Error error = {};
  };

  /// What a scan has found.
  struct Found {
    // Compacted topics come first, because the cleaner may wait for their uploads.
    std::multimap<std::pair<bool, Epoch>, storage::SegmentKey> uploads;
    std::deque<storage::SegmentKey> copies;
    std::set<storage::SegmentKey> failing;  // segments that are still due, and may have a Failure
  };
  /// A partition's evicted segments from `first` up to `end` are in copied_timeline_.
  struct Copied {
    SegmentId first;
    SegmentId end;
  };

  io::Flow<> keep_scanning();
  io::Flow<> find_work(metadata::ViewPtr view);
  /// True if the segment was added to the work.
  bool consider(const metadata::View& view, const metadata::PartitionInfo& partition,
                const metadata::SegmentInfo& segment, Found& found) const;
  void find_copies(const metadata::View& view, const metadata::PartitionInfo& partition, Found& found);
  /// Up to where this node has to upload the segment now.
  std::optional<Offset> due_end(const metadata::View& view, const metadata::PartitionInfo& partition,
                                const metadata::SegmentInfo& segment) const;
  io::Flow<> work(std::deque<storage::SegmentKey>& queue);
  /// Nothing if the segment's tail waits in shared_ now.
  io::Flow<std::optional<Status>> upload(storage::SegmentKey key);
  io::Flow<> write_shared();
  /// False if the upload has failed.
  bool finish(storage::SegmentKey key, const Status& outcome);
  io::Flow<Error> explain(metadata::PartitionPtr partition, const metadata::SegmentInfo& segment, Error error);
  void keep_index(storage::SegmentKey key, SharedBytes index);

  const Context& context_;
  const ShardParts& shard_;
  const ReportOutcome report_;
  io::RateLimit limit_;
  metadata::ViewPtr scanned_;
  metadata::Cuts cuts_;  // the cuts in scanned_
  std::deque<storage::SegmentKey> queue_;
  std::deque<storage::SegmentKey> inherited_;
  std::set<storage::SegmentKey> running_;
  std::map<storage::SegmentKey, Failure> failures_;
  bool reported_failure_ = false;
  std::uint64_t copied_timeline_ = 0;
  std::map<PartitionId, Copied> copied_;
  SharedObject shared_;
  bool shared_grows_ = false;                           // a tail was added since the last scan
  std::map<storage::SegmentKey, SharedBytes> indexes_;  // indexes of the last uploads of open segments
  std::size_t index_bytes_ = 0;
  io::RunningFlow scans_;
  io::RunningFlow sharing_;
  std::array<io::RunningFlow, 8> workers_;
  io::RunningFlow copier_;
};

}  // namespace walrus::backup
