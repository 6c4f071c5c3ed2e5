#include "replication/holder_check.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "io/await_reply.h"
#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"
#include "storage/segment/content_hash.h"

namespace walrus::replication {
namespace {

bool are_whole_from(const storage::Batches& batches, Offset next) {
  for (const SharedBytes& batch : batches) {
    const auto header = storage::check_batch(batch.view());
    if (!header || header->base_offset != next) return false;
    next = header->end_offset();
  }
  return !batches.empty();
}

}  // namespace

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
  co_return segment.hash == 0 || hash == segment.hash ? Status() : fail(ErrorCode::kCorrupt);
}

io::Flow<Result<storage::Batches>> fetch_from_holder(io::Transport& transport, NodeId holder, storage::SegmentKey key,
                                                     Offset from, std::uint64_t version, bool uncached,
                                                     io::Duration timeout) {
  peer::Fetch request;
  request.set_topic_id(key.partition.value());
  request.set_segment_id(key.segment.value());
  request.set_from(from.value());
  request.set_max_bytes(limits::kRepairChunkBytes);
  request.set_version(version);
  request.set_uncached(uncached);
  request.set_background(true);
  io::Message message = io::make_message(peer::FETCH, request);
  message.is_background = true;
  const auto reply = co_await io::await_reply(transport, holder, std::move(message), timeout);
  co_return reply ? split_batches(reply->body) : fail(reply.error());
}

io::Flow<Offset> mend_from_holders(HolderCheck check, storage::ShardStore& store) {
  const SealedSegment& segment = check.segment;
  // The hash is that of the batches as they were appended. If it differs from the sealed hash, overwriting would have
  // to change more than their bytes.
  const auto replica = [&]() -> storage::Segment* {
    storage::Segment* const own = store.find(segment.key);
    const bool is_whole = own != nullptr && own->status() && own->end() == segment.end;
    return is_whole && (segment.hash == 0 || own->hash() == segment.hash) ? own : nullptr;
  };
  SegmentVerifier verifier(check.loop, store, io::DiskClass::kRepair, segment);
  for (std::optional<Offset> overwritten; replica() != nullptr;) {
    const Status verified = co_await verifier.verify_stored();
    const Offset from = verifier.verified_end();
    if (verified) co_return from;
    if (from == segment.end) break;
    if (!storage::is_fault_of_file(verified.error()) || overwritten == from) co_return from;
    for (const NodeId holder : check.holders) {
      const auto batches = co_await fetch_from_holder(check.transport, holder, segment.key, from, check.version);
      if (!batches || !are_whole_from(*batches, from) || replica() == nullptr) continue;
      if (replica()->overwrite(verifier.bytes(), *batches)) overwritten = from;
      break;
    }
    if (overwritten != from) co_return from;
  }
  co_return segment.base;
}

io::Flow<OtherHolders> check_holders(HolderCheck check) {
  OtherHolders best = OtherHolders::kDamagedThereToo;
  for (const NodeId holder : check.holders) {
    const SegmentSource source = [&check, holder](Offset from) {
      return fetch_from_holder(check.transport, holder, check.segment.key, from, check.version, /*uncached=*/true);
    };
    const Status whole = co_await check_source(check.loop, check.segment, source);
    if (whole) co_return OtherHolders::kOneIsIntact;
    if (!storage::is_fault_of_file(whole.error())) best = OtherHolders::kUnknown;
    const auto there =
        co_await fetch_from_holder(check.transport, holder, check.segment.key, check.damaged_here, check.version);
    if (there) best = std::max(best, OtherHolders::kDamagedElsewhere);
  }
  co_return best;
}

}  // namespace walrus::replication
