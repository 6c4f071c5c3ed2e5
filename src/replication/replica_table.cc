#include "replication/replica_table.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "replication/cut_records.h"

namespace walrus::replication {

namespace {

constexpr std::size_t kMaxCopyBytes = 4 * limits::kMiB;

template <class Header>
storage::SegmentKey key_of(const Header& header) {
  return {PartitionId(header.topic_id()), SegmentId(header.segment_id())};
}

}  // namespace

bool ReplicaTable::handle(const io::Message& message, io::Reply& reply) {
  forget_sealed();
  switch (message.type) {
    case peer::REPLICATE:
      if (const auto request = io::parse_header<peer::Replicate>(message, peer::REPLICATE)) {
        replicate(*request, message.body, encoding_reply(std::move(reply)));
      } else {
        reply(fail(request.error()));
      }
      return true;
    case peer::FENCE:
      fence_message(message, std::move(reply));
      return true;
    case peer::COPY:
      copy(message, std::move(reply));
      return true;
    default:
      return false;
  }
}

Result<SegmentFollower*> ReplicaTable::follower(storage::SegmentKey key, Offset base) {
  if (const auto it = followers_.find(key); it != followers_.end()) return it->second.get();
  WALRUS_ASSIGN(storage::Segment * segment, store_.open_segment(key, base));
  prepare_(*segment);
  return followers_.emplace(key, std::make_unique<SegmentFollower>(*segment)).first->second.get();
}

void ReplicaTable::prepare_all() {
  for (auto& [key, follower] : followers_) prepare_(follower->segment());
}

void ReplicaTable::replicate(const peer::Replicate& request, const SharedBytes& body, ReplicateDone done) {
  forget_sealed();
  if (!original_(key_of(request))) return done(fail(ErrorCode::kConflict, "the replica's disk was replaced"));
  auto batches = split_batches(body, std::exchange(spare_batches_, {}));
  if (!batches) return done(fail(batches.error()));
  // A segment has one watcher. Around a transfer that may be a leader on this node, of an earlier or a later epoch.
  if (!followers_.contains(key_of(request))) {
    on_fence_(key_of(request), Epoch(request.epoch()));
    if (const Epoch promise = store_.promised(key_of(request)); promise > Epoch(request.epoch())) {
      return done(ReplicateResponse{.verdict = ReplicateResponse::Verdict::kFenced, .promise = promise});
    }
  }
  auto replica = follower(key_of(request), Offset(request.base()));
  if (!replica) return done(fail(replica.error()));
  (*replica)->note_leader_end(Offset(std::max(request.first(), request.commit())));
  if (request.question()) {
    // A damaged replica knows neither how far it has acknowledged, nor what it has promised.
    const Status usable = (*replica)->segment().status();
    if (!usable && usable.error().code == ErrorCode::kCorrupt) return done(fail(usable.error()));
    return done((*replica)->status(Epoch(request.epoch())));
  }
  if ((*replica)->segment().sealed()) sealed_.push_back(key_of(request));
  (*replica)->replicate(Epoch(request.epoch()), Offset(request.first()), request.previous_hash(), *batches,
                        std::move(done));
  batches->clear();
  spare_batches_ = *std::move(batches);
  if ((*replica)->segment().end() < Offset(request.commit())) behind_();
}

void ReplicaTable::fence(storage::SegmentKey key, Offset base, Epoch epoch, FenceDone done) {
  on_fence_(key, epoch);
  auto replica = follower(key, base);
  if (!replica) return done(fail(replica.error()));
  auto respond = [waits = restart_.waits(), done = std::move(done)](Result<FenceResponse> response) mutable {
    if (response) response->waits = response->restarted && waits;
    done(std::move(response));
  };
  (*replica)->fence(epoch, std::move(respond), restart_.follows_restart(key));
}

void ReplicaTable::fence_message(const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Fence>(message, peer::FENCE);
  if (!request) return reply(fail(request.error()));
  if (!original_(key_of(*request))) {
    peer::FenceReply nothing_known;
    nothing_known.set_suspect(true);
    return reply(io::make_message(peer::FENCE_REPLY, nothing_known));
  }
  fence(key_of(*request), Offset(request->base()), Epoch(request->epoch()),
        [reply = std::move(reply)](Result<FenceResponse> response) mutable {
          if (!response) return reply(fail(response.error()));
          peer::FenceReply header;
          header.set_durable_end(response->durable_end.value());
          header.set_suspect(response->suspect);
          header.set_restarted(response->restarted);
          header.set_waits(response->waits);
          reply(io::urgent(io::make_message(peer::FENCE_REPLY, header)));
        });
}

void ReplicaTable::copy(const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Copy>(message, peer::COPY);
  if (!request) return reply(fail(request.error()));
  storage::Segment* segment = store_.find(key_of(*request));
  if (segment == nullptr) return reply(fail(ErrorCode::kNotFound, "this node holds no replica of the segment"));
  if (segment->promised() < Epoch(request->epoch())) return reply(fail(ErrorCode::kConflict, "not fenced"));
  const Offset limit = std::min(Offset(request->limit()), segment->durable_end());
  const std::size_t max_bytes = std::min<std::size_t>(request->max_bytes(), kMaxCopyBytes);
  segment->read(
      Offset(request->from()), limit, max_bytes,
      [durable_end = segment->durable_end(), reply = std::move(reply)](Result<storage::Batches> batches) mutable {
        if (!batches) return reply(fail(batches.error()));
        peer::CopyReply header;
        header.set_durable_end(durable_end.value());
        reply(io::make_message(peer::COPY_REPLY, header, join_batches(*batches)));
      });
}

void ReplicaTable::seal_at(storage::SegmentKey key, Offset base, Offset end, Epoch epoch,
                           std::move_only_function<void(Result<bool>)> done) {
  fence(key, base, epoch, [this, key, base, end, done = std::move(done)](const Result<FenceResponse>& fenced) mutable {
    // A higher promise serves as well: it comes from a later seal at the same end.
    if (!fenced && fenced.error().code != ErrorCode::kFenced) return done(fail(fenced.error()));
    const bool keeps_records = store_.find(key) != nullptr && has_records_to_keep(key, base, end);
    if (!keeps_records) return seal_file(key, end, std::move(done));
    quarantine_records(store_, key, end, [this, key, end, done = std::move(done)](const Status& kept) mutable {
      if (!kept) return done(fail(kept.error()));
      seal_file(key, end, std::move(done));
    });
  });
}

bool ReplicaTable::has_records_to_keep(storage::SegmentKey key, Offset base, Offset end) {
  if (!restart_.may_have_cut_records(key)) return false;
  const auto segment = store_.open_segment(key, base);
  return segment && (*segment)->status() && (*segment)->end() > end;
}

void ReplicaTable::seal_file(storage::SegmentKey key, Offset end, std::move_only_function<void(Result<bool>)> done) {
  storage::Segment* segment = store_.find(key);
  if (segment == nullptr) return done(fail(ErrorCode::kNotFound, "the replica was deleted meanwhile"));
  sealed_.push_back(key);
  if (segment->end() <= end) {
    const bool whole = segment->end() == end && segment->status();
    if (whole) segment->seal();
    return done(whole);
  }
  segment->truncate(end, [segment, done = std::move(done)](const Status& cut) mutable {
    if (!cut) return done(fail(cut.error()));
    segment->seal();
    done(true);
  });
}

void ReplicaTable::forget_sealed() {
  for (const storage::SegmentKey& key : std::exchange(sealed_, {})) {
    const storage::Segment* segment = store_.find(key);
    if (segment == nullptr || segment->sealed()) followers_.erase(key);
  }
}

}  // namespace walrus::replication
