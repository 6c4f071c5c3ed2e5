#include "cursors/group_call.h"

#include <fmt/core.h>

#include <utility>

#include "io/message.h"
#include "metadata/state/cursors/queue_message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/record_batch.h"

namespace walrus::cursors {

void write_call(const GroupCall& call, peer::Group& to) {
  to.set_verb(static_cast<std::uint32_t>(call.verb));
  to.set_group(call.group);
  to.set_offset(call.offset.value());
  to.set_records(call.records);
  to.set_bytes(call.bytes);
  to.set_advance(call.advance);
  to.set_wait_ms(static_cast<std::uint32_t>(call.wait.count()));
  for (const protocol::OffsetSpan& span : call.queue.spans) {
    to.add_spans(span.first);
    to.add_spans(span.last);
  }
  to.set_tries(call.queue.attempts);
  if (call.queue.visible_ms) to.set_visible_ms(*call.queue.visible_ms);
  if (call.queue.delay_ms) to.set_delay_ms(*call.queue.delay_ms);
  if (call.queue.max_attempts) to.set_max_tries(*call.queue.max_attempts);
  if (call.queue.in_flight) to.set_in_flight(*call.queue.in_flight);
  if (call.queue.dead_topic) to.set_dead_topic(*call.queue.dead_topic);
  to.set_busy(call.queue.busy);
  if (call.queue.user) to.set_user(metadata::to_message(*call.queue.user).SerializeAsString());
  to.set_member(call.share.holder.member);
  to.set_session(call.share.holder.session);
  to.set_whole_batches(call.share.whole_batches);
  for (const Acknowledgement& one : call.share.acknowledgements) {
    to.add_acknowledgements(one.first.value());
    to.add_acknowledgements(one.last.value());
    to.add_acknowledgements(std::to_underlying(one.type));
  }
}

namespace {

/// The client's node has checked these bounds already.
bool within_bounds(const GroupCall& call) {
  const auto max_ms = static_cast<std::uint32_t>(limits::kMaxLeaseTime / std::chrono::milliseconds(1));
  if (call.delivers() && (call.records == 0 || call.bytes == 0)) return false;
  if (call.wait > limits::kMaxReadWait) return false;
  Offset next;
  for (const Acknowledgement& one : call.share.acknowledgements) {
    if (one.first < next || one.last < one.first || one.last.value() > INT64_MAX) return false;
    if (one.type > Acknowledgement::Type::kRenew) return false;
    next = one.last + 1;
  }
  std::uint64_t count = 0;
  for (const protocol::OffsetSpan& span : call.queue.spans) {
    if (span.first > span.last || span.last - span.first >= limits::kMaxLeases) return false;
    count += span.last - span.first + 1;
  }
  return count <= limits::kMaxLeases && call.queue.visible_ms.value_or(0) <= max_ms &&
         call.queue.delay_ms.value_or(0) <= max_ms && call.queue.max_attempts.value_or(0) <= limits::kMaxAttempts &&
         call.queue.in_flight.value_or(1) - 1 < limits::kMaxLeases;
}

}  // namespace

Result<GroupCall> read_call(const peer::Group& from) {
  if (from.verb() < 1 || from.verb() > static_cast<std::uint32_t>(GroupCall::Verb::kEndTurn)) {
    return fail(ErrorCode::kUnsupported,
                fmt::format("request {} about a group is not known to this version of walrusd", from.verb()));
  }
  GroupCall call{.verb = static_cast<GroupCall::Verb>(from.verb()),
                 .group = from.group(),
                 .offset = Offset(from.offset()),
                 .records = from.records(),
                 .bytes = from.bytes(),
                 .advance = from.advance(),
                 .wait = std::chrono::milliseconds(from.wait_ms())};
  for (int i = 0; i + 1 < from.spans_size(); i += 2) {
    call.queue.spans.push_back({.first = from.spans(i), .last = from.spans(i + 1)});
  }
  call.queue.attempts = from.tries();
  if (from.has_visible_ms()) call.queue.visible_ms = from.visible_ms();
  if (from.has_delay_ms()) call.queue.delay_ms = from.delay_ms();
  if (from.has_max_tries()) call.queue.max_attempts = from.max_tries();
  if (from.has_in_flight()) call.queue.in_flight = from.in_flight();
  if (from.has_dead_topic()) call.queue.dead_topic = from.dead_topic();
  call.queue.busy = from.busy();
  metadata::PrincipalMessage user;
  if (!user.ParseFromString(from.user())) {
    return fail(ErrorCode::kCorrupt, "a request about a group has a malformed user");
  }
  if (const auto principal = metadata::principal_from(user)) {
    call.queue.user = std::make_shared<const Principal>(*principal);
  }
  call.share = {.holder = {.member = from.member(), .session = from.session()}, .whole_batches = from.whole_batches()};
  for (int i = 0; i + 2 < from.acknowledgements_size(); i += 3) {
    call.share.acknowledgements.push_back({.first = Offset(from.acknowledgements(i)),
                                           .last = Offset(from.acknowledgements(i + 1)),
                                           .type = static_cast<Acknowledgement::Type>(from.acknowledgements(i + 2))});
  }
  if (!within_bounds(call)) {
    return fail(ErrorCode::kCorrupt, "a request about a group exceeds the bounds of the protocol");
  }
  return call;
}

namespace {

/// A smaller batch is sent whole, even if some of its records were not asked for: to build a new one costs more.
constexpr std::size_t kSmallBatch = 4 * limits::kKiB;

}  // namespace

storage::Batches batches_to_send(const GroupResponse& response) {
  storage::Batches wanted;
  for (const SharedBytes& batch : response.batches) {
    const auto header = storage::parse_batch_header(batch.view());
    if (!header) return response.batches;
    if (header->end_offset() <= response.first || header->base_offset >= response.next) continue;
    const bool whole = header->base_offset >= response.first && header->end_offset() <= response.next;
    const bool as_it_is = whole || batch.size() <= kSmallBatch;
    // The client's node reports a batch that is damaged.
    wanted.push_back(as_it_is ? batch : storage::cut(batch, response.first, response.next).value_or(batch));
  }
  return wanted;
}

io::Message group_reply(const GroupResponse& response) {
  peer::GroupReply header;
  header.set_first(response.first.value());
  header.set_next(response.next.value());
  header.set_end(response.end.value());
  if (!response.groups.empty()) header.set_json(group_list_json(response.groups));
  for (const std::uint32_t attempts : response.attempts) header.add_tries(attempts);
  for (const AcquiredRange& range : response.acquired) {
    header.add_acquired(range.first.value());
    header.add_acquired(range.last.value());
    header.add_acquired(range.attempts);
  }
  header.set_has_more(response.has_more);
  header.set_lease_ms(response.lease_ms);
  header.set_last_attempt(response.last_attempt);
  return io::make_message(peer::GROUP_REPLY, header, replication::join_batches(batches_to_send(response)));
}

Result<GroupResponse> group_response_from(const io::Message& message) {
  WALRUS_ASSIGN(const auto header, io::parse_header<peer::GroupReply>(message, peer::GROUP_REPLY));
  GroupResponse response{.first = Offset(header.first()),
                         .next = Offset(header.next()),
                         .end = Offset(header.end()),
                         .attempts = {header.tries().begin(), header.tries().end()},
                         .has_more = header.has_more(),
                         .lease_ms = header.lease_ms(),
                         .last_attempt = header.last_attempt()};
  for (int i = 0; i + 2 < header.acquired_size(); i += 3) {
    response.acquired.push_back({.first = Offset(header.acquired(i)),
                                 .last = Offset(header.acquired(i + 1)),
                                 .attempts = static_cast<std::uint32_t>(header.acquired(i + 2))});
  }
  if (!header.json().empty()) {
    WALRUS_ASSIGN(response.groups, parse_group_list(header.json()));
  }
  if (!message.body.empty()) {
    WALRUS_ASSIGN(response.batches, replication::split_batches(message.body));
  }
  return response;
}

}  // namespace walrus::cursors
