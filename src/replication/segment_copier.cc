#include "replication/segment_copier.h"

#include <utility>

#include "base/code_probe.h"
#include "base/limits.h"
#include "base/log.h"
#include "base/partition_names.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/record_batch.h"

namespace walrus::replication {

namespace {
constexpr io::Duration kOverloadedPause = std::chrono::milliseconds(100);
}  // namespace

SegmentCopier::SegmentCopier(Context context, CopyOptions options, io::Done done)
    : context_(context), options_(std::move(options)), done_(std::move(done)) {}

void SegmentCopier::start() {
  const SealedSegment& segment = options_.segment;
  // From now on nothing of an earlier epoch is accepted, and records past the end are cut.
  context_.replicas.seal_at(segment.key, segment.base, segment.end, options_.next_epoch,
                            [weak = weak_from_this()](const Result<bool>& whole) {
                              const auto self = weak.lock();
                              if (!self || !self->done_) return;
                              if (!whole) return self->start_again();
                              if (*whole) {
                                self->left_over_ = true;
                                return self->verify();
                              }
                              const auto own = self->own();
                              self->left_over_ =
                                  own && ((*own)->end() > self->options_.segment.base || !(*own)->status());
                              self->fetch_next();
                            });
}

void SegmentCopier::stop() {
  done_ = {};
  timer_.cancel();
  if (verifier_) verifier_->stop();
}

Result<storage::Segment*> SegmentCopier::own() {
  return context_.store.open_segment(options_.segment.key, options_.segment.base);
}

void SegmentCopier::fetch_next() {
  if (!done_) return;
  auto segment = own();
  if (segment && !(*segment)->status() && !left_over_) return delete_own((*segment)->status());
  if (!segment || !(*segment)->status() || ((*segment)->sealed() && (*segment)->end() < options_.segment.end)) {
    return start_again();
  }
  if ((*segment)->end() >= options_.segment.end) return make_durable();
  if (source_ >= options_.sources.size()) {
    return finish(fail(ErrorCode::kUnavailable, "no node that holds the segment could send it"));
  }
  peer::Fetch request;
  request.set_topic_id(options_.segment.key.partition.value());
  request.set_segment_id(options_.segment.key.segment.value());
  request.set_from((*segment)->end().value());
  request.set_max_bytes(limits::kRepairChunkBytes);
  request.set_version(options_.version);
  context_.transport.call(options_.sources[source_], io::make_message(peer::FETCH, request), limits::kCallTimeout,
                          [weak = weak_from_this()](Result<io::Message> reply) {
                            if (const auto self = weak.lock()) self->on_fetched(std::move(reply));
                          });
}

void SegmentCopier::on_fetched(Result<io::Message> reply) {
  if (!done_) return;
  if (!reply) return next_source(reply.error());
  auto batches = split_batches(reply->body);
  if (!batches) return next_source(batches.error());
  if (batches->empty()) return next_source({ErrorCode::kUnavailable, "it sent no batches"});
  if (Status appended = append(*batches); !appended) {
    if (appended.error().code == ErrorCode::kOverloaded) return later(kOverloadedPause, &SegmentCopier::fetch_next);
    if (appended.error().code == ErrorCode::kCorrupt) return next_source(appended.error());
    const auto segment = own();
    if (segment && !(*segment)->status()) return fetch_next();  // which deletes the replica
    return finish(std::move(appended));
  }
  bytes_ += reply->body.size();
  later(context_.limit.charge(reply->body.size(), context_.loop.now()), &SegmentCopier::fetch_next);
}

Status SegmentCopier::append(const storage::Batches& batches) {
  WALRUS_ASSIGN(storage::Segment * segment, own());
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

/// Synced under every fsync policy: once this replica is listed as a holder, another one may be deleted.
void SegmentCopier::make_durable() {
  auto segment = own();
  if (!segment) return finish(fail(segment.error()));
  (*segment)->promise(options_.next_epoch, [weak = weak_from_this()](const Status& synced) {
    const auto self = weak.lock();
    if (self && self->done_) self->on_synced(synced);
  });
}

void SegmentCopier::on_synced(const Status& synced) {
  auto segment = own();
  if (!segment) return finish(fail(segment.error()));
  // The replica has failed, or the scrubber has moved it away meanwhile.
  if (!(*segment)->status() || (*segment)->end() < options_.segment.end) return later({}, &SegmentCopier::fetch_next);
  if (!synced) return finish(synced);
  verify();
}

void SegmentCopier::verify() {
  verifier_ = std::make_shared<SegmentVerifier>(context_.loop, context_.store, context_.limit, options_.segment,
                                                [weak = weak_from_this()](const Status& status) {
                                                  if (const auto self = weak.lock()) self->on_verified(status);
                                                });
  verifier_->start();
}

void SegmentCopier::on_verified(const Status& status) {
  if (!done_) return;
  if (status) {
    if (auto segment = own()) (*segment)->seal();
    return finish({});
  }
  if (status.error().code != ErrorCode::kCorrupt) return finish(fail(status.error()));
  log::warn("topic {} segment {}: the replica here differs from the sealed segment: {}",
            PartitionNames::of(options_.segment.key.partition), options_.segment.key.segment, status.error().message());
  if (left_over_) return start_again();
  // All records came from the sources, so the last one has sent wrong records.
  ++source_;
  if (source_ >= options_.sources.size()) return finish(fail(status.error()));
  start_again();
}

void SegmentCopier::next_source(const Error& error) {
  code_probe<"a copy continues from another holder">();
  const NodeId source = options_.sources[source_++];
  log::warn("topic {} segment {}: node {} did not send the segment: {}",
            PartitionNames::of(options_.segment.key.partition), options_.segment.key.segment, source, error.message());
  fetch_next();
}

/// This disk refused the fetched records. An immediate retry would fill it again, and a partial replica has no value.
void SegmentCopier::delete_own(Status status) {
  context_.replicas.forget(options_.segment.key);
  if (Status gone = context_.store.discard(options_.segment.key); !gone) {
    log::warn("topic {} segment {}: {}", PartitionNames::of(options_.segment.key.partition),
              options_.segment.key.segment, gone.error().message());
  }
  finish(std::move(status));
}

void SegmentCopier::start_again() { later(io::Duration(0), &SegmentCopier::quarantine_own); }

void SegmentCopier::quarantine_own() {
  if (!done_) return;
  left_over_ = false;
  context_.replicas.forget(options_.segment.key);
  if (Status aside = context_.store.set_aside(options_.segment.key, options_.segment.base); !aside) {
    return finish(std::move(aside));
  }
  fetch_next();
}

void SegmentCopier::later(io::Duration delay, void (SegmentCopier::*step)()) {
  timer_ = context_.loop.after(delay, [self = shared_from_this(), step] { (self.get()->*step)(); });
}

void SegmentCopier::finish(Status status) {
  timer_.cancel();
  if (io::Done done = std::exchange(done_, {})) done(std::move(status));
}

}  // namespace walrus::replication
