#include "backup/service/uploader.h"

#include <fmt/core.h>

#include <algorithm>

#include "backup/service/segment_upload.h"
#include "base/code_probe.h"
#include "metadata/state/backup/backup_claims.h"

namespace walrus::backup {
namespace {

constexpr auto kScanInterval = std::chrono::milliseconds(200);
constexpr auto kPauseAfterFailure = std::chrono::seconds(2);
constexpr int kScanPauseFactor = 100;  // scans take at most 1 % of the loop's time

NodeId uploader_of(const metadata::View& view, const metadata::PartitionInfo& partition,
                   const metadata::SegmentInfo& segment) {
  if (!segment.sealed() || segment.remote()) return partition.last().leader;
  const auto holder =
      std::ranges::find_if(segment.replicas, [&](NodeId node) { return metadata::reaches_bucket(view, node); });
  return holder != segment.replicas.end() ? *holder : NodeId();
}

/// The copy of a segment that no node holds is uploaded already, or there is no room to record it.
bool waits_for_claim(const metadata::BackupState& state, PartitionId partition, SegmentId segment) {
  return state.copies_size() >= metadata::kMaxUnconfirmedCopies ||
         std::ranges::any_of(state.copies(), [&](const metadata::Upload& copy) {
           return copy.partition() == partition.value() && copy.segment() == segment.value();
         });
}

}  // namespace

Uploader::Uploader(const Context& context, const ShardParts& shard, ReportOutcome report)
    : context_(context),
      shard_(shard),
      report_(std::move(report)),
      limit_(context.options.bytes_per_second),
      scanned_(metadata::View::empty()) {
  timer_ = context_.loop.after(kScanInterval, [this] { scan(); });
}

void Uploader::scan() {
  const io::TimePoint began = context_.loop.now();
  const metadata::ViewPtr view = context_.metadata.view();
  const bool same = view->same_partitions(*scanned_) && &view->backup() == &scanned_->backup() &&
                    &view->nodes() == &scanned_->nodes();
  scanned_ = view;
  if (!same || !failures_.empty()) find_work(*view);
  timer_ = context_.loop.after(
      kScanInterval + kScanPauseFactor * std::min<io::Duration>(context_.loop.now() - began, kScanInterval / 10),
      [this] { scan(); });
  if (std::exchange(reported_failure_, !failures_.empty()) || reported_failure_) {
    report_(failures_.empty() ? Status() : fail(failures_.begin()->second.error));
  }
  for (io::RunningFlow& worker : workers_) {
    if (!worker.in_flight() && !queue_.empty()) worker.start(work(queue_));
  }
  if (!copier_.in_flight() && !inherited_.empty()) copier_.start(work(inherited_));
}

void Uploader::find_work(const metadata::View& view) {
  cuts_ = metadata::cuts_of(view);
  queue_.clear();
  inherited_.clear();
  auto failed = std::exchange(failures_, {});
  std::multimap<std::pair<bool, Epoch>, storage::SegmentKey> due;  // the cleaner may wait for compacted topics
  for (const metadata::PartitionPtr& partition : all_partitions(view)) {
    if (!shard_.owns(partition->name)) continue;
    for (const metadata::SegmentInfo& segment : partition->segments) {
      if (!due_end(view, *partition, segment)) continue;
      const storage::SegmentKey key{partition->id, segment.id};
      const auto failure = failures_.insert(failed.extract(key));
      if (running_.contains(key) || (failure.inserted && context_.loop.now() < failure.position->second.retry_at)) {
        continue;
      }
      segment.remote() ? inherited_.push_back(key)
                       : void(due.emplace(std::pair(!partition->topic->options.compacted, segment.epoch), key));
    }
  }
  for (const auto& [rank, key] : due) queue_.push_back(key);
}

std::optional<Offset> Uploader::due_end(const metadata::View& view, const metadata::PartitionInfo& partition,
                                        const metadata::SegmentInfo& segment) const {
  const metadata::BackupState& state = view.backup().state;
  if (segment.fully_uploaded() && segment.upload->timeline() == state.timeline()) return std::nullopt;
  if (segment.remote() && waits_for_claim(state, partition.id, segment.id)) return std::nullopt;
  Offset end = segment.end;
  if (!segment.sealed()) {
    const auto after = cuts_.upper_bound({partition.id, segment.epoch});  // an earlier leader may have reported it
    if (after == cuts_.begin() || std::prev(after)->first.first != partition.id) return std::nullopt;
    end = std::prev(after)->second;
    if (end == segment.uploaded_end()) return std::nullopt;
  }
  const NodeId self = context_.options.self;
  const bool may_write =
      !state.drill() && state.location() == context_.options.location && metadata::reaches_bucket(view, self);
  return end > segment.base && may_write && uploader_of(view, partition, segment) == self ? std::optional(end)
                                                                                          : std::nullopt;
}

io::Flow<> Uploader::work(std::deque<storage::SegmentKey>& queue) {
  while (!queue.empty()) {
    const storage::SegmentKey key = queue.front();
    queue.pop_front();
    running_.insert(key);
    const Status uploaded = co_await upload(key);
    running_.erase(key);
    scanned_ = metadata::View::empty();  // a scan meanwhile has passed over this segment
    if (uploaded || uploaded.error().code == ErrorCode::kConflict) {
      failures_.erase(key);
      continue;
    }
    ++context_.counters.failures;
    Failure& failure = failures_[key];
    failure.retry_at = context_.loop.now() + failure.delay.next();
    failure.error = uploaded.error();
    co_await io::delay(context_.loop, kPauseAfterFailure);
  }
}

io::Flow<Status> Uploader::upload(storage::SegmentKey key) {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->segments.find(key.segment) : nullptr;
  const auto end = segment != nullptr ? due_end(*context_.metadata.view(), *partition, *segment) : std::nullopt;
  if (!end) co_return Status();
  code_probe<"an upload continues after its segment was transferred">(segment->transferred() && segment->upload);
  code_probe<"a segment that only the bucket has is copied to a new timeline">(segment->remote());
  SegmentUpload upload(context_, limit_, key.partition, *segment, *end, std::bind_front(&Uploader::read, this, key));
  Status uploaded = co_await upload.run();
  if (!uploaded) {
    Error& error = uploaded.error();
    error.detail = fmt::format("partition {} segment {}: {}", key.partition, key.segment,
                               error.detail.empty() ? error.message() : error.detail);
  }
  co_return uploaded;
}

void Uploader::read(storage::SegmentKey key, Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->segments.find(key.segment) : nullptr;
  if (segment == nullptr || (segment->sealed() && from >= segment->end)) return done(fail(ErrorCode::kConflict));
  if (segment->sealed()) return shard_.reader.read_sealed(*partition, *segment, from, max_bytes, std::move(done));
  shard_.leader.read(*partition, from, max_bytes, Isolation::kReadUncommitted,
                     [done = std::move(done)](Result<leader::TailRead> read) mutable {
                       if (!read && read.error().code != ErrorCode::kNotLeader) return done(fail(read.error()));
                       read && !read->batches.empty() ? done(std::move(read->batches))
                                                      : done(fail(ErrorCode::kConflict));
                     });
}

}  // namespace walrus::backup
