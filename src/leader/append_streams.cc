#include "leader/append_streams.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "io/message.h"
#include "peer.pb.h"
#include "storage/record_batch.h"

namespace walrus::leader {
namespace {

/// Outcomes remembered for each stream: twice the number of batches that a sender may have in flight.
constexpr std::size_t kRecentAppends = 8;
/// A sender numbers its streams upwards from a random number. A stream whose number is below the current stream's by
/// less than this has ended.
constexpr std::uint64_t kEarlierStreams = 1 << 20;

io::Message outcome_message(const Result<Offset>& first, const std::int64_t* append_time_ms = nullptr) {
  peer::OutcomeReply reply;
  if (first) reply.set_first_offset(first->value());
  if (first && append_time_ms != nullptr) reply.set_append_time_ms(*append_time_ms);
  reply.set_not_stored(!first && first.error().code != ErrorCode::kOutcomeUnknown);
  return io::make_message(peer::OUTCOME_REPLY, reply);
}

}  // namespace

bool AppendStreams::Stream::accepts(std::uint64_t of_stream, std::uint64_t sequence) const {
  if (of_stream == number) return !closed && sequence == next;
  return sequence == 0 && number - of_stream >= kEarlierStreams;
}

void AppendStreams::Stream::follow(std::uint64_t of_stream) {
  if (of_stream != number) *this = {.number = of_stream};
}

void AppendStreams::append(NodeId from, const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Append>(message, peer::APPEND);
  if (!request) return reply(fail(request.error()));
  auto header = storage::parse_batch_header(message.body.view());  // the segment checks the rest
  if (!header) return reply(fail(header.error()));
  Stream& stream = streams_[{PartitionId(request->topic_id()), from}];
  if (!stream.accepts(request->stream(), request->sequence())) {
    return reply(fail(ErrorCode::kUnavailable, "a batch before this one was refused"));
  }
  auto leader = leaders_.find(PartitionId(request->topic_id()), Epoch(request->epoch()));
  if (!leader) return reply(fail(leader.error()));
  AppendConditions conditions{.records = header->last_offset_delta + 1,
                              .producer = storage::producer_of(*header),
                              .outcome_wait = std::min<io::Duration>(
                                  std::chrono::milliseconds(request->outcome_wait_ms()), limits::kMaxProduceWait)};
  if (request->has_expected_end()) conditions.expected_end = Offset(request->expected_end());
  conditions.transaction = {.serial = request->transaction_serial(),
                            .version = request->transaction_version(),
                            .starts_at_zero = request->starts_at_zero(),
                            .follows_unwritten = request->follows_unwritten()};
  if (conditions.transaction && !conditions.producer) {
    return reply(fail(ErrorCode::kCorrupt, "a transaction without a producer"));
  }
  if (request->has_token()) conditions.token = request->token();
  const auto tracked = request->outcome_wait_ms() > 0 ? std::make_shared<Appended>(request->sequence()) : nullptr;
  auto time_ms = header->log_append_time() ? std::make_unique<std::int64_t>(header->max_timestamp_ms) : nullptr;
  conditions.append_time_ms = time_ms.get();
  replication::SegmentLeader::AppendDone done = [tracked, time_ms = std::move(time_ms),
                                                 reply = std::move(reply)](Result<Offset> first) mutable {
    if (tracked) tracked->outcome = outcome_message(first, time_ms.get());
    if (tracked && tracked->waiter) std::exchange(tracked->waiter, {})(*tracked->outcome);
    if (!first) return reply(fail(first.error()));
    peer::AppendReply stored;
    stored.set_first_offset(first->value());
    if (time_ms) stored.set_append_time_ms(*time_ms);
    reply(io::make_message(peer::APPEND_REPLY, stored));
  };
  std::string batch(message.body.view());
  const Status appended = (*leader)->append(batch, conditions, done);
  if (appended || is_verdict(appended.error().code)) {
    stream.follow(request->stream());
    stream.next = request->sequence() + 1;
    if (tracked) stream.recent.push_back(tracked);
    if (stream.recent.size() > kRecentAppends) stream.recent.erase(stream.recent.begin());
  }
  if (!appended) done(fail(appended.error()));
}

void AppendStreams::report_outcome(NodeId from, const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Outcome>(message, peer::OUTCOME);
  if (!request) return reply(fail(request.error()));
  const auto unknown = [&reply] { reply(outcome_message(fail(ErrorCode::kOutcomeUnknown))); };
  Stream& stream = streams_[{PartitionId(request->topic_id()), from}];
  if (stream.number != request->stream() && !stream.accepts(request->stream(), 0)) return unknown();
  stream.follow(request->stream());
  if (request->sequence() >= stream.next) {
    stream.closed = true;  // the batch may still be buffered in the old connection
    // A stream that did not begin in this process may have begun in an earlier one.
    return stream.next == 0 ? unknown() : reply(outcome_message(fail(ErrorCode::kUnavailable)));
  }
  const auto found = std::ranges::find(stream.recent, request->sequence(), &Appended::sequence);
  if (found == stream.recent.end()) return unknown();
  if ((*found)->outcome) return reply(*(*found)->outcome);
  if (io::Reply earlier = std::exchange((*found)->waiter, std::move(reply))) earlier(fail(ErrorCode::kUnavailable));
}

void AppendStreams::drop_deleted(const metadata::View& view) {
  std::erase_if(streams_,
                [&view](const auto& stream) { return view.find_partition(stream.first.partition) == nullptr; });
}

}  // namespace walrus::leader
