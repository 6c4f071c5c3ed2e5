#include "producers/snapshot_sources.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "base/planted_bug.h"
#include "io/await_reply.h"
#include "io/message.h"
#include "metadata/await_barrier.h"
#include "metadata/state/backup/backup.h"
#include "peer.pb.h"
#include "producers/log_replay.h"

namespace walrus::producers {
namespace {

/// The other nodes that are up, those first that most likely have a snapshot.
std::vector<NodeId> peers_to_ask(const metadata::View& view, const metadata::PartitionInfo& partition, NodeId self) {
  std::vector<NodeId> peers;
  const auto add = [&](NodeId node) {
    if (node != self && view.is_up(node) && std::ranges::count(peers, node) == 0) peers.push_back(node);
  };
  add(partition.last().leader);
  if (const std::size_t count = partition.segments.size(); count > 1) {
    std::ranges::for_each(partition.segments[count - 2].replicas, add);
  }
  std::ranges::for_each(partition.last().replicas, add);
  for (const auto& [node, info] : view.nodes()) add(node);
  return peers;
}

io::Flow<Result<ProducerSnapshot>> ask_peer(const Context& context, const metadata::PartitionInfo& partition,
                                            NodeId node, Offset min_end) {
  peer::Producers request;
  request.set_topic_id(partition.id.value());
  request.set_segment_id(partition.last().id.value() - 1);
  request.set_version(context.metadata.view()->version());
  request.set_min_end(min_end.value());
  WALRUS_CO_ASSIGN(const io::Message reply,
                   co_await io::await_reply(context.transport, node, io::make_message(peer::PRODUCERS, request),
                                            limits::kQuorumTimeout));
  WALRUS_CO_ASSIGN(const auto message, io::parse_header<peer::ProducersReply>(reply, peer::PRODUCERS_REPLY));
  WALRUS_CO_ASSIGN(ProducerSnapshot snapshot, ProducerSnapshot::read(message, context.clock->now()));
  if (!message.has_end()) snapshot.end = LogPosition::start_of(partition.last());
  if (snapshot.end.offset < min_end || !snapshot.follow(partition)) co_return fail(ErrorCode::kNotFound);
  co_return snapshot;
}

/// Nodes before Feature::kProducerSnapshots have forgotten the producers of older segments. Reading those after an
/// upgrade would only make writers wait.
bool has_live_producers(const Context& context, const metadata::View& view, const metadata::SegmentInfo& segment,
                        Epoch sealed_at) {
  const metadata::Version since = view.producer_snapshots_since();
  if (since == 0 || sealed_at.value() < since) return false;
  return segment.latest_ms <= 0 ||
         segment.latest_ms > context.loop.wall_ms() - context.life / std::chrono::milliseconds(1);
}

/// Whether the segment's upload ends at this offset, and has a snapshot.
bool has_snapshot_in_bucket(const Context& context, const metadata::SegmentInfo& segment, Offset at) {
  return context.reader.cold_source() != nullptr && segment.upload && segment.uploaded_end() == at &&
         segment.upload->producers_bytes() > 0;
}

}  // namespace

io::Flow<PeerSnapshot> ask_peers(const Context& context, metadata::PartitionPtr partition, Offset min_end) {
  PeerSnapshot found;
  for (const NodeId node : peers_to_ask(*context.metadata.view(), *partition, context.self)) {
    auto snapshot = co_await ask_peer(context, *partition, node, min_end);
    if (!snapshot) {
      found.may_come_later |= snapshot.error().code != ErrorCode::kNotFound;
      continue;
    }
    min_end = snapshot->end.offset + 1;
    const bool is_enough = lag_of(context, *partition, snapshot->end).is_small();
    found.latest = *std::move(snapshot);
    if (is_enough) break;
  }
  if (!found.latest) co_return found;
  // The snapshot lacks the transactions that its node knows to be finished. A leader with an older view would write
  // their markers again.
  const Status caught_up = co_await metadata::await_barrier(context.metadata);
  if (!caught_up) co_return PeerSnapshot{.may_come_later = true};
  co_return found;
}

RebuildStart rebuild_start(const Context& context, const metadata::PartitionInfo& partition) {
  const metadata::ViewPtr view = context.metadata.view();
  const metadata::SegmentList& segments = partition.segments;
  // Compaction leaves the last batches of each producer recognizable, but only from `producers_from` on.
  const metadata::Checkpoint& kept = partition.cleaning->producers_from;
  RebuildStart start;
  std::size_t first = segments.size() - 1;
  for (std::uint64_t bytes = 0;; --first) {
    if (has_snapshot_in_bucket(context, segments[first], segments[first].base)) start.uploaded = &segments[first];
    if (first == 0 || start.uploaded != nullptr) break;
    const metadata::SegmentInfo& before = segments[first - 1];
    if (before.end == before.base) continue;
    if ((before.remote() || before.end == partition.restored_end) &&
        has_snapshot_in_bucket(context, before, before.end)) {
      start.uploaded = &before;
      break;
    }
    if (before.lost() || before.evicted || (before.cleaned() && before.end <= kept.offset)) break;
    if (bytes >= kLargeLagBytes && !has_live_producers(context, *view, before, segments[first].opened())) break;
    if (bytes > 0 && planted(PlantedBug::kQuietProducerIsForgotten)) break;
    bytes += kSegmentLagBytes + before.bytes;
  }
  const std::optional<SegmentId> floor = view->transaction_floor(partition);
  const metadata::SegmentInfo& segment =
      segments[std::min(first, floor ? segments.position_of(*floor).value_or(first) : first)];
  start.position = LogPosition::start_of(segment);
  start.horizon = segment.base == Offset(0) ? 0 : segment.opened().value();
  if (segment.cleaned() && kept.offset > segment.base) {
    start.position.offset = std::min(kept.offset, segment.end);
    start.horizon = kept.index;
  }
  return start;
}

/// The uploaded snapshot may be ahead of its segment. The producers that truncate() drops have later batches: those are
/// read next, or were lost in a restore. The ranges of transactions are read anew, from start.position on.
io::Flow<Result<ProducerSnapshot>> download_snapshot(const Context& context, RebuildStart start) {
  const auto upload = start.uploaded->upload;
  WALRUS_CO_ASSIGN(const SharedBytes bytes, co_await context.reader.cold_source()->read_producers(upload));
  WALRUS_CO_ASSIGN(ProducerSnapshot snapshot,
                   ProducerSnapshot::decode(bytes.view(), PartitionId(upload->partition()), context.clock->now()));
  snapshot.table.truncate(Offset(upload->end()));
  snapshot.end = start.position;
  co_return snapshot;
}

}  // namespace walrus::producers
