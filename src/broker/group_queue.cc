#include "broker/group_queue.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "broker/offset_resolver.h"

namespace walrus::broker {

using protocol::Position;
namespace verbs = cursors::verbs;

namespace {

constexpr std::size_t kMaxJoinedSpans = 1'000;

bool reads(const cursors::GroupCall& call) { return call.is<verbs::Read, verbs::Lease>(); }

std::uint64_t count_of(const std::vector<protocol::OffsetSpan>& spans) {
  std::uint64_t records = 0;
  for (const protocol::OffsetSpan& span : spans) records += span.last - span.first + 1;
  return records;
}

/// One call can do the work of two Commits, and of two Acks that stay within the limits together.
bool can_join(const cursors::GroupCall& first, const cursors::GroupCall& second) {
  if (first.is<verbs::Commit>()) return second.is<verbs::Commit>();
  const verbs::Ack* const one = first.as<verbs::Ack>();
  const verbs::Ack* const other = second.as<verbs::Ack>();
  return one != nullptr && other != nullptr && one->spans.size() < kMaxJoinedSpans &&
         count_of(one->spans) + count_of(other->spans) <= limits::kMaxLeases;
}

}  // namespace

GroupQueue::GroupQueue(const QueueContext& context, std::string partition)
    : context_(context), partition_(std::move(partition)), delayed_(context.loop, [this] { on_change(); }) {}

void GroupQueue::add(GroupRequest request) {
  const io::TimePoint wait_until = context_.loop.now() + request.call.wait;
  Pending next{.position = request.position,
               .call = std::move(request.call),
               .requester = std::move(request.requester),
               .number = next_number_++,
               .wait_until = wait_until,
               .deadline = wait_until + limits::kLeaderWaitTimeout};
  next.waiters.push_back(std::move(request.done));
  std::deque<Pending>& backlog = backlogs_[next.call.group].requests;
  if (backlog.empty() || !join(backlog.back(), next)) backlog.push_back(std::move(next));
}

/// True when `next` has become a part of `last`.
bool GroupQueue::join(Pending& last, Pending& next) {
  if (last.sent || !can_join(last.call, next.call)) return false;
  if (last.joined.empty()) last.joined.push_back(last.call);
  last.joined.push_back(next.call);
  if (auto* commit = std::get_if<verbs::Commit>(&last.call.verb)) {
    commit->offset = std::max(commit->offset, next.call.as<verbs::Commit>()->offset);
  } else {
    auto& spans = std::get<verbs::Ack>(last.call.verb).spans;
    std::ranges::copy(next.call.as<verbs::Ack>()->spans, std::back_inserter(spans));
  }
  last.waiters.push_back(std::move(next.waiters.front()));
  return true;
}

void GroupQueue::split(Pending joined) {
  const std::vector<cursors::GroupCall> calls = std::exchange(joined.joined, {});
  const std::vector<Done> waiters = std::exchange(joined.waiters, {});
  Backlog& backlog = backlogs_[joined.call.group];
  for (std::size_t i = 0; i < calls.size(); ++i) {
    Pending one = joined;
    one.call = calls[i];
    one.waiters = {waiters[i]};
    insert(backlog.requests, std::move(one));
  }
  send_all_later(joined.call.group);
}

void GroupQueue::insert(std::deque<Pending>& backlog, Pending request) {
  const auto at = std::ranges::upper_bound(backlog, request.number, {}, &Pending::number);
  backlog.insert(at, std::move(request));
}

void GroupQueue::pump() {
  std::vector<std::string> groups;
  groups.reserve(backlogs_.size());
  for (const auto& [group, backlog] : backlogs_) groups.push_back(group);
  for (const std::string& group : groups) send_all(group);
}

void GroupQueue::send_all(const std::string& group) {
  if (ended()) return drop_unsent(*ended());
  const metadata::PartitionPtr partition = context_.metadata.view()->find_partition(partition_);
  if (!partition) return;
  auto backlog = backlogs_.find(group);
  while (backlog != backlogs_.end() && !backlog->second.blocked() && !backlog->second.requests.empty()) {
    if (backlog->second.requests.front().position.kind != Position::Kind::kOffset) {
      resolve(group, *partition);
    } else {
      Pending next = std::move(backlog->second.requests.front());
      backlog->second.requests.pop_front();
      send(std::move(next), *partition);
    }
    backlog = backlogs_.find(group);
  }
  if (backlog != backlogs_.end() && backlog->second.requests.empty() && !backlog->second.blocked()) {
    backlogs_.erase(backlog);
  }
}

void GroupQueue::send_all_later(const std::string& group) {
  context_.loop.post([self = shared_from_this(), group] { self->send_all(group); });
}

/// Looks up the offset that the SEEK in front asks for.
void GroupQueue::resolve(const std::string& group, const metadata::PartitionInfo& partition) {
  Backlog& backlog = backlogs_[group];
  backlog.resolving = true;
  ++in_flight_;
  auto seek = std::make_shared<Pending>(std::move(backlog.requests.front()));
  backlog.requests.pop_front();
  resolve_offset(context_, partition, seek->position, Isolation::kReadCommitted,
                 [self = shared_from_this(), group, seek](const Result<Offset>& offset) {
                   --self->in_flight_;
                   Backlog& here = self->backlogs_[group];
                   here.resolving = false;
                   if (offset) {
                     seek->position = {.kind = Position::Kind::kOffset, .value = offset->value()};
                     seek->call.set_position(*offset);
                     insert(here.requests, std::move(*seek));
                   } else if (may_retry(Retry::kIdempotentRequest, offset.error().code)) {
                     self->delay(std::move(*seek));
                   } else {
                     finish(*seek, fail(offset.error()));
                   }
                   self->send_all_later(group);
                 });
}

void GroupQueue::send(Pending next, const metadata::PartitionInfo& partition) {
  // A client that has disconnected while it waited must not consume records.
  if (next.call.reader && next.call.reader->ending()) {
    return finish(next, fail(ErrorCode::kUnavailable, "the client has closed the connection"));
  }
  ++in_flight_;
  next.call.wait = std::min<std::chrono::milliseconds>(left_to_wait(next), limits::kGroupReadTurn);
  if (reads(next.call)) next.call.reader = next.requester;
  next.sent = true;
  cursors::GroupCall call = next.call;
  auto request = std::make_shared<Pending>(std::move(next));
  context_.leader.group(
      partition, std::move(call),
      [self = shared_from_this(), request = std::move(request)](Result<cursors::GroupResponse> response) {
        --self->in_flight_;
        self->on_response(std::move(*request), std::move(response));
      });
}

std::chrono::milliseconds GroupQueue::left_to_wait(const Pending& request) const {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(request.wait_until - context_.loop.now());
  return std::max(left, std::chrono::milliseconds(0));
}

void GroupQueue::on_response(Pending request, Result<cursors::GroupResponse> response) {
  const auto& reader = request.call.reader;
  const bool waits_on = reader && (ended() || !reader->ending()) && left_to_wait(request).count() > 0;
  if (response && response->batches.empty() && waits_on) {
    const std::string group = request.call.group;
    insert(backlogs_[group].requests, std::move(request));
    return send_all_later(group);
  }
  if (response) {
    delayed_.retry_sooner();
    return finish(request, response);
  }
  const ErrorCode code = response.error().code;
  const bool unknown = code == ErrorCode::kOutcomeUnknown;
  if (may_retry(request.call.idempotent() ? Retry::kIdempotentRequest : Retry::kAnyRequest, code)) {
    request.in_doubt |= unknown;
    return delay(std::move(request));
  }
  if (code == ErrorCode::kDetached) return drop(request, response.error());
  if (request.joined.empty() || unknown) return finish(request, fail(response.error()));
  split(std::move(request));
}

void GroupQueue::finish(const Pending& request, const Result<cursors::GroupResponse>& result) {
  for (const Done& done : request.waiters) done(result);
}

void GroupQueue::delay(Pending request) {
  if (context_.loop.now() >= request.deadline) return drop(request, no_leader_in_time());
  backlogs_[request.call.group].delayed = true;
  delayed_.add(std::move(request));
  if (ended()) return drop_unsent(*ended());
  delayed_.retry_later();
}

void GroupQueue::on_change() {
  const auto self = shared_from_this();
  for (Pending& request : delayed_.take_all()) {
    std::deque<Pending>& backlog = backlogs_[request.call.group].requests;
    insert(backlog, std::move(request));
  }
  for (auto& [group, backlog] : backlogs_) {
    backlog.delayed = false;
    for (Pending& request : backlog.requests) {  // after a wait, send() checks that the client is connected
      if (reads(request.call)) {
        request.call.reader = request.requester;
      }
    }
  }
  pump();
}

void GroupQueue::drop_unsent(const Error& error) {
  set_ended(error);
  const std::vector<Pending> delayed = delayed_.take_all();
  const auto backlogs = std::exchange(backlogs_, {});
  for (const Pending& request : delayed) drop(request, error);
  for (const auto& [group, backlog] : backlogs) {
    for (const Pending& request : backlog.requests) drop(request, error);
  }
}

void GroupQueue::drop(const Pending& request, const Error& error) {
  finish(request, fail(request.in_doubt ? Error{ErrorCode::kOutcomeUnknown, error.detail} : error));
}

}  // namespace walrus::broker
