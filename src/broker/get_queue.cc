#include "broker/get_queue.h"

#include <algorithm>
#include <utility>

#include "broker/partition_walk.h"

namespace walrus::broker {

namespace {
constexpr std::size_t kMaxRecordsPerTake = 4096;
constexpr std::size_t kMaxBytesPerTake = limits::kMiB;
}  // namespace

GetQueue::GetQueue(const QueueContext& context, std::string partition, Scope scope)
    : context_(context),
      scope_(scope),
      partition_(context.metadata, std::move(partition)),
      waiters_(context.loop, [this] { on_change(); }) {}

void GetQueue::add(Waiter waiter) {
  waiters_.add({std::move(waiter), context_.loop.turn_time() + limits::kLeaderWaitTimeout});
}

void GetQueue::pump() {
  if (taking_ || waiters_.paused() || waiters_.empty()) return;
  const metadata::PartitionPtr partition = partition_.find();
  if (!partition) return;
  if (partition->index == 0 && partition->topic->partitions > 1 && scope_ == Scope::kTopic) return spread(*partition);
  taking_ = true;
  const auto requested = static_cast<std::uint32_t>(std::min(waiters_.size(), kMaxRecordsPerTake));
  context_.leader.take(*partition, requested, kMaxBytesPerTake,
                       [self = shared_from_this(), requested](Result<cursors::Taken> taken) {
                         self->on_taken(requested, std::move(taken));
                       });
}

void GetQueue::spread(const metadata::PartitionInfo& partition) {
  if (!partition_0_) partition_0_ = std::make_shared<GetQueue>(context_, partition.name, Scope::kPartition);
  for (DelayedWaiter& delayed : waiters_.take_all()) {
    const PartitionWalk::Options options{.partitions = partition.topic->partitions,
                                         .first = turn_++ % partition.topic->partitions,
                                         .queue_of_0 = partition_0_};
    std::make_shared<PartitionWalk>(context_, partition.name, options, std::move(delayed.waiter))->try_next_partition();
  }
}

void GetQueue::add_and_pump(Waiter waiter) {
  if (ended()) return refuse({{.waiter = std::move(waiter)}}, *ended());
  add(std::move(waiter));
  pump();
}

void GetQueue::on_taken(std::uint32_t requested, Result<cursors::Taken> taken) {
  taking_ = false;
  if (taken) {
    waiters_.cancel_retry();
    deliver(*taken, requested);
  } else if (may_retry(Retry::kAnyRequest, taken.error().code)) {
    refuse(waiters_.take_expired(context_.loop.now()), no_leader_in_time());
    if (!waiters_.empty()) {
      waiters_.pause();
      waiters_.retry_later();
    }
  } else {
    refuse(waiters_.take_first(requested), taken.error());
  }
  if (ended()) return refuse(waiters_.take_all(), *ended());
  pump();
}

void GetQueue::deliver(const cursors::Taken& taken, std::uint32_t requested) {
  std::size_t replies = taken.payloads.size();
  if (taken.at_end) replies = requested;
  replies = std::min(replies, waiters_.size());
  const std::size_t bytes = total_size(taken.payloads);
  traffic_.add(*context_.counters, FrontEnd::kText, Direction::kOut, partition_.name(), taken.payloads.size(), bytes);
  for (std::size_t i = 0; i < replies; ++i) {
    const Waiter waiter = waiters_.take_first().waiter;
    if (i < taken.payloads.size()) {
      waiter.sink->on_taken(waiter.ticket, std::optional<std::string_view>(taken.payloads[i]));
    } else {
      waiter.sink->on_taken(waiter.ticket, std::nullopt);
    }
    if (i + 1 == replies || waiters_.front().waiter.sink != waiter.sink) waiter.sink->flush();
  }
}

void GetQueue::refuse(const std::vector<DelayedWaiter>& delayed, const Error& error) {
  for (std::size_t i = 0; i < delayed.size(); ++i) {
    const Waiter& waiter = delayed[i].waiter;
    waiter.sink->on_taken(waiter.ticket, fail(error));
    if (i + 1 == delayed.size() || delayed[i + 1].waiter.sink != waiter.sink) waiter.sink->flush();
  }
}

void GetQueue::on_change() {
  if (waiters_.resume()) drop_closing();
  pump();
  if (partition_0_) partition_0_->on_change();
}

/// Clients that have disconnected must not consume records. Only requests that have waited for some time are dropped: a
/// client that half-closes its connection may just have no more requests.
void GetQueue::drop_closing() {
  const io::TimePoint latest_deadline = context_.loop.now() + limits::kLeaderWaitTimeout - limits::kGroupReadTurn;
  const RecordSink* last = nullptr;
  bool closing = false;
  const std::vector<DelayedWaiter> dropped = waiters_.take_if([&](const DelayedWaiter& delayed) {
    if (delayed.deadline > latest_deadline) return false;
    if (last != delayed.waiter.sink.get()) {
      last = delayed.waiter.sink.get();
      closing = last->ending();
    }
    return closing;
  });
  refuse(dropped, {ErrorCode::kUnavailable, "the client has closed the connection"});
}

void GetQueue::drop_unsent(const Error& error) {
  if (!taking_) refuse(waiters_.take_all(), error);
  if (partition_0_ && ended()) return partition_0_->end(error);
  if (partition_0_) partition_0_->drop_unsent(error);
}

}  // namespace walrus::broker
