#include "replication/holder_check.h"

#include <utility>

#include "io/await_reply.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/segment/content_hash.h"

namespace walrus::replication {

io::Flow<Status> check_source(io::Loop& loop, SealedSegment segment, SegmentSource source) {
  std::uint64_t hash = 0;
  for (Offset next = segment.base; next < segment.end;) {
    WALRUS_CO_ASSIGN(const auto batches, co_await source(next));
    if (batches.empty()) co_return fail(ErrorCode::kCorrupt);
    for (const SharedBytes& batch : batches) {
      WALRUS_CO_ASSIGN(const auto header, storage::check_batch(batch.view()));
      if (header.base_offset != next) co_return fail(ErrorCode::kCorrupt);
      hash = storage::extend_hash(hash, header);
      next = header.end_offset();
    }
    co_await io::delay(loop, io::Duration(0));
  }
  co_return segment.hash == 0 || hash == segment.hash ? Status() : fail(ErrorCode::kCorrupt, kOtherContent);
}

io::Flow<Result<storage::Batches>> fetch_from_holder(io::Transport& transport, NodeId holder, storage::SegmentKey key,
                                                     Offset from, std::uint64_t version, FetchOptions options) {
  peer::Fetch request;
  request.set_topic_id(key.partition.value());
  request.set_segment_id(key.segment.value());
  request.set_from(from.value());
  request.set_max_bytes(static_cast<std::uint32_t>(options.max_bytes));
  request.set_version(version);
  request.set_uncached(options.uncached);
  request.set_background(true);
  io::Message message = io::make_message(peer::FETCH, request);
  message.is_background = true;
  const auto reply = co_await io::await_reply(transport, holder, std::move(message), options.timeout);
  co_return reply ? split_batches(reply->body) : fail(reply.error());
}

io::Flow<Status> check_holder(const HolderCheck& check, NodeId holder) {
  return check_source(check.loop, check.segment, [&check, holder](Offset from) {
    return fetch_from_holder(check.transport, holder, check.segment.key, from, check.version, {.uncached = true});
  });
}

io::Flow<Result<storage::OffsetPosition>> ask_past_damage(const HolderCheck& check, NodeId holder, Offset damaged) {
  peer::Locate request;
  request.set_topic_id(check.segment.key.partition.value());
  request.set_segment_id(check.segment.key.segment.value());
  request.set_version(check.version);
  request.set_past_damage_at(damaged.value());
  io::Message message = io::make_message(peer::LOCATE, request);
  WALRUS_CO_ASSIGN(const auto reply,
                   co_await io::await_reply(check.transport, holder, std::move(message), limits::kCallTimeout));
  WALRUS_CO_ASSIGN(const auto located, io::parse_header<peer::LocateReply>(reply, peer::LOCATE_REPLY));
  // An earlier version takes the request for a search by time, and finds the segment's first record.
  if (Offset(located.offset()) <= damaged) co_return fail(ErrorCode::kUnsupported);
  co_return storage::OffsetPosition{Offset(located.offset()), located.position()};
}

io::Flow<OtherHolders> check_holders(HolderCheck check) {
  OtherHolders best = OtherHolders::kNoneIsIntact;
  for (const NodeId holder : check.holders) {
    const Status whole = co_await check_holder(check, holder);
    if (whole) co_return OtherHolders::kOneIsIntact;
    if (!storage::is_fault_of_file(whole.error())) best = OtherHolders::kUnknown;
  }
  co_return best;
}

}  // namespace walrus::replication
