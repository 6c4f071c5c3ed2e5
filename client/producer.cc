#include "walrus/client/producer.h"

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <utility>

#include "answer.h"
#include "base/assert.h"
#include "base/fork_guard.h"
#include "base/limits.h"
#include "base/log.h"
#include "batch_queue.h"
#include "byte_gate.h"
#include "channel.h"
#include "protocol/write_options.h"
#include "write_request.h"

namespace walrus::client {
namespace {

using namespace std::chrono_literals;
using Clock = WriteBatch::Clock;

constexpr auto kFirstBatchPause = 20ms;  // before a batch is resent; doubles with each failure in a row
constexpr auto kMaxBatchPause = 500ms;

const std::string kClosedText = "the producer was closed";

/// Always asks for more than 64 KiB, so that the connection begins with HELLO. Before HELLO a node may accept less, and
/// would refuse long batches.
Options connection_options(const ProducerOptions& options) {
  return Options{.endpoints = options.endpoints,
                 .connect_timeout = options.connect_timeout,
                 .reply_timeout = std::min(options.reply_timeout, reply_timeout_within(options.delivery_timeout)),
                 .max_frame_bytes = std::max(options.max_frame_bytes, limits::kMaxFrameBytes + 1),
                 .security = options.security};
}

/// The error for the records of a batch that is given up. A batch with a sequence number may be in flight.
Error final_error(const WriteBatch& batch, Error why) {
  const bool unknown = batch.maybe_stored || batch.sequence >= 0;
  if (why.kind != ErrorKind::kFenced && unknown) why.kind = ErrorKind::kOutcomeUnknown;
  if (why.kind == ErrorKind::kOutcomeUnknown && !unknown) why.kind = ErrorKind::kNotSent;
  return why;
}

}  // namespace

// The queues are shared by the callers and the channel's thread, under mutex_; all sending and every `done` happens on
// the channel's thread, outside of it.
class Producer::Impl {
 public:
  /// If `usable` is an error, every record fails with it.
  Impl(ProducerOptions options, Result<void> usable)
      : options_(std::move(options)),
        gate_(options_.max_buffered_bytes),
        name_(options_.name.empty() ? random_producer_name() : options_.name),
        channel_(connection_options(options_), this) {
    if (usable) usable = check_options(options_.endpoints, options_.max_frame_bytes);
    if (!usable) ended_ = usable.error();
  }
  ~Impl();

  void send(std::string_view topic, const ProducerRecord& record, Done done);
  Result<void> flush(std::optional<std::chrono::milliseconds> timeout);
  Result<void> open();
  bool on_thread() const { return channel_.on_thread(); }
  const ForkGuard& fork_guard() const { return fork_guard_; }

 private:
  struct Partition {
    Partition(std::size_t batch_bytes, std::chrono::microseconds linger, std::string_view name)
        : queue(batch_bytes, linger, name) {}
    BatchQueue queue;
    Clock::time_point pumped_at{};  // when the partition's timer goes off
    bool needs_new_epoch = false;   // its unanswered batches cannot be resolved under this epoch
  };
  using Partitions = std::map<std::string, Partition, std::less<>>;

  std::size_t batch_limit(std::string_view topic) const;
  void request_identity();
  void pump();
  void pump_soon();
  void pump_partition(Partitions::value_type& partition);
  void on_reply(Partitions::value_type& partition, const WriteBatchPtr& batch, const Result<Reply>& reply);
  void on_failure(Partitions::value_type& partition, const WriteBatchPtr& batch, const Error& error);
  static bool awaits_outcome(const Partition& partition) {
    return !partition.needs_new_epoch && partition.queue.in_doubt();
  }
  bool should_resend(const Partition& partition) const;
  void repeat_later(Partitions::value_type& partition);
  void renew_epoch_when_idle();
  void end(const Error& error);
  void fail_all(const Error& error);
  void complete(WriteBatch& batch, Result<std::uint64_t> first);

  Error forked_error() const { return {.kind = ErrorKind::kClosed, .text = fork_guard_.why()}; }

  const ForkGuard fork_guard_;
  const ProducerOptions options_;
  ByteGate gate_;
  std::mutex mutex_;
  std::condition_variable finished_;
  Partitions partitions_;
  std::uint64_t mark_ = 0;                             // counts calls of flush()
  std::map<std::uint64_t, std::uint64_t> unfinished_;  // number of records, by the mark of their batch
  std::optional<Error> first_failure_;
  std::optional<Error> ended_;  // why no more records are accepted
  bool pump_posted_ = false;
  std::atomic<bool> closing_ = false;
  // Used only by the channel's thread:
  std::uint64_t dropped_ = 0;  // records that failed while closing_
  const std::string name_;
  std::optional<ProducerIdentity> identity_;
  ProducerIdentity identity_before_;  // the previous identity, while identity_ is empty; empty at first
  bool requesting_identity_ = false;
  std::optional<Error> renewing_;  // why a new epoch is needed. Until then only unanswered batches are sent.
  Channel channel_;                // declared last, so that its thread ends first
};

/// Fails the records that remain after the channel has stopped. A `done` that sends another record gets kClosed.
Producer::Impl::~Impl() {
  closing_ = true;
  channel_.stop();
  channel_.join();
  {
    const std::scoped_lock lock(mutex_);
    if (!ended_) ended_ = Error{.kind = ErrorKind::kClosed, .text = kClosedText};
  }
  fail_all({.kind = ErrorKind::kNotSent, .text = kClosedText});
  if (dropped_ > 0) {
    log::warn("a producer has ended without flush(): {} records are dropped, or their outcome is unknown", dropped_);
  }
}

void Producer::Impl::send(std::string_view topic, const ProducerRecord& record, Done done) {
  if (fork_guard_.in_child()) {
    if (done) done(std::unexpected(forked_error()));
    return;
  }
  const auto encoded = encode_record(topic, record, options_.max_frame_bytes);
  Result<void> admitted = encoded ? Result<void>{} : std::unexpected(encoded.error());
  if (admitted) admitted = open();
  if (admitted && !on_thread()) {
    gate_.enter(encoded->size());
  } else if (admitted && !gate_.try_enter(encoded->size())) {
    admitted =
        std::unexpected(Error{.kind = ErrorKind::kOverloaded,
                              .text = fmt::format("too many records wait in this producer: max_buffered_bytes is {}",
                                                  options_.max_buffered_bytes)});
  }
  bool post = false;
  {
    const std::scoped_lock lock(mutex_);
    if (admitted && ended_) {
      gate_.leave(encoded->size());
      admitted = std::unexpected(*ended_);
    }
    if (!admitted) admitted.error().topic = topic;
    if (!admitted && !first_failure_) first_failure_ = admitted.error();
    if (admitted) {
      auto found = partitions_.find(topic);
      if (found == partitions_.end()) {
        found = partitions_.try_emplace(std::string(topic), batch_limit(topic), options_.linger, topic).first;
      }
      ++unfinished_[found->second.queue.add(*encoded, std::exchange(done, nullptr), mark_)];
      post = !std::exchange(pump_posted_, true);
    }
  }
  if (!admitted && done) done(std::unexpected(admitted.error()));
  if (post) channel_.post([this] { pump(); });
}

/// Returns an error once no more records are accepted.
Result<void> Producer::Impl::open() {
  const std::scoped_lock lock(mutex_);
  return ended_ ? Result<void>(std::unexpected(*ended_)) : Result<void>{};
}

Result<void> Producer::Impl::flush(std::optional<std::chrono::milliseconds> timeout) {
  if (fork_guard_.in_child()) return std::unexpected(forked_error());
  detail::refuse_to_wait_for(this);
  std::unique_lock lock(mutex_);
  const std::uint64_t before = mark_++;
  const auto finished = [&] { return unfinished_.empty() || unfinished_.begin()->first > before; };
  if (!finished()) {
    for (auto& [name, partition] : partitions_) partition.queue.end_linger();
    if (!std::exchange(pump_posted_, true)) channel_.post([this] { pump(); });
  }
  if (timeout && !finished_.wait_for(lock, *timeout, finished)) {
    return std::unexpected(Error{.kind = ErrorKind::kOutcomeUnknown,
                                 .text = fmt::format("records are still under way after {} ms", timeout->count())});
  }
  finished_.wait(lock, finished);
  if (const auto failure = std::exchange(first_failure_, std::nullopt)) return std::unexpected(*failure);
  return {};
}

/// A batch leaves space for the header of its request.
std::size_t Producer::Impl::batch_limit(std::string_view topic) const {
  return std::min({options_.batch_bytes, max_batch_bytes(topic, options_.max_frame_bytes), protocol::kMaxWriteBytes});
}

void Producer::Impl::pump_soon() {
  {
    const std::scoped_lock lock(mutex_);
    if (std::exchange(pump_posted_, true)) return;
  }
  channel_.post([this] { pump(); });
}

void Producer::Impl::pump() {
  {
    const std::scoped_lock lock(mutex_);
    pump_posted_ = false;
    if (ended_) return;
  }
  if (renewing_) return;
  if (!identity_) return request_identity();
  std::vector<Partitions::value_type*> partitions;  // map entries never move
  {
    const std::scoped_lock lock(mutex_);
    for (auto& partition : partitions_) partitions.push_back(&partition);
  }
  for (Partitions::value_type* partition : partitions) pump_partition(*partition);
}

void Producer::Impl::request_identity() {
  if (std::exchange(requesting_identity_, true)) return;
  channel_.submit({.request = producer_request(name_, identity_before_),
                   .repeatable = true,
                   .deadline = Clock::now() + options_.delivery_timeout,
                   .done = [this](const auto& reply) {
                     requesting_identity_ = false;
                     auto identity = parse_producer(reply);
                     if (!identity && refusal_of(identity.error()) == Refusal::kFenced) {
                       return end({.kind = ErrorKind::kFenced, .text = identity.error().text});
                     }
                     if (!identity) return fail_all(identity.error());
                     identity_ = std::move(*identity);
                     pump();
                   }});
}

void Producer::Impl::pump_partition(Partitions::value_type& partition) {
  while (identity_) {
    WriteBatchPtr batch;
    {
      const std::scoped_lock lock(mutex_);
      batch = partition.second.queue.next(Clock::now(), !renewing_);
      if (!batch) {
        if (renewing_) return;
        const auto due = partition.second.queue.due();
        if (!due || partition.second.pumped_at == *due) return;
        partition.second.pumped_at = *due;
        return channel_.post_at(*due, [this, &partition] { pump_partition(partition); });
      }
    }
    channel_.submit({.request = write_request(partition.first, *identity_, *batch, options_.token),
                     .retry = false,
                     .done = [this, &partition, batch](const auto& reply) { on_reply(partition, batch, reply); }});
  }
}

void Producer::Impl::on_reply(Partitions::value_type& partition, const WriteBatchPtr& batch,
                              const Result<Reply>& reply) {
  auto first = number_of(reply);
  if (!first && refusal_of(first.error()) == Refusal::kDuplicate) first = kUnknownOffset;
  if (!first) {
    on_failure(partition, batch, first.error());
  } else {
    {
      const std::scoped_lock lock(mutex_);
      if (ended_) return;  // end() has completed the batch
      partition.second.queue.stored(*batch);
    }
    complete(*batch, first);
  }
  bool repeat = false;
  {
    const std::scoped_lock lock(mutex_);
    repeat = should_resend(partition.second);
  }
  if (repeat) return repeat_later(partition);
  if (renewing_) return renew_epoch_when_idle();
  pump_soon();
}

/// While the epoch is being renewed, only partitions with batches in doubt send again.
bool Producer::Impl::should_resend(const Partition& partition) const {
  return partition.queue.to_be_repeated() && (!renewing_ || awaits_outcome(partition));
}

void Producer::Impl::on_failure(Partitions::value_type& partition, const WriteBatchPtr& batch, const Error& error) {
  const Refusal refusal = refusal_of(error);
  if (refusal == Refusal::kFenced) return end({.kind = ErrorKind::kFenced, .text = error.text});
  if (refusal == Refusal::kProtocol) return end(error);
  const bool refused = refusal == Refusal::kPermanent && !batch->maybe_stored;
  bool needs_new_epoch = false;
  {
    const std::scoped_lock lock(mutex_);
    if (ended_) return;
    BatchQueue& queue = partition.second.queue;
    // For a later batch these errors may only mean that the batches before it have not arrived yet.
    needs_new_epoch =
        (refusal == Refusal::kUnknownProducer || refusal == Refusal::kOutOfOrder) && queue.is_next(*batch);
    if (refused) {
      queue.refused(*batch);
    } else {
      queue.failed(*batch, error.kind == ErrorKind::kOutcomeUnknown);
    }
    needs_new_epoch |= queue.stuck(Clock::now() - options_.delivery_timeout);
  }
  if (refused) complete(*batch, std::unexpected(error));
  if (!needs_new_epoch) return;
  partition.second.needs_new_epoch = true;
  if (!renewing_) renewing_ = error;
}

/// All batches in flight have completed, and some have failed: sends those again after a pause.
void Producer::Impl::repeat_later(Partitions::value_type& partition) {
  unsigned failures = 0;
  {
    const std::scoped_lock lock(mutex_);
    failures = partition.second.queue.failures();
  }
  const auto pause =
      std::min<std::chrono::milliseconds>(kFirstBatchPause * (1U << std::min(failures, 5U)), kMaxBatchPause);
  channel_.post_at(Clock::now() + pause, [this, &partition] {
    {
      const std::scoped_lock lock(mutex_);
      if (!should_resend(partition.second)) return;
      partition.second.queue.repeat();
    }
    pump_partition(partition);
  });
}

/// Some batches cannot be stored under their sequence numbers: the cluster has forgotten this producer, a node may have
/// stored them under numbers that other batches need, or they timed out. Once nothing is in flight and no other
/// partition has a batch in doubt, batches that certainly were not stored continue under a new epoch; the others fail.
void Producer::Impl::renew_epoch_when_idle() {
  std::vector<WriteBatchPtr> given_up;
  {
    const std::scoped_lock lock(mutex_);
    const auto done = [](const auto& partition) {
      return partition.second.queue.idle() && !awaits_outcome(partition.second);
    };
    if (ended_ || !std::ranges::all_of(partitions_, done)) return;
    for (auto& [name, partition] : partitions_) {
      partition.needs_new_epoch = false;
      for (WriteBatchPtr& batch : partition.queue.restart_sequences(Clock::now() - options_.delivery_timeout)) {
        given_up.push_back(std::move(batch));
      }
    }
  }
  const Error why = *std::exchange(renewing_, std::nullopt);
  identity_before_ = *std::exchange(identity_, std::nullopt);
  for (const WriteBatchPtr& batch : given_up) {
    complete(*batch, std::unexpected(final_error(*batch, why)));
  }
  pump_soon();
}

/// Fails all records, and accepts no more.
void Producer::Impl::end(const Error& error) {
  {
    const std::scoped_lock lock(mutex_);
    if (!ended_) ended_ = error;
  }
  fail_all(error);
}

void Producer::Impl::fail_all(const Error& error) {
  std::vector<WriteBatchPtr> lost;
  {
    const std::scoped_lock lock(mutex_);
    for (auto& [name, partition] : partitions_) {
      for (WriteBatchPtr& batch : partition.queue.take_all()) lost.push_back(std::move(batch));
    }
  }
  for (const WriteBatchPtr& batch : lost) {
    complete(*batch, std::unexpected(final_error(*batch, error)));
  }
}

void Producer::Impl::complete(WriteBatch& batch, Result<std::uint64_t> first) {
  if (!first) first.error().topic = batch.topic;
  if (!first && closing_) dropped_ += batch.done.size();
  std::uint64_t offset = first.value_or(0);
  for (Done& done : batch.done) {
    if (done) done(first ? Result<std::uint64_t>(offset) : first);
    if (offset != kUnknownOffset) ++offset;
  }
  gate_.leave(batch.records.size());
  const std::scoped_lock lock(mutex_);
  if (!first && !first_failure_) first_failure_ = first.error();
  const auto left = unfinished_.find(batch.mark);
  left->second -= batch.done.size();
  if (left->second > 0) return;
  unfinished_.erase(left);
  finished_.notify_all();
}

Producer::Producer(ProducerOptions options) : impl_(std::make_unique<Impl>(std::move(options), Result<void>())) {}
Producer::Producer(std::string_view addresses, ProducerOptions options) {
  Result<void> usable = add_endpoints(addresses, options.endpoints);
  impl_ = std::make_unique<Impl>(std::move(options), std::move(usable));
}
Producer::~Producer() {
  if (impl_ && impl_->fork_guard().in_child()) leak_in_child(std::shared_ptr<Impl>(impl_.release(), [](Impl*) {}));
}
Producer::Producer(Producer&&) noexcept = default;
Producer& Producer::operator=(Producer&& other) noexcept {
  Producer taken(std::move(other));
  impl_.swap(taken.impl_);
  return *this;
}

void Producer::send(std::string_view topic, const ProducerRecord& record, Done done) {
  if (impl_) return impl_->send(topic, record, std::move(done));
  if (done) done(moved_from());
}

Pending<Result<std::uint64_t>> Producer::write(std::string_view topic, const ProducerRecord& record) {
  const Pending<Result<std::uint64_t>>::Source source;
  source.answered_by(impl_.get());
  send(topic, record, [source](const Result<std::uint64_t>& offset) { source.complete(offset); });
  return source.pending();
}

Result<void> Producer::flush() { return impl_ ? impl_->flush(std::nullopt) : moved_from(); }
Result<void> Producer::flush(std::chrono::milliseconds timeout) { return impl_ ? impl_->flush(timeout) : moved_from(); }

}  // namespace walrus::client
