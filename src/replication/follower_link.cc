#include "replication/follower_link.h"

#include <fmt/core.h>

#include <utility>

#include "base/limits.h"
#include "base/log.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/segment/content_hash.h"

namespace walrus::replication {

namespace {

constexpr std::size_t kWindowMessages = 64;
constexpr std::size_t kMessageBytes = limits::kMiB;
constexpr io::Duration kFirstDelay = std::chrono::milliseconds(20);
constexpr io::Duration kMaxLinkDelay = std::chrono::milliseconds(500);

std::uint32_t microseconds_of(io::TimePoint time) {
  return static_cast<std::uint32_t>(time.time_since_epoch() / std::chrono::microseconds(1));
}

peer::Replicate request_with(const LinkOptions& options, Offset high_watermark) {
  peer::Replicate request;
  request.set_topic_id(options.key.partition.value());
  request.set_segment_id(options.key.segment.value());
  request.set_base(options.base.value());
  request.set_epoch(options.epoch.value());
  request.set_version(options.version);
  request.set_commit(high_watermark.value());
  return request;
}

}  // namespace

FollowerLink::FollowerLink(io::Loop& loop, io::Transport& transport, storage::Segment& segment, LinkOptions options,
                           Events events)
    : loop_(loop),
      transport_(transport),
      segment_(segment),
      options_(std::move(options)),
      window_(options_.window ? options_.window : std::make_shared<FollowerWindow>(loop)),
      events_(std::move(events)),
      next_(options_.base),
      durable_end_(options_.base),
      delay_(kFirstDelay, kMaxLinkDelay) {}

void FollowerLink::open() {
  if (mode_ != Mode::kNotOpened) return;
  mode_ = Mode::kStreaming;
  pump();
}

void FollowerLink::stop() {
  mode_ = Mode::kStopped;
  sender_.leave();
  unsent_.clear();
  timer_.cancel();
}

bool FollowerLink::may_send() const {
  return mode_ == Mode::kStreaming && !reading_ && in_flight_ < kWindowMessages && !sender_.is_waiting();
}

bool FollowerLink::makes_progress() const {
  if (mode_ != Mode::kStreaming) return false;
  return window_->acknowledged_at() > loop_.now() - limits::kQuorumTimeout ||
         transport_.is_backlogged(options_.follower);
}

void FollowerLink::appended(Offset first, const SharedBytes& batch) {
  window_->on_appended(batch.size());
  if (first == next_ && may_send() && sender_.admit(batch.size())) return send({&batch, 1});
  const bool keeps_its_place = mode_ == Mode::kStreaming || mode_ == Mode::kNotOpened;
  if (keeps_its_place && (first == next_ || !unsent_.empty())) unsent_.add(batch, first, segment_.end());
  pump();
}

void FollowerLink::pump() {
  while (may_send() && next_ < segment_.end()) {
    // A message that filled the window would keep the other segments waiting. A limit below the smallest window would
    // pass as small work, although the read returns a batch of any size.
    const std::size_t max_bytes =
        std::clamp<std::size_t>(window_->admission().window().bytes() / 2, io::DelayWindow::kMinBytes, kMessageBytes);
    const std::size_t bytes = unsent_.empty() ? max_bytes : unsent_.front_bytes(max_bytes);
    if (!sender_.admit(bytes)) return;
    if (unsent_.empty()) {
      read_and_send(max_bytes);
    } else {
      send(unsent_.take(bytes));
    }
  }
}

/// REQUIRES: `max_bytes` are admitted.
void FollowerLink::read_and_send(std::size_t max_bytes) {
  reading_ = true;
  segment_.read(next_, segment_.end(), max_bytes,
                [self = shared_from_this(), max_bytes](Result<storage::Batches> batches) {
                  self->reading_ = false;
                  self->sender_.cancel(max_bytes);
                  if (self->mode_ != Mode::kStreaming) return;
                  if (!batches || batches->empty()) {
                    log::error("replication to node {}: {}", self->options_.follower,
                               batches ? "no batches at the end of what was sent" : batches.error().message());
                    return self->restart_stream();
                  }
                  self->sender_.add(total_size(*batches));
                  self->send(*batches);
                  self->pump();
                });
}

void FollowerLink::ask(std::move_only_function<void()> on_accepted) {
  peer::Replicate request = request_with(options_, events_.high_watermark());
  request.set_question(true);
  request.set_first(segment_.end().value());
  transport_.call(
      options_.follower, io::urgent(io::make_message(peer::REPLICATE, request)), limits::kQuorumTimeout,
      [self = shared_from_this(), on_accepted = std::move(on_accepted)](const Result<io::Message>& reply) mutable {
        if (!reply || self->mode_ == Mode::kStopped) return;
        const auto response = io::parse_header<peer::ReplicateReply>(*reply, peer::REPLICATE_REPLY);
        if (!response) return;
        if (response->verdict() != peer::ReplicateReply::FENCED) return on_accepted();
        self->stop();
        self->events_.on_fenced();
      });
}

void FollowerLink::send(std::span<const SharedBytes> batches) {
  peer::Replicate request = request_with(options_, events_.high_watermark());
  request.set_first(next_.value());
  request.set_previous_hash(next_hash_);
  std::size_t bytes = 0;
  for (const SharedBytes& batch : batches) {
    const auto header = storage::parse_batch_header(batch.view());
    next_ = header->end_offset();
    next_hash_ = storage::extend_hash(next_hash_, *header);
    bytes += batch.size();
  }
  ++in_flight_;
  const Sent sent{static_cast<std::uint32_t>(bytes), microseconds_of(loop_.turn_time())};
  ReplicateDone done = [self = shared_from_this(), sent](const Result<ReplicateResponse>& response) {
    self->on_response(sent, response);
  };
  if (Bundler* const bundler = options_.bundler) {
    if (acknowledged_ && bundler->takes(bytes)) {
      return bundler->add(options_.follower, request, batches, std::move(done));
    }
    if (in_flight_ > 1) bundler->flush(options_.follower);
  }
  transport_.call(options_.follower, io::make_message(peer::REPLICATE, request, join_batches(batches)),
                  limits::kCallTimeout, decoding_reply(std::move(done)));
}

void FollowerLink::on_response(Sent sent, const Result<ReplicateResponse>& response) {
  --in_flight_;
  if (mode_ == Mode::kStopped) return;
  if (response && response->verdict == ReplicateResponse::Verdict::kFenced) {
    stop();
    return events_.on_fenced();
  }
  acknowledged_ = response && response->verdict == ReplicateResponse::Verdict::kAck;
  if (acknowledged_) {
    const io::TimePoint now = loop_.turn_time();
    sender_.finish(sent.bytes, std::chrono::microseconds(microseconds_of(now) - sent.at_us));
    if (sent.bytes > 0) window_->on_acknowledged(sent.bytes, now);
    delay_.reset();
    replica_failed_ = false;
    if (response->durable_end > durable_end_) {
      durable_end_ = response->durable_end;
      events_.on_ack(durable_end_);
    }
    if (mode_ == Mode::kAsking) mode_ = Mode::kStreaming;
    if (mode_ == Mode::kDraining && in_flight_ == 0) restart_stream();
    return pump();
  }
  sender_.cancel(sent.bytes);
  unsent_.clear();
  if (response && in_flight_ == 0) return continue_from(response->end, response->hash);
  const bool damaged = !response && response.error().code == ErrorCode::kCorrupt;
  replica_failed_ = damaged || (!response && response.error().code == ErrorCode::kPoisoned);
  if (damaged) log::error("replication to node {}: {}", options_.follower, response.error().message());
  mode_ = Mode::kDraining;
  if (in_flight_ == 0) restart_stream();
}

/// Called after a gap, once no message is in flight that could change the follower's end.
void FollowerLink::continue_from(Offset end, std::uint64_t hash) {
  next_ = end;
  next_hash_ = hash;
  mode_ = Mode::kStreaming;
  const bool longer = end > segment_.end();
  if (!longer && segment_.hash_at(end).value_or(hash) == hash) return pump();
  log::error("replication to node {}: its replica ends at {} and {}", options_.follower, end,
             longer ? fmt::format("is longer than the leader's, which ends at {}", segment_.end())
                    : "differs from the leader's");
  replica_failed_ = true;
  stop();
}

void FollowerLink::restart_stream() {
  mode_ = Mode::kWaiting;
  timer_ = loop_.after(delay_.next(), [self = shared_from_this()] {
    if (self->mode_ != Mode::kWaiting) return;
    // Without batches the follower responds with an ack, or with the gap from which to continue.
    self->mode_ = Mode::kAsking;
    self->next_ = self->segment_.end();
    self->next_hash_ = self->segment_.hash();
    self->send({});
  });
}

}  // namespace walrus::replication
