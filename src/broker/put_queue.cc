#include "broker/put_queue.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "producers/kafka_producer_ids.h"

namespace walrus::broker {

namespace {
/// Max batches in flight to a remote leader; more would only make each one smaller.
constexpr std::size_t kRemoteBatchesInFlight = 4;
constexpr auto kDelayedCheckInterval = std::chrono::milliseconds(250);
// So much of a queue is compressed ahead. These bounds make the partitions of a shard take turns at its compressor.
constexpr std::size_t kCompressAheadBatches = 64;
constexpr std::size_t kCompressAheadBytes = 2 * limits::kMiB;

bool compresses(const metadata::PartitionInfo& partition) {
  return partition.topic->effective.compression != metadata::CompressionType::kProducer;
}

}  // namespace

PutQueue::PutQueue(const QueueContext& context, std::string partition)
    : context_(context),
      partition_(context.metadata, std::move(partition)),
      segment_entries_(context.segment_entries),
      ready_(context.loop, [this] { on_change(); }),
      next_{.stream = context.loop.random(), .sequence = 0},
      throttle_(context.loop, [this] {
        drop_abandoned();
        pump();
      }) {}

void PutQueue::add(std::string_view value, Waiter waiter) {
  if (!open_batch_) open_batch_ = fresh_batch(limits::kLeaderWaitTimeout);
  open_.add(value, context_.loop.wall_ms());
  open_batch_->waiters.push_back(std::move(waiter));
  if (open_.bytes() >= throttle_.batch_bytes() || open_.records() >= segment_entries_) close_open_batch();
}

void PutQueue::add(FinishedBatch finished) {
  if (open_batch_) close_open_batch();
  PutBatchPtr batch = fresh_batch(finished.timeout);
  *batch->bytes = std::move(finished.bytes);
  batch->conditions = finished.conditions;
  if (finished.waiter.sink) batch->waiters.push_back(std::move(finished.waiter));
  batch->needs_min_insync = finished.needs_min_insync;
  batch->partition = finished.partition;
  batch->source = finished.source;
  batch->done = std::move(finished.done);
  batch->client = std::move(finished.client);
  make_ready(std::move(batch));
}

PutBatchPtr PutQueue::fresh_batch(io::Duration timeout) {
  PutBatchPtr batch = context_.put_batches.take();
  batch->timeout = timeout;
  batch->deadline = context_.loop.turn_time() + timeout;
  return batch;
}

void PutQueue::close_open_batch() {
  open_batch_->conditions.records = open_.records();
  *open_batch_->bytes = open_.finish(Offset(0), std::move(*open_batch_->bytes));
  make_ready(std::move(open_batch_));
}

void PutQueue::make_ready(PutBatchPtr batch) {
  batch->number = next_number_++;
  ready_.add(std::move(batch));
  if ((throttle_.has_limit() || compression_lags()) && ready_.size() >= check_abandoned_at_) drop_abandoned();
}

bool PutQueue::compression_lags() {
  return ready_.front()->compressing() && ready_.front()->has_waited_long(context_.loop.turn_time());
}

void PutQueue::compress_ahead(const metadata::TopicInfo& topic) {
  // Behind a rate limit, batches that have grown would occupy the compressor's memory for long.
  std::size_t batches_left = throttle_.has_limit() ? 1 : kCompressAheadBatches;
  std::size_t bytes = 0;
  for (const PutBatchPtr& batch : ready_) {
    if (batches_left-- == 0 || bytes >= kCompressAheadBytes) return;
    bytes += batch->received_bytes();
    if (batch->number < compressed_below_ || batch->sent) continue;
    compressed_below_ = batch->number + 1;
    const auto target = compression_target(topic, *batch->bytes, batch->source == FrontEnd::kKafka);
    if (!target) continue;
    batch->compression = context_.compressor.start(batch->bytes, *target, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->pump();
    });
  }
}

bool PutQueue::may_send(const metadata::PartitionInfo& partition) {
  if (!context_.leader.local(partition)) return in_flight_ < kRemoteBatchesInFlight;
  if (context_.store.writable()) return true;
  if (!std::exchange(waiting_for_wal_, true)) {
    context_.store.when_writable([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      self->waiting_for_wal_ = false;
      self->pump();
    });
  }
  return false;
}

void PutQueue::pump() {
  // A local leader may respond before send() returns, which calls pump() again: the outer call continues anyway.
  if (ready_.paused()) return report_delays();
  if (pumping_) return;
  const metadata::PartitionPtr partition = partition_.find();
  if (!partition) return;
  follow_options(*partition);
  if (partition->last().epoch != epoch_) {
    if (in_flight_ > 0) return;  // the old leader's responses come first
    epoch_ = partition->last().epoch;
    start_stream();
  }
  pumping_ = true;
  send_ready(*partition);
  if (compresses(*partition)) compress_ahead(*partition->topic);
  pumping_ = false;
}

void PutQueue::send_ready(const metadata::PartitionInfo& partition) {
  while (!ready_.paused() && has_unsent() && may_send(partition)) {
    if (ready_.empty()) close_open_batch();
    if (ready_.empty()) continue;  // no client waited for the open batch any more
    if (ready_.front()->partition != PartitionId() && ready_.front()->partition != partition.id) {
      give_up(*ready_.take_first(), {ErrorCode::kTopicNotFound, {}});
      continue;
    }
    if (min_insync_ > 1 && partition.last().replicas.size() < min_insync_ && ready_.front()->needs_min_insync) {
      give_up(*ready_.take_first(),
              {ErrorCode::kUnavailable, fmt::format("min.insync.replicas={}, but the partition has {} now", min_insync_,
                                                    partition.last().replicas.size())});
      continue;
    }
    if (ready_.front()->sent && is_better_redirected(*ready_.front(), partition)) {
      give_up(*ready_.take_first(), {ErrorCode::kDetached, "this node has bad links, and another leads the topic"});
      continue;
    }
    if (throttle_.blocks()) return report_delays();
    if (compresses(partition) && ready_.front()->number >= compressed_below_) compress_ahead(*partition.topic);
    if (const CompressionJob* const job = ready_.front()->compression.get()) {
      const std::optional<Status> outcome = job->outcome();
      if (!outcome) return;
      if (!*outcome) {
        give_up(*ready_.take_first(), outcome->error());
        continue;
      }
    }
    if (!knows_producer(*ready_.front())) return refresh_producers();
    send(partition, ready_.take_first());
  }
}

/// Each attempt over a broken link would take seconds, and a Kafka client can go to the leader itself.
bool PutQueue::is_better_redirected(const PutBatch& refused, const metadata::PartitionInfo& partition) const {
  if (refused.source != FrontEnd::kKafka || context_.leader.local(partition)) return false;
  return metadata::has_bad_links(*context_.metadata.view(), context_.leader.self());
}

void PutQueue::follow_options(const metadata::PartitionInfo& partition) {
  segment_entries_ =
      partition.topic->segment_entries != 0 ? partition.topic->segment_entries : context_.segment_entries;
  throttle_.set_limit(partition.topic->options.max_bytes_per_second);
  min_insync_ = partition.topic->effective.min_insync_replicas;
}

/// Clients that wait for the throttle or the compressor may time out, close the connection and send the same records
/// over another one. Their old batches are dropped: they would use up the limit, and memory.
void PutQueue::drop_abandoned() {
  for (const PutBatchPtr& batch : ready_.take_if([](const PutBatchPtr& delayed) { return delayed->abandoned(); })) {
    if (batch->done) give_up(*batch, {ErrorCode::kUnavailable, "its client is gone"});
  }
  check_abandoned_at_ = std::max(kFirstAbandonedCheck, 2 * ready_.size());
}

/// A short pause, as for a roll, is not reported: each such pause would admit all writes that wait in the sockets.
void PutQueue::report_delays() {
  if (!throttle_.pausing() && context_.loop.turn_time() < stored_at_ + limits::kQuorumTimeout) return;
  if (open_batch_) open_batch_->report_delay();
  for (const PutBatchPtr& batch : ready_ | std::views::reverse) {
    if (batch->number < reported_below_) break;
    batch->report_delay();
  }
  reported_below_ = next_number_;
}

bool PutQueue::waits_for_this_node() {
  if (throttle_.pausing() || (refused_.empty() && !ready_.empty() && ready_.front()->compressing())) return true;
  const metadata::PartitionPtr partition = waiting_for_wal_ ? partition_.find() : nullptr;
  return partition && context_.leader.local(*partition);
}

void PutQueue::send(const metadata::PartitionInfo& partition, PutBatchPtr batch) {
  ++in_flight_;
  batch->sent_bytes = batch->received_bytes();
  throttle_.charge(batch->sent_bytes);
  // So far the batch has waited for the throttle or the compressor, not for a leader: the deadline starts again.
  if (!std::exchange(batch->sent, true) && (throttle_.has_limit() || batch->compression)) {
    batch->deadline = std::max(batch->deadline, context_.loop.turn_time() + batch->timeout);
  }
  const leader::StreamPosition position = next_;
  ++next_.sequence;
  if (batch->conditions.outcome_wait > io::Duration(0)) {
    ++awaiting_outcome_;
    // The wait for a leader and the wait for the outcome share the batch's timeout.
    const io::Duration waited = context_.loop.turn_time() - (batch->deadline - batch->timeout);
    if (batch->conditions.outcome_wait <= batch->timeout && waited > limits::kQuorumTimeout) {
      batch->conditions.outcome_wait = std::max<io::Duration>(batch->timeout - waited, limits::kQuorumTimeout);
    }
    batch->outcome_deadline = context_.loop.turn_time() + batch->conditions.outcome_wait;
    if (!context_.leader.local(partition)) {
      batch->sent_to = {partition.id, partition.last().leader, partition.last().epoch, position,
                        batch->conditions.append_time_ms};
    }
    watch_delayed();
  }
  const PutBatch& sent = *batch;
  context_.leader.append(partition, sent.bytes, sent.conditions, position,
                         [self = shared_from_this(), batch = std::move(batch)](Result<Offset> first) mutable {
                           self->on_response(std::move(batch), std::move(first));
                         });
}

void PutQueue::on_response(PutBatchPtr batch, Result<Offset> first) {
  const bool unknown = !first && first.error().code == ErrorCode::kOutcomeUnknown;
  if (batch->conditions.outcome_wait > io::Duration(0)) {
    if (unknown && batch->sent_to) return ask_for_outcome(std::move(batch));
    batch->sent_to.reset();
    --awaiting_outcome_;
  }
  --in_flight_;
  if (first) {
    ready_.cancel_retry();
    stored_at_ = context_.loop.turn_time();
    if (batch->source) {
      traffic_.add(*context_.counters, *batch->source, Direction::kIn, partition_.name(), batch->conditions.records,
                   batch->sent_bytes);
    }
    batch->complete(first);
  } else if (may_retry(batch->conditions.producer ? Retry::kIdempotentRequest : Retry::kAnyRequest,
                       first.error().code)) {
    batch->in_doubt = batch->in_doubt || unknown;
    refused_.push_back(std::move(batch));
    ready_.pause();
    throttle_.reset();  // records that were not written do not count against the limit
  } else {
    give_up(*batch, first.error());
  }
  if (batch) context_.put_batches.release(std::move(batch));
  if (!first && in_flight_ == 0) start_stream();
  if (ready_.paused()) {
    if (in_flight_ == 0) send_refused_again();
  } else if (has_unsent()) {
    pump();
  }
}

void PutQueue::ask_for_outcome(PutBatchPtr batch) {
  ready_.pause();  // the leader remembers few batches
  const leader::SentTo sent = *std::exchange(batch->sent_to, std::nullopt);
  const io::TimePoint deadline = batch->outcome_deadline;
  context_.leader.ask_for_outcome(context_.loop, sent, deadline,
                                  [self = shared_from_this(), batch = std::move(batch)](Result<Offset> first) mutable {
                                    self->on_response(std::move(batch), std::move(first));
                                  });
}

void PutQueue::watch_delayed() {
  if (delayed_check_.armed()) return;
  delayed_check_ = context_.loop.after(kDelayedCheckInterval, [this] {
    if (awaiting_outcome_ == 0) return;
    if (open_batch_) close_open_batch();
    drop_expired();
    watch_delayed();
  });
}

void PutQueue::start_stream() { next_ = {.stream = next_.stream + 1, .sequence = 0}; }

void PutQueue::give_up(PutBatch& batch, const Error& error) {
  // kDuplicate means that an earlier attempt was written. Any other error is only about the last attempt.
  if (!batch.in_doubt || error.code == ErrorCode::kDuplicate || error.code == ErrorCode::kOutcomeUnknown) {
    return batch.complete(fail(error));
  }
  batch.complete(fail(ErrorCode::kOutcomeUnknown, error.message()));
}

bool PutQueue::knows_producer(const PutBatch& batch) const {
  const std::optional<ProducerStamp>& producer = batch.conditions.producer;
  if (!producer || producers::is_kafka_producer(producer->id) || batch.number < refreshed_below_) return true;
  const metadata::ProducerPtr known = context_.metadata.view()->find_producer(producer->id);
  return known != nullptr && known->epoch >= producer->epoch;
}

/// A producer that the view does not know may have got its epoch a moment ago, through another node.
void PutQueue::refresh_producers() {
  ready_.pause();
  if (std::exchange(refreshing_producers_, true)) return;
  context_.metadata.barrier([weak = weak_from_this(), end = next_number_](const Status& caught_up) {
    const auto self = weak.lock();
    if (!self) return;
    self->refreshing_producers_ = false;
    if (!caught_up) return self->ready_.retry_later();
    self->refreshed_below_ = end;
    self->on_change();
  });
}

void PutQueue::send_refused_again() {
  std::ranges::sort(refused_, {},
                    [](const PutBatchPtr& batch) { return batch->number; });  // responses may be out of order
  ready_.put_back(std::exchange(refused_, {}));
  if (ended()) return drop_unsent(*ended());
  drop_expired();
  reported_below_ = 0;
  report_delays();
  if (has_unsent()) {
    ready_.retry_later();
  } else {
    ready_.resume();
  }
}

void PutQueue::drop_expired() {
  if (waits_for_this_node()) return;
  const io::TimePoint now = context_.loop.now();
  if (now < stored_at_ + limits::kQuorumTimeout) return;
  if (open_batch_ && open_batch_->deadline <= now) close_open_batch();
  const auto is_expired = [&](const PutBatchPtr& batch) {
    if (now < stored_at_ + std::min<io::Duration>(batch->timeout, limits::kLeaderWaitTimeout)) return false;
    // A client that has closed its connection sends the batch again on another one.
    return batch->deadline <= now || (batch->has_waited_long(now) && batch->abandoned());
  };
  for (PutBatchPtr& batch : std::exchange(refused_, {})) {
    if (is_expired(batch)) {
      give_up(*batch, no_leader_in_time());
    } else {
      refused_.push_back(std::move(batch));
    }
  }
  for (const PutBatchPtr& batch : ready_.take_if(is_expired)) give_up(*batch, no_leader_in_time());
}

void PutQueue::on_change() {
  if (in_flight_ > 0 && ready_.paused()) return;  // the responses in flight come first
  drop_expired();
  ready_.resume();
  pump();
}

void PutQueue::drop_unsent(const Error& error) {
  if (open_batch_) close_open_batch();
  for (const PutBatchPtr& batch : ready_.take_all()) give_up(*batch, error);
}

}  // namespace walrus::broker
