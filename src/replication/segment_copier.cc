#include "replication/segment_copier.h"

#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "replication/holder_check.h"
#include "replication/segment_mending.h"
#include "storage/copy_backlog.h"
#include "storage/record_batch.h"

namespace walrus::replication {

namespace {

constexpr io::Duration kOverloadedPause = std::chrono::milliseconds(100);
/// A disk with the lowest rate that can be stated gives repair a chunk in 8 s, and several copies share that.
constexpr io::Duration kSlowSourceTimeout = std::chrono::seconds(90);

/// A damaged replica that was here before the copy may have batches that no source has. So it is given up only for an
/// intact one.
io::Flow<Status> await_intact_source(const SegmentCopier::Context& context, const CopyOptions& options) {
  const SealedSegment& sealed = options.segment;
  if (options.read_bucket || sealed.end == sealed.base) co_return Status();
  const OtherHolders sources =
      co_await check_holders({context.loop, context.transport, sealed, options.sources, options.version});
  if (sources == OtherHolders::kOneIsIntact) co_return Status();
  if (sources == OtherHolders::kUnknown) {
    co_return fail(ErrorCode::kUnavailable, "no node that holds the segment could send it");
  }
  co_return fail(ErrorCode::kCorrupt, "every replica is damaged");
}

}  // namespace

SegmentCopier::SegmentCopier(Context context, CopyOptions options, io::Done done)
    : context_(context), options_(std::move(options)), done_(std::move(done)) {}

io::Flow<Status> SegmentCopier::copy() {
  const SealedSegment& sealed = options_.segment;
  if (options_.replaces_own) {
    const SegmentSource bucket = [this](Offset from) { return read_bucket(from); };
    WALRUS_CO_TRY(co_await check_source(context_.loop, sealed, bucket));
    WALRUS_CO_TRY(co_await quarantine_own());
  }
  // From now on nothing of an earlier epoch is accepted, and records past the end are cut.
  const auto whole = co_await io::completion<Result<bool>>([&](auto done) {
    context_.replicas.seal_at(sealed.key, sealed.base, sealed.end, options_.next_epoch, std::move(done));
  });
  Offset kept_end = sealed.end;
  if (!whole) {
    WALRUS_CO_TRY(co_await await_intact_source(context_, options_));
    WALRUS_CO_TRY(co_await quarantine_own());
  } else if (*whole) {
    left_over_ = true;
  } else if (const auto segment = own()) {
    kept_end = (*segment)->end();
    left_over_ = kept_end > sealed.base || !(*segment)->status();
  }
  if (!whole || !*whole) WALRUS_CO_TRY(co_await fill());
  for (;;) {
    const Status verified = co_await verify(kept_end);
    if (verified) break;
    // A bad sector in a replica that was here before would fail every later attempt, too.
    const Error& error = verified.error();
    if (left_over_ ? !storage::is_fault_of_file(error) : error.code != ErrorCode::kCorrupt) co_return verified;
    log::warn("topic {} segment {}: the replica here {}: {}", PartitionNames::of(sealed.key.partition),
              sealed.key.segment, error.code == ErrorCode::kIo ? "cannot be read" : "differs from the sealed segment",
              error.message());
    // The replica that was here may have batches that are damaged on all sources.
    if (left_over_) {
      const HolderCheck others{context_.loop, context_.transport, sealed, options_.sources, options_.version};
      const Mending mended = co_await mend_from_holders(others, context_.store);
      if (mended.is_whole && sealed.end > sealed.base) break;
      WALRUS_CO_TRY(co_await await_intact_source(context_, options_));
    }
    // If all records came from the sources, the last one has sent wrong records.
    if (!left_over_ && ++source_ >= sources_.size()) co_return verified;
    WALRUS_CO_TRY(co_await quarantine_own());
    WALRUS_CO_TRY(co_await fill());
  }
  if (const auto segment = own()) (*segment)->seal();
  co_return Status();
}

io::Flow<Status> SegmentCopier::verify(Offset kept_end) {
  const SealedSegment& sealed = options_.segment;
  const storage::Segment* const replica = context_.store.find(sealed.key);
  const bool has_sealed_hash = replica != nullptr && replica->status() && replica->durable_end() == sealed.end &&
                               sealed.hash != 0 && replica->hash() == sealed.hash;
  SegmentVerifier verifier(context_.loop, context_.store, disk_class(), sealed);
  if (options_.verifies_all || !left_over_ || !has_sealed_hash) co_return co_await verifier.verify();
  co_return co_await verifier.verify_from(kept_end);
}

Result<storage::Segment*> SegmentCopier::own() {
  return context_.store.open_segment(options_.segment.key, options_.segment.base);
}

io::Flow<Status> SegmentCopier::fill() {
  const Offset end = options_.segment.end;
  for (;;) {
    const auto segment = own();
    if (segment && !(*segment)->status() && !left_over_) co_return delete_own((*segment)->status());
    if (!segment || !(*segment)->status() || ((*segment)->sealed() && (*segment)->end() < end)) {
      if (left_over_) WALRUS_CO_TRY(co_await await_intact_source(context_, options_));
      WALRUS_CO_TRY(co_await quarantine_own());
    } else if ((*segment)->end() < end) {
      WALRUS_CO_TRY(co_await fetch((*segment)->end()));
    } else {
      // Synced under every fsync policy: once this replica is listed as a holder, another one may be deleted.
      const Status synced = co_await io::completion<Status>(
          [&](auto done) { (*segment)->promise(options_.next_epoch, std::move(done)); });
      // The replica may have failed, or the scrubber may have moved it away meanwhile.
      WALRUS_CO_ASSIGN(const storage::Segment* now, own());
      if (now->status() && now->end() >= end) co_return synced;
      co_await io::delay(context_.loop, io::Duration(0));
    }
  }
}

io::Flow<Status> SegmentCopier::fetch(Offset from) {
  const bool has_source = source_ < sources_.size();
  if (!has_source && !options_.read_bucket) {
    if (source_ > 0 && damaged_sources_ == source_) co_return fail(ErrorCode::kCorrupt, "every replica is damaged");
    co_return fail(ErrorCode::kUnavailable, "no node that holds the segment could send it");
  }
  Result<storage::Batches> batches;
  const io::TimePoint began = context_.loop.now();
  const bool is_first_turn = source_ < options_.sources.size();
  if (has_source) {
    const io::Duration timeout = is_first_turn ? limits::kCallTimeout : kSlowSourceTimeout;
    batches = co_await fetch_from_holder(context_.transport, sources_[source_], options_.segment.key, from,
                                         options_.version, {.timeout = timeout});
  } else {
    batches = co_await read_bucket(from);
  }
  if (batches && batches->empty()) batches = fail(ErrorCode::kUnavailable, "it sent no batches");
  const Status appended = batches ? append(*batches) : fail(batches.error());
  if (appended) {
    options_.on_fetched(total_size(*batches));
    co_await await_disk();
  } else if (!batches || appended.error().code == ErrorCode::kCorrupt) {
    if (!has_source) co_return appended;
    next_source(appended.error(), is_first_turn && context_.loop.now() - began >= limits::kCallTimeout);
  } else if (appended.error().code == ErrorCode::kOverloaded) {
    co_await io::delay(context_.loop, kOverloadedPause);
  } else if (const auto segment = own(); !segment || (*segment)->status()) {
    co_return appended;  // otherwise the replica has failed, and fill() deletes it
  }
  co_return Status();
}

io::Flow<Result<storage::Batches>> SegmentCopier::read_bucket(Offset from) {
  co_return co_await io::completion<Result<storage::Batches>>(
      [&](auto done) { options_.read_bucket(from, std::move(done)); });
}

io::Flow<> SegmentCopier::await_disk() {
  co_await io::delay(context_.loop, io::Duration(0));
  storage::Segment* const segment = context_.store.find(options_.segment.key);
  if (segment == nullptr) co_return;
  const bool is_whole = segment->end() >= options_.segment.end;
  const auto backlog_bytes = is_whole ? storage::kLastCopyBacklogBytes : storage::kCopyBacklogBytes;
  co_await storage::await_backlog_below(context_.loop, *segment, backlog_bytes);
}

Status SegmentCopier::append(const storage::Batches& batches) {
  WALRUS_ASSIGN(storage::Segment * segment, own());
  segment->set_space_use(options_.of_compaction ? storage::SpaceUse::kCompaction : storage::SpaceUse::kRecords);
  segment->set_copied_by(disk_class());
  for (const SharedBytes& batch : batches) {
    WALRUS_ASSIGN(const auto header, storage::parse_batch_header(batch.view()));
    if (header.end_offset() <= segment->end()) continue;  // came in a late message from the segment's leader
    if (header.base_offset != segment->end() || header.end_offset() > options_.segment.end) {
      return fail(ErrorCode::kCorrupt, "the batches it sent do not follow the ones here");
    }
    WALRUS_TRY(segment->append(batch));
  }
  return {};
}

void SegmentCopier::next_source(const Error& error, bool was_slow) {
  code_probe<"a copy continues from another holder">();
  const NodeId source = sources_[source_++];
  if (was_slow) {
    sources_.push_back(source);
    log::info("topic {} segment {}: node {} is slow to send the segment, and gets more time if no other node sends it",
              PartitionNames::of(options_.segment.key.partition), options_.segment.key.segment, source);
    return;
  }
  if (error.code == ErrorCode::kCorrupt) ++damaged_sources_;
  log::warn("topic {} segment {}: node {} did not send the segment: {}",
            PartitionNames::of(options_.segment.key.partition), options_.segment.key.segment, source, error.message());
}

/// This disk refused the fetched records. An immediate retry would fill it again, and a partial replica has no value.
Status SegmentCopier::delete_own(Status status) {
  context_.replicas.forget(options_.segment.key);
  if (Status gone = context_.store.discard(options_.segment.key); !gone) {
    log::warn("topic {} segment {}: {}", PartitionNames::of(options_.segment.key.partition),
              options_.segment.key.segment, gone.error().message());
  }
  return status;
}

io::Flow<Status> SegmentCopier::quarantine_own() {
  co_await io::delay(context_.loop, io::Duration(0));
  left_over_ = false;
  co_return context_.replicas.set_aside(options_.segment.key, options_.segment.base);
}

}  // namespace walrus::replication
