#include "broker/fetch_queue.h"

#include <fmt/core.h>

#include <algorithm>

#include "broker/offset_resolver.h"
#include "broker/read_partition.h"
#include "storage/plain_batch.h"
#include "storage/transaction_batch.h"

namespace walrus::broker {

using protocol::Position;

namespace {

/// Clients ask for the end with a FETCH of `latest` that does not wait. They need it also where records after it are
/// lost, to read those before it.
void tell_end_despite_loss(FetchRequest& request, Offset end) {
  if (request.arguments.wait_ms > 0) return;
  request.done = [end, done = std::move(request.done)](const Result<Fetched>& fetched) mutable {
    if (fetched || fetched.error().code != ErrorCode::kCorrupt) return done(fetched);
    done(Fetched{.from = end, .read = leader::TailRead::of({}, Watermarks{end, end})});
  };
}

}  // namespace

FetchQueue::FetchQueue(const QueueContext& context, std::string partition)
    : context_(context), partition_(std::move(partition)), delayed_(context.loop, [this] { on_change(); }) {}

void FetchQueue::add(FetchRequest request) {
  const protocol::FetchArguments arguments = request.arguments;
  Fetch& fetch = fresh_.emplace_back(fetch_of({Offset(), arguments.bounds}, {}));
  fetch.position = arguments.from;
  fetch.requests.emplace(context_.loop.now() + std::chrono::milliseconds(arguments.wait_ms), std::move(request));
}

FetchQueue::Fetch FetchQueue::fetch_of(const Range& range, Requests requests) const {
  return {.position = {.kind = Position::Kind::kOffset, .value = range.first.value()},
          .bounds = range.second,
          .requests = std::move(requests),
          .deadline = context_.loop.now() + limits::kLeaderWaitTimeout};
}

void FetchQueue::pump() {
  for (Fetch& fetch : std::exchange(fresh_, {})) start(std::move(fetch));
}

void FetchQueue::start(Fetch fetch) {
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(partition_);
  if (!partition) return finish(std::move(fetch.requests), fail(ErrorCode::kTopicNotFound));
  const Position position = fetch.position;
  if (position.kind != Position::Kind::kOffset) {
    ++in_flight_;
    auto on_resolved = [self = shared_from_this(), fetch = std::move(fetch)](const Result<Offset>& offset) mutable {
      --self->in_flight_;
      if (!offset && may_retry(Retry::kIdempotentRequest, offset.error().code)) {
        return self->delay(std::move(fetch), offset.error());
      }
      if (!offset) return finish(std::move(fetch.requests), fail(offset.error()));
      if (fetch.position.kind == Position::Kind::kLatest) {
        for (auto& [until, request] : fetch.requests) tell_end_despite_loss(request, *offset);
      }
      fetch.position = {.kind = Position::Kind::kOffset, .value = offset->value()};
      self->start(std::move(fetch));
    };
    return resolve_offset(context_, *partition, position, Isolation::kReadCommitted, std::move(on_resolved));
  }
  if (Offset(position.value) < partition->start()) {
    return finish(std::move(fetch.requests),
                  fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic begins at {}", partition->start())));
  }
  ++in_flight_;
  const std::size_t bytes = fetch.bounds.bytes;
  read_partition(context_, *partition, Offset(position.value), bytes, Isolation::kReadCommitted,
                 [self = shared_from_this(), fetch = std::move(fetch)](Result<leader::TailRead> read) mutable {
                   --self->in_flight_;
                   self->on_read(std::move(fetch), std::move(read));
                 });
}

void FetchQueue::on_read(Fetch fetch, Result<leader::TailRead> read) {
  if (read && !read->aborted.empty()) storage::empty_aborted(std::move(read->aborted), read->batches);
  if (read && !fetch.bounds.compressed) {
    auto batches = storage::plain(std::move(read->batches), context_.reader.decompressed());
    if (batches) {
      read->batches = std::move(*batches);
    } else {
      read = fail(batches.error());
    }
  }
  if (!read && may_retry(Retry::kReadOfRecords, read.error().code)) return delay(std::move(fetch), read.error());
  if (!read) return finish(std::move(fetch.requests), fail(read.error()));
  delayed_.retry_sooner();
  const Offset from(fetch.position.value);
  if (!read->batches.empty()) return finish(std::move(fetch.requests), Fetched{.from = from, .read = *std::move(read)});
  if (from > read->end) {
    return finish(std::move(fetch.requests),
                  fail(ErrorCode::kOffsetOutOfRange, fmt::format("the topic ends at {}", read->end)));
  }
  if (ended()) return finish(std::move(fetch.requests), fail(*ended()));
  Requests expired = take_expired(fetch.requests);
  for (auto& [until, request] : fetch.requests) request.on_wait();
  wait({from, fetch.bounds}, std::move(fetch.requests));
  finish(std::move(expired), Fetched{.from = from, .read = *std::move(read)});
}

void FetchQueue::delay(Fetch fetch, const Error& error) {
  if (ended()) return finish(std::move(fetch.requests), fail(*ended()));
  if (context_.loop.now() >= fetch.deadline) {
    return finish(std::move(fetch.requests),
                  fail(ErrorCode::kTimedOut, "no node that has the records answers: " + error.message()));
  }
  delayed_.add(std::move(fetch));
  delayed_.retry_later();
}

void FetchQueue::wait(const Range& range, Requests requests) {
  if (requests.empty()) return;
  const io::TimePoint until = requests.begin()->first;
  Waiting& waiting = waiting_[range];
  const bool covered = !waiting.requests.empty() && waiting.requests.begin()->first <= until;
  if (waiting.requests.empty()) waiting.requests.swap(requests);
  waiting.requests.merge(requests);
  if (covered) return;
  waiting.read = std::make_shared<bool>();
  const auto& [from, bounds] = range;
  context_.partition_reader.read({{.partition = partition_, .from = from, .max_bytes = bounds.bytes, .at_end = true}},
                                 {.max_bytes = bounds.bytes,
                                  .max_wait = std::max(until - context_.loop.now(), io::Duration(0)),
                                  .isolation = Isolation::kReadCommitted},
                                 waiting.read, [this, range](std::vector<Result<PartitionReader::Part>> parts) {
                                   on_waited(range, std::move(parts.front()));
                                 });
}

void FetchQueue::on_waited(const Range& range, Result<PartitionReader::Part> part) {
  const auto self = shared_from_this();
  Requests requests = std::move(waiting_.extract(range).mapped().requests);
  if (!part && part.error().code != ErrorCode::kNotLeader) return finish(std::move(requests), fail(part.error()));
  if (part && !part->batches.empty()) {
    return on_read(fetch_of(range, std::move(requests)), leader::TailRead{.batches = std::move(part->batches),
                                                                          .end = part->end,
                                                                          .last_stable = part->last_stable,
                                                                          .aborted = std::move(part->aborted)});
  }
  Requests expired = take_expired(requests);
  wait(range, std::move(requests));
  if (!expired.empty()) start(fetch_of(range, std::move(expired)));
}

FetchQueue::Requests FetchQueue::take_expired(Requests& requests) const {
  Requests expired;
  const io::TimePoint now = context_.loop.now();
  while (!requests.empty() && requests.begin()->first <= now) expired.insert(requests.extract(requests.begin()));
  return expired;
}

void FetchQueue::finish(Requests requests, const Result<Fetched>& result) {
  for (auto& [until, request] : requests) request.done(result);
}

void FetchQueue::on_change() {
  const auto self = shared_from_this();
  for (Fetch& fetch : delayed_.take_all()) start(std::move(fetch));
}

void FetchQueue::drop_unsent(const Error& error) {
  set_ended(error);
  for (Fetch& fetch : std::exchange(fresh_, {})) finish(std::move(fetch.requests), fail(error));
  for (Fetch& fetch : delayed_.take_all()) finish(std::move(fetch.requests), fail(error));
  for (auto& [range, waiting] : std::exchange(waiting_, {})) finish(std::move(waiting.requests), fail(error));
}

}  // namespace walrus::broker
