#include "leader/peer_service.h"

#include <algorithm>
#include <utility>

#include "io/message.h"
#include "peer.pb.h"
#include "replication/batch_body.h"

namespace walrus::leader {

namespace {

constexpr std::size_t kMaxFetchBytes = 4 * limits::kMiB;

/// Another node that waits for a response on behalf of its client.
class RequestingNode : public cursors::Requester {
 public:
  explicit RequestingNode(std::weak_ptr<const void> connection) : connection_(std::move(connection)) {}
  bool ending() const override { return connection_.expired(); }

 private:
  const std::weak_ptr<const void> connection_;
};

io::Message taken_message(const cursors::Taken& taken) {
  peer::TakeReply header;
  header.set_at_end(taken.at_end);
  std::string body;
  for (const std::string_view payload : taken.payloads) {
    header.add_sizes(static_cast<std::uint32_t>(payload.size()));
    body.append(payload);
  }
  return io::make_message(peer::TAKE_REPLY, header, SharedBytes(std::move(body)));
}

Isolation isolation_of(const auto& request) {
  return request.read_committed() ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

void set_last_stable(const Watermarks& marks, auto& header) {
  if (marks.last_stable < marks.high) header.set_last_stable(marks.last_stable.value());
  header.set_aborts_version(marks.aborts_version);
}

io::Message watermarks_message(const Watermarks& marks) {
  peer::WatchReply header;
  header.set_commit(marks.high.value());
  set_last_stable(marks, header);
  return io::make_message(peer::WATCH_REPLY, header);
}

io::Message batches_message(const storage::Batches& batches, const Watermarks& marks) {
  peer::FetchReply header;
  header.set_readable_end(marks.high.value());
  set_last_stable(marks, header);
  return io::make_message(peer::FETCH_REPLY, header, replication::join_batches(batches));
}

io::Message state_message(const OpenSegmentState& open) {
  peer::StateReply header;
  header.set_version(open.version);
  header.set_commit(open.high_watermark.value());
  header.set_cursor(open.cursor.value());
  header.set_default_fsync(to_string(open.default_fsync));
  header.set_damage(open.damage);
  header.set_last_stable(open.last_stable.value());
  header.set_held_back_by(open.held_back_by);
  return io::make_message(peer::STATE_REPLY, header);
}

/// Makes the reply whose header has nothing but one offset.
template <class Header>
auto offset_message(std::uint16_t type, void (Header::*set_offset)(std::uint64_t)) {
  return [type, set_offset](Offset offset) {
    Header header;
    (header.*set_offset)(offset.value());
    return io::make_message(type, header);
  };
}

/// A callback that replies with the message which `make_message` makes of the response.
template <class Response, class MakeMessage>
auto replying(io::Reply reply, MakeMessage make_message) {
  return [reply = std::move(reply), make_message](Result<Response> response) mutable {
    if (!response) return reply(fail(response.error()));
    reply(make_message(*std::move(response)));
  };
}

io::Message boundary_message(storage::OffsetPosition boundary) {
  peer::LocateReply located;
  located.set_offset(boundary.offset.value());
  located.set_position(boundary.position);
  return io::make_message(peer::LOCATE_REPLY, located);
}

}  // namespace

template <class Request>
void PeerService::ask_leader(const io::Message& message, io::Reply& reply, auto ask) {
  const auto request = io::parse_header<Request>(message, message.type);
  if (!request) return reply(fail(request.error()));
  auto leader = leaders_.find(PartitionId(request->topic_id()), Epoch(request->epoch()));
  if (!leader) return reply(fail(leader.error()));
  ask(**leader, *request);
}

void PeerService::handle(NodeId from, metadata::Version version, const io::Message& message, io::Reply reply) {
  // Replicas respond at once: a message fully identifies its segment, and a node whose metadata lags must not hold up a
  // quorum.
  if (replicas_.handle(message, reply)) return;
  if (metadata_.view()->version() >= version) return execute(from, message, std::move(reply));
  auto on_view = [this, from, message, reply = std::move(reply)](const Status& caught_up) mutable {
    if (!caught_up) return reply(fail(ErrorCode::kNotLeader, "this node's metadata is behind"));
    execute(from, message, std::move(reply));
  };
  metadata_.wait_for(version, kCatchUpTimeout, std::move(on_view));
}

void PeerService::execute(NodeId from, const io::Message& message, io::Reply reply) {
  switch (message.type) {
    case peer::APPEND:
      return streams_.append(from, message, std::move(reply));
    case peer::OUTCOME:
      return streams_.report_outcome(from, message, std::move(reply));
    case peer::FETCH:
      return fetch(from, message, std::move(reply));
    case peer::LOCATE:
      return locate(message, std::move(reply));
    case peer::PRODUCERS:
      return producers(message, std::move(reply));
    case peer::TAKE:
      return ask_leader<peer::Take>(message, reply, [&](PartitionLeader& leader, const peer::Take& request) {
        leader.reads().take(request.max_records(), request.max_bytes(),
                            replying<cursors::Taken>(std::move(reply), taken_message));
      });
    case peer::WATCH:
      return ask_leader<peer::Watch>(message, reply, [&](PartitionLeader& leader, const peer::Watch& request) {
        const auto max_wait =
            std::min<io::Duration>(std::chrono::milliseconds(request.max_wait_ms()), limits::kMaxWatchWait);
        leader.reads().await_end(isolation_of(request), Offset(request.beyond()), max_wait,
                                 replying<Watermarks>(std::move(reply), watermarks_message));
      });
    case peer::GROUP:
      return ask_leader<peer::Group>(message, reply, [&](PartitionLeader& leader, const peer::Group& request) {
        auto call = cursors::read_call(request);
        if (!call) return reply(fail(call.error()));
        if (message.caller) call->reader = std::make_shared<RequestingNode>(*message.caller);
        leader.reads().group(std::move(*call),
                             replying<cursors::GroupResponse>(std::move(reply), cursors::group_reply));
      });
    case peer::SETTLE:
      return ask_leader<peer::Settle>(message, reply, [&](PartitionLeader& leader, const peer::Settle&) {
        leader.reads().await_appended(
            replying<Offset>(std::move(reply), offset_message(peer::SETTLE_REPLY, &peer::SettleReply::set_end)));
      });
    default:
      return ask_leader<peer::State>(message, reply, [&](PartitionLeader& leader, const peer::State& request) {
        state(leader, request, std::move(reply));
      });
  }
}

void PeerService::state(PartitionLeader& leader, const peer::State& request, io::Reply reply) {
  if (request.typed()) return leader.reads().state(replying<OpenSegmentState>(std::move(reply), state_message));
  // A node of an earlier version passes the body on to its client.
  const auto make_message = [this, id = leader.partition(),
                             epoch = leader.epoch()](OpenSegmentState open) -> Result<io::Message> {
    WALRUS_ASSIGN(const PartitionState whole, PartitionState::in(*metadata_.view(), id, epoch, std::move(open)));
    return io::Message{.type = peer::STATE_REPLY, .body = SharedBytes(state_texts_.json(whole.partition, whole.open))};
  };
  leader.reads().state(replying<OpenSegmentState>(std::move(reply), make_message));
}

void PeerService::fetch(NodeId from, const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Fetch>(message, peer::FETCH);
  if (!request) return reply(fail(request.error()));
  // Repair comes last: its records would compete with the writers' for the link.
  const io::Duration pause =
      request->background() ? windows_.background_pause(from, request->max_bytes()) : io::Duration(0);
  if (pause == io::Duration(0) || !paused_reads_.has_room()) return read(*request, std::move(reply));
  paused_reads_.start(read_after(pause, *request, std::move(reply)));
}

io::Flow<> PeerService::read_after(io::Duration pause, peer::Fetch request, io::Reply reply) {
  co_await io::delay(windows_.loop(), pause);
  read(request, std::move(reply));
}

void PeerService::read(const peer::Fetch& request, io::Reply reply) {
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(PartitionId(request.topic_id()));
  const metadata::SegmentInfo* segment = partition ? partition->find(SegmentId(request.segment_id())) : nullptr;
  if (segment == nullptr) return reply(fail(ErrorCode::kNotFound, "no such segment"));
  const Offset from(request.from());
  const std::size_t max_bytes = std::min<std::size_t>(request.max_bytes(), kMaxFetchBytes);
  const io::DiskClass disk_class = request.background() ? io::DiskClass::kRepair : io::DiskClass::kReads;
  if (segment->sealed() && from >= segment->end) return reply(fail(ErrorCode::kNotLeader, "a later segment holds it"));
  if (segment->sealed()) {
    // A caller that takes the segment for open relies on these watermarks.
    const metadata::ViewPtr view = metadata_.view();
    const metadata::PartitionTransactionsPtr listed = view->transactions().partitions.find(partition->id);
    const Watermarks marks{.high = segment->end,
                           .last_stable = std::min(segment->end, view->stable_base(*partition)),
                           .aborts_version = listed ? listed->aborts_version : 0};
    if (marks.readable_end(isolation_of(request)) < segment->end) {
      return reply(fail(ErrorCode::kNotLeader, "a later leader knows the last stable offset"));
    }
    const auto make_message = [marks](const storage::Batches& read) { return batches_message(read, marks); };
    return reader_.read_local(partition->id, *segment, from, max_bytes,
                              replying<storage::Batches>(std::move(reply), make_message),
                              {disk_class, request.uncached()});
  }
  auto leader = leaders_.find(*partition);
  if (!leader) return reply(fail(leader.error()));
  (*leader)->reads().read(
      from, max_bytes, isolation_of(request),
      replying<TailRead>(std::move(reply),
                         [](const TailRead& read) { return batches_message(read.batches, read.watermarks()); }),
      disk_class);
}

void PeerService::locate(const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Locate>(message, peer::LOCATE);
  if (!request) return reply(fail(request.error()));
  const metadata::PartitionPtr partition = metadata_.view()->find_partition(PartitionId(request->topic_id()));
  const metadata::SegmentInfo* segment = partition ? partition->find(SegmentId(request->segment_id())) : nullptr;
  if (segment == nullptr) return reply(fail(ErrorCode::kNotFound, "no such segment"));
  if (request->max_time()) {
    auto leader = segment->sealed() ? fail(ErrorCode::kNotLeader) : leaders_.find(*partition);
    if (!leader) return reply(fail(leader.error()));
    peer::LocateReply located;
    located.set_max_time_ms((*leader)->reads().max_time());
    return reply(io::make_message(peer::LOCATE_REPLY, located));
  }
  if (request->has_past_damage_at()) {
    return reader_.find_past_damage(partition->id, *segment, Offset(request->past_damage_at()),
                                    replying<storage::OffsetPosition>(std::move(reply), boundary_message));
  }
  storage::OffsetDone done =
      replying<Offset>(std::move(reply), offset_message(peer::LOCATE_REPLY, &peer::LocateReply::set_offset));
  if (segment->sealed() && request->end()) return done(fail(ErrorCode::kNotLeader, "a later segment holds the end"));
  if (segment->sealed()) {
    return reader_.find_time_local(partition->id, *segment, request->timestamp_ms(), std::move(done));
  }
  auto leader = leaders_.find(*partition);
  if (!leader) return done(fail(leader.error()));
  if (request->end()) return (*leader)->reads().find_end(isolation_of(*request), std::move(done));
  (*leader)->reads().find_time(request->timestamp_ms(), std::move(done));
}

void PeerService::producers(const io::Message& message, io::Reply reply) {
  const auto request = io::parse_header<peer::Producers>(message, peer::PRODUCERS);
  if (!request) return reply(fail(request.error()));
  if (request->epoch() != 0) {
    return ask_leader<peer::Producers>(message, reply, [&](PartitionLeader& leader, const peer::Producers&) {
      const auto described = leader.describe_producers();
      if (!described) return reply(fail(described.error()));
      reply(io::make_message(peer::PRODUCERS_REPLY, *described));
    });
  }
  producers_.send_snapshot(*request, std::move(reply));
}

}  // namespace walrus::leader
