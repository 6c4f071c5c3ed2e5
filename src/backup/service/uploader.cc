#include "backup/service/uploader.h"

#include <fmt/core.h>

#include <algorithm>
#include <span>
#include <utility>

#include "backup/service/segment_upload.h"
#include "backup/service/upload_repair.h"
#include "base/code_probe.h"
#include "metadata/scan.h"
#include "metadata/state/backup/backup_claims.h"
#include "metadata/state/feature_level.h"

namespace walrus::backup {
namespace {

constexpr auto kScanInterval = std::chrono::milliseconds(200);
constexpr auto kPauseAfterFailure = std::chrono::seconds(2);
/// Limits of one scan for each partition: the evicted segments that it looks at, and those that it queues for copying.
constexpr std::size_t kEvictedPerScan = 10'000;
constexpr std::size_t kCopiesPerScan = 1'000;
/// A copy may fail for one partition alone, whose objects are missing. The others should not wait for long.
constexpr auto kPauseAfterFailedCopy = std::chrono::milliseconds(250);
constexpr std::size_t kKeptIndexBytes = std::size_t{16} << 20;
constexpr std::size_t kKeptIndexOverhead = 128;
/// A shared object may contain deleted records of other partitions. So a tail leaves its shared object after
/// Options::keep divided by this.
constexpr int kSharedLifeDivisor = 4;

/// The bucket has the whole segment, in objects that the sweep can delete along with the segment.
bool is_settled(const metadata::SegmentInfo& segment, Timeline timeline) {
  return segment.fully_uploaded() && segment.upload->timeline() == timeline && !segment.upload->has_shared();
}

/// The partition's last upload has no producer snapshot, or was trimmed. The open segment then gets an upload for the
/// snapshot's sake, even without records. One that a restore has left is replaced.
bool lacks_producers_upload(const metadata::View& view, const metadata::PartitionInfo& partition) {
  const metadata::SegmentInfo& open = partition.last();
  if (!view.has(metadata::Feature::kProducerSnapshots)) return false;
  if (!open.upload || open.upload->objects() == 0) {
    if (partition.start() >= open.base) return open.base > Offset(0);
    const metadata::SegmentInfo& before = *partition.segment_at(Offset(open.base.value() - 1));
    return before.fully_uploaded() && before.upload->producers_bytes() == 0;
  }
  if (open.upload->producers_bytes() == 0) return true;
  return open.uploaded_end() == open.base && (open.upload->timeline() != view.backup().state.timeline() ||
                                              open.upload->partition() != partition.id.value());
}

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
  scans_.start(keep_scanning());
}

io::Flow<> Uploader::keep_scanning() {
  for (io::Duration pause = kScanInterval;;) {
    co_await io::delay(context_.loop, pause);
    const metadata::ViewPtr view = context_.metadata.view();
    const bool same = view->same_partitions(*scanned_) && &view->backup() == &scanned_->backup() &&
                      &view->nodes() == &scanned_->nodes();
    scanned_ = view;
    if (!same || !failures_.empty()) co_await find_work(view);
    pause = kScanInterval + std::min<io::Duration>(view->scan_interval(), 10 * kScanInterval);
    if (std::exchange(reported_failure_, !failures_.empty()) || reported_failure_) {
      report_(failures_.empty() ? Status() : fail(failures_.begin()->second.error));
    }
    for (io::RunningFlow& worker : std::span(workers_).first(std::min(workers_.size(), context_.options.max_uploads))) {
      if (!worker.in_flight() && !queue_.empty()) worker.start(work(queue_));
    }
    const bool is_gathered = !std::exchange(shared_grows_, false) && !shared_.empty();
    if (is_gathered && !sharing_.in_flight()) sharing_.start(write_shared());
    if (!copier_.in_flight() && !inherited_.empty()) copier_.start(work(inherited_));
  }
}

io::Flow<> Uploader::find_work(metadata::ViewPtr view) {
  cuts_ = metadata::cuts_of(*view);
  if (std::exchange(copied_timeline_, view->backup().state.timeline()) != view->backup().state.timeline()) {
    copied_.clear();
  }
  std::erase_if(copied_, [&](const auto& entry) { return !view->find_partition(entry.first); });
  Found found;
  co_await metadata::scan_partitions(context_.loop, view, [&](const metadata::PartitionInfo& partition) {
    if (!shard_.owns(partition.name)) return;
    for (const metadata::SegmentInfo& segment : partition.segments.local()) consider(*view, partition, segment, found);
    if (partition.last().leader == context_.options.self) find_copies(*view, partition, found);
  });
  std::erase_if(failures_, [&](const auto& failure) { return !found.failing.contains(failure.first); });
  queue_.clear();
  for (const auto& [rank, key] : found.uploads) queue_.push_back(key);
  inherited_ = std::move(found.copies);
}

bool Uploader::consider(const metadata::View& view, const metadata::PartitionInfo& partition,
                        const metadata::SegmentInfo& segment, Found& found) const {
  if (!due_end(view, partition, segment)) return false;
  const storage::SegmentKey key{partition.id, segment.id};
  const auto failure = failures_.find(key);
  if (failure != failures_.end() || running_.contains(key)) found.failing.insert(key);
  if (running_.contains(key) || (failure != failures_.end() && context_.loop.now() < failure->second.retry_at)) {
    return false;
  }
  if (segment.remote()) {
    found.copies.push_back(key);
  } else {
    found.uploads.emplace(std::pair(!partition.topic->options.compacted, segment.epoch), key);
  }
  return true;
}

/// An evicted segment stays in this timeline once it was seen there, so later scans skip it.
void Uploader::find_copies(const metadata::View& view, const metadata::PartitionInfo& partition, Found& found) {
  const auto evicted = partition.segments.evicted();
  if (evicted.empty()) return;
  Copied& copied = copied_[partition.id];
  if (evicted.front().id < copied.first || evicted.front().id > copied.end) copied.end = evicted.front().id;
  copied.first = evicted.front().id;  // the first id is lower after a trim was undone
  const auto is_copied = [&](const metadata::SegmentInfo& segment) {
    return segment.end == segment.base || is_settled(segment, copied_timeline_);
  };
  auto segment = partition.segments.from_number(copied.end);
  for (std::size_t seen = 0; segment < evicted.end() && is_copied(*segment); ++segment) {
    copied.end = SegmentId(segment->id.value() + 1);
    if (++seen < kEvictedPerScan) continue;
    scanned_ = metadata::View::empty();  // the next scan goes on
    return;
  }
  const metadata::BackupState& state = view.backup().state;
  if (!may_write_objects(context_, view) || state.copies_size() >= metadata::kMaxUnconfirmedCopies) return;
  for (std::size_t copies = 0; segment < evicted.end() && copies < kCopiesPerScan; ++segment) {
    if (consider(view, partition, *segment, found)) ++copies;
    if (failures_.contains({partition.id, segment->id})) return;  // the later ones would fail, too
  }
}

std::optional<Offset> Uploader::due_end(const metadata::View& view, const metadata::PartitionInfo& partition,
                                        const metadata::SegmentInfo& segment) const {
  const metadata::BackupState& state = view.backup().state;
  if (is_settled(segment, state.timeline())) return std::nullopt;
  if (segment.remote() && waits_for_claim(state, partition.id, segment.id)) return std::nullopt;
  if (uploader_of(view, partition, segment) != context_.options.self || !may_write_objects(context_, view)) {
    return std::nullopt;
  }
  Offset end = segment.end;
  if (!segment.sealed()) {
    const auto after = cuts_.upper_bound({partition.id, segment.epoch});  // an earlier leader may have reported the cut
    const bool has_cut = after != cuts_.begin() && std::prev(after)->first.first == partition.id;
    end = has_cut ? std::prev(after)->second : segment.uploaded_end();
    if (std::max(end, segment.base) == segment.uploaded_end() && lacks_producers_upload(view, partition)) {
      return segment.uploaded_end();
    }
    const std::chrono::milliseconds shared_for(
        segment.upload && segment.upload->has_shared() ? state.passed_ms() - segment.upload->shared().passed_ms() : 0);
    if (end == segment.uploaded_end() && shared_for <= context_.options.keep / kSharedLifeDivisor) return std::nullopt;
  }
  return end > segment.base ? std::optional(end) : std::nullopt;
}

io::Flow<> Uploader::work(std::deque<storage::SegmentKey>& queue) {
  while (!queue.empty()) {
    const storage::SegmentKey key = queue.front();
    queue.pop_front();
    if (!running_.insert(key).second) continue;  // the upload began during the last scan
    const std::optional<Status> uploaded = co_await upload(key);
    if (shared_.full()) co_await write_shared();
    if (!uploaded || finish(key, *uploaded)) continue;
    const io::Duration pause = &queue == &inherited_ ? io::Duration(kPauseAfterFailedCopy) : kPauseAfterFailure;
    co_await io::delay(context_.loop, pause);
  }
}

bool Uploader::finish(storage::SegmentKey key, const Status& outcome) {
  running_.erase(key);
  scanned_ = metadata::View::empty();  // a scan during the upload has skipped this segment
  if (outcome || outcome.error().code == ErrorCode::kConflict) {
    failures_.erase(key);
    return true;
  }
  ++context_.counters.failures;
  Failure& failure = failures_[key];
  failure.retry_at = context_.loop.now() + failure.delay.next();
  failure.error = outcome.error();
  return false;
}

io::Flow<> Uploader::write_shared() {
  SharedObject object = std::exchange(shared_, {});
  const Status written = co_await object.write(context_);
  for (const metadata::Upload& upload : object.uploads()) {
    finish({PartitionId(upload.partition()), SegmentId(upload.segment())}, written);
  }
}

io::Flow<std::optional<Status>> Uploader::upload(storage::SegmentKey key) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->segments.find(key.segment) : nullptr;
  const auto end = segment != nullptr ? due_end(*view, *partition, *segment) : std::nullopt;
  if (!end) co_return Status();
  code_probe<"an upload continues after its segment was transferred">(segment->transferred() && segment->upload);
  code_probe<"a segment that only the bucket has is copied to a new timeline">(segment->remote());
  const auto kept = indexes_.find(key);
  SegmentUpload upload(context_, limit_, key.partition, *segment, *end, std::bind_front(&Uploader::read, this, key),
                       kept != indexes_.end() ? kept->second : SharedBytes());
  if (view->has(metadata::Feature::kProducerSnapshots)) {
    // The records matter more than their producers. A restore that finds no snapshot says so.
    auto producers = co_await shard_.producers(key.partition, *end);
    if (!producers && !segment->sealed() && *end == segment->uploaded_end()) co_return fail(ErrorCode::kConflict);
    if (producers) upload.add_producers(*std::move(producers));
  }
  // A checkpoint has the metadata level at which it began, and older programs go by that level.
  const bool may_share = view->has(metadata::Feature::kSharedObjects) &&
                         view->backup().state.in_flight() > view->budget_since() && !segment->sealed() &&
                         *end != segment->uploaded_end();
  if (may_share) {
    auto tail = co_await upload.read_tail();
    if (!tail) co_return fail(co_await explain(partition, *segment, tail.error()));
    if (std::optional<Tail>& small = *tail) {
      const bool has_own_objects = own_objects(small->upload) > 0;
      std::string index = shared_.add(*std::move(small));
      if (has_own_objects) keep_index(key, SharedBytes(std::move(index)));
      shared_grows_ = true;
      co_return std::nullopt;
    }
  }
  code_probe<"a tail leaves its shared object">(segment->upload && segment->upload->has_shared());
  const Status uploaded = co_await upload.run();
  if (!uploaded) co_return fail(co_await explain(partition, *segment, uploaded.error()));
  if (!segment->sealed()) keep_index(key, upload.index());
  co_return uploaded;
}

/// An index that is missing here is downloaded, so the table is simply cleared when it is full.
void Uploader::keep_index(storage::SegmentKey key, SharedBytes index) {
  if (index_bytes_ > kKeptIndexBytes) {
    indexes_.clear();
    index_bytes_ = 0;
  }
  const auto [kept, is_new] = indexes_.try_emplace(key);
  index_bytes_ += index.size() - kept->second.size() + (is_new ? kKeptIndexOverhead : 0);
  kept->second = std::move(index);
}

io::Flow<Error> Uploader::explain(metadata::PartitionPtr partition, const metadata::SegmentInfo& segment, Error error) {
  if (error.code == ErrorCode::kConflict) co_return error;
  std::string why = error.detail.empty() ? error.message() : error.detail;
  if (segment.remote()) {
    const auto index = co_await download_index(context_.bucket, *segment.upload);
    if (!index && is_damage(index.error())) {
      why =
          "neither a node nor the bucket has its records: copy the former bucket here, or give them up as "
          "`walrus-cli bucket checkpoint` tells";
    }
  }
  error.detail = fmt::format("topic {} segment {}: {}", partition->name, segment.id, why);
  co_return error;
}

void Uploader::read(storage::SegmentKey key, Offset from, std::size_t max_bytes, storage::BatchesDone done) {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(key.partition);
  const metadata::SegmentInfo* const segment = partition ? partition->segments.find(key.segment) : nullptr;
  if (segment == nullptr || (segment->sealed() && from >= segment->end)) return done(fail(ErrorCode::kConflict));
  if (segment->sealed()) {
    return shard_.reader.read_sealed(*partition, *segment, from, max_bytes, std::move(done), io::DiskClass::kUploads);
  }
  shard_.leader.read(
      *partition, from, max_bytes, Isolation::kReadUncommitted,
      [done = std::move(done)](Result<leader::TailRead> read) mutable {
        if (!read && read.error().code != ErrorCode::kNotLeader) return done(fail(read.error()));
        if (read && !read->batches.empty()) return done(std::move(read->batches));
        done(fail(ErrorCode::kConflict));
      },
      io::DiskClass::kUploads);
}

}  // namespace walrus::backup
