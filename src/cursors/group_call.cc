#include "cursors/group_call.h"

#include <utility>

#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/record_batch.h"

namespace walrus::cursors {

void GroupCall::set_position(Offset offset) {
  if (auto* seek = std::get_if<verbs::Seek>(&verb)) seek->offset = offset;
  if (auto* share = std::get_if<verbs::Share>(&verb)) share->offset = offset;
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
