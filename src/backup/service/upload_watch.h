// When a node reads uploads back (docs/internals/adr/0089): before their segments are evicted, after a read from the
// bucket has failed, and in the scrub of the bucket. The lowest node that is up runs that scrub, and looks for lost
// records that were put back. The metadata has the scrub's progress, so a round survives restarts.
//
// Failure: the outcome is reported, and the work is tried again. It works from its construction on. Loop thread only.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>

#include "backup/service/context.h"
#include "io/rate_limit.h"

namespace walrus::backup {

class UploadWatch {
 public:
  using Report = std::function<void(const std::string& work, const Status& outcome)>;
  using ReadBackDone = std::move_only_function<void(Result<metadata::Version>)>;

  /// `context` outlives the watch.
  UploadWatch(const Context& context, Report report);

  /// Gives a version of the metadata in which the segment's upload was whole. One at a time; kOverloaded otherwise.
  void read_back(storage::SegmentKey key, ReadBackDone done);
  void note_failed_read(storage::SegmentKey key, Offset from);
  /// The next round to finish reads every upload after this call. Any thread.
  void request_scrub() { ++scrub_requests_; }
  /// A round runs or is requested. Any thread.
  bool scrubs(const metadata::View& view) const;

 private:
  bool is_lowest_node(const metadata::View& view) const;
  io::Flow<Status> check_failed_read(storage::SegmentKey key, Offset from);
  io::Flow<Result<metadata::Version>> check_for_eviction(storage::SegmentKey key);
  io::Flow<> check_failed_reads();
  io::Flow<> keep_rechecking();
  io::Flow<> keep_scrubbing();
  io::Flow<Status> scrub(metadata::BucketScrub round);
  /// False if the time to save the progress has come first.
  io::Flow<Result<bool>> scrub_partition(metadata::PartitionPtr partition, metadata::BucketScrub& round,
                                         io::TimePoint until);

  const Context& context_;
  const Report report_;
  io::RateLimit scrub_limit_{context_.options.bytes_per_second};
  std::map<storage::SegmentKey, Offset> failed_reads_;
  io::TimePoint read_back_at_ = {};
  std::atomic<std::uint64_t> scrub_requests_ = 0;  // that the metadata does not have yet
  std::atomic<metadata::Version> scrub_requested_at_ = 0;
  io::RunningFlow reading_back_;
  io::RunningFlow checking_failures_;
  io::RunningFlow rechecking_;
  io::RunningFlow scrubbing_;
};

}  // namespace walrus::backup
