#include "replication/segment_follower.h"

#include <utility>

#include "base/code_probe.h"
#include "base/planted_bug.h"

namespace walrus::replication {

SegmentFollower::SegmentFollower(storage::Segment& segment) : segment_(segment) {
  segment_.watch([this] { on_durable(); });
}

SegmentFollower::~SegmentFollower() {
  *alive_ = false;
  segment_.watch({});
  fail_waiting({ErrorCode::kOutcomeUnknown, "the replica stopped"});
  for (Fencing& fencing : std::exchange(fencing_, {})) {
    fencing.done(fail(ErrorCode::kOutcomeUnknown, "the replica stopped"));
  }
}

ReplicateResponse SegmentFollower::make_response(ReplicateResponse::Verdict verdict) const {
  return {.verdict = verdict,
          .durable_end = segment_.durable_end(),
          .end = segment_.end(),
          .hash = segment_.hash(),
          .promise = segment_.promised()};
}

ReplicateResponse SegmentFollower::status(Epoch epoch) const {
  return make_response(segment_.promised() > epoch ? ReplicateResponse::Verdict::kFenced
                                                   : ReplicateResponse::Verdict::kAck);
}

void SegmentFollower::replicate(Epoch epoch, Offset first, std::uint64_t previous_hash, const storage::Batches& batches,
                                ReplicateDone done) {
  const bool fenced = segment_.promised() > epoch && !planted(PlantedBug::kAckAfterFence);
  if (fenced) return done(make_response(ReplicateResponse::Verdict::kFenced));
  if (const Status status = segment_.status(); !status) return done(fail(status.error()));
  if (first != segment_.end()) return done(make_response(ReplicateResponse::Verdict::kGap));
  if (previous_hash != segment_.hash()) {
    // Sound replicas differ only in length (I4), so this one or the leader's is damaged.
    return done(fail(ErrorCode::kCorrupt, "the replica's content differs from the leader's"));
  }
  for (const SharedBytes& batch : batches) {
    if (Status appended = segment_.append(batch); !appended) return done(fail(appended.error()));
  }
  if (segment_.end() <= segment_.durable_end()) return done(make_response(ReplicateResponse::Verdict::kAck));
  waiting_.push_back({.end = segment_.end(), .epoch = epoch, .done = std::move(done)});
}

void SegmentFollower::on_durable() {
  while (!waiting_.empty() && waiting_.front().end <= segment_.durable_end()) {
    Waiting durable = std::move(waiting_.front());
    waiting_.pop_front();
    // The batch is durable, but a fence came meanwhile: the old epoch gets no acknowledgement any more.
    const bool fenced = segment_.promised() > durable.epoch && !planted(PlantedBug::kAckAfterFence);
    code_probe<"a batch becomes durable after its epoch was fenced">(fenced);
    durable.done(make_response(fenced ? ReplicateResponse::Verdict::kFenced : ReplicateResponse::Verdict::kAck));
  }
  if (const Status status = segment_.status(); !status) fail_waiting(status.error());
  answer_fences();
}

void SegmentFollower::fail_waiting(const Error& error) {
  for (Waiting& waiting : std::exchange(waiting_, {})) waiting.done(fail(error));
}

void SegmentFollower::fence(Epoch epoch, FenceDone done, bool follows_restart) {
  if (!restarted_) restarted_ = follows_restart && !(leader_end_ && segment_.end() >= *leader_end_);
  if (segment_.promised() > epoch) {
    return done(fail(ErrorCode::kFenced, "a fence with a higher epoch came first"));
  }
  segment_.set_space_use(storage::SpaceUse::kFailover);
  if (planted(PlantedBug::kPromiseNotPersisted)) {
    segment_.promise(epoch, [](const Status&) {});
    fencing_.push_back({epoch, std::move(done)});
    return answer_fences();
  }
  // The WAL gets the promise now, so every later append comes after it.
  segment_.promise(epoch, [this, alive = alive_, epoch, done = std::move(done)](const Status& promised) mutable {
    if (!*alive) return done(fail(ErrorCode::kOutcomeUnknown, "the replica stopped"));
    if (!promised) return done(fail(promised.error()));
    fencing_.push_back({epoch, std::move(done)});
    answer_fences();
  });
}

void SegmentFollower::answer_fences() {
  // Until no write is pending the durable end may still move.
  if (segment_.status() && segment_.durable_end() < segment_.end()) return;
  for (Fencing& fencing : std::exchange(fencing_, {})) {
    if (segment_.promised() > fencing.epoch) {
      fencing.done(fail(ErrorCode::kFenced, "a fence with a higher epoch came first"));
      continue;
    }
    const Status status = segment_.status();
    fencing.done(FenceResponse{.durable_end = segment_.durable_end(),
                               .suspect = !status && status.error().code == ErrorCode::kCorrupt,
                               .restarted = restarted_.value_or(false)});
  }
}

}  // namespace walrus::replication
