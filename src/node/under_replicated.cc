#include "node/under_replicated.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "base/limits.h"
#include "base/retry_delay.h"
#include "io/await_reply.h"
#include "io/message.h"
#include "peer.pb.h"

namespace walrus::node {
namespace {

constexpr auto kFirstAskDelay = std::chrono::milliseconds(50);
constexpr auto kLongestAskDelay = std::chrono::seconds(2);

}  // namespace

void UnderReplicatedCalls::start() {
  subscription_ = parts_.metadata.subscribe([this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
    if (before->version() == 0) ask_all(*now);
  });
  ask_all(*parts_.metadata.view());
}

void UnderReplicatedCalls::stop() {
  subscription_.reset();
  asking_.clear();
}

void UnderReplicatedCalls::ask_all(const metadata::View& first) {
  for (const auto& [id, node] : first.nodes()) {
    if (id == parts_.self || node.state == metadata::NodeState::kRemoved || asking_.contains(id)) continue;
    asking_[id].start(ask(id, first.version()));
  }
}

io::Flow<> UnderReplicatedCalls::ask(NodeId leader, metadata::Version first_version) {
  const io::TimePoint deadline = parts_.loop.now() + limits::kRestartWait;
  for (RetryDelay delay(kFirstAskDelay, kLongestAskDelay); parts_.loop.now() < deadline;) {
    const auto reply =
        co_await io::await_reply(parts_.transport, leader, {.type = peer::UNDER_REPLICATED}, limits::kCallTimeout);
    if (!reply && reply.error().code == ErrorCode::kUnsupported) co_return;
    const auto header = reply ? io::parse_header<peer::UnderReplicatedReply>(*reply, peer::UNDER_REPLICATED_REPLY)
                              : fail(reply.error());
    if (header && header->version() >= first_version &&
        std::cmp_less_equal(header->partitions_size(), kMaxPartitions)) {
      controller::UnderReplicated found{.version = header->version()};
      for (const std::uint64_t id : header->partitions()) found.partitions.emplace(id);
      co_return parts_.on_reply(leader, found);
    }
    co_await io::delay(parts_.loop, delay.next());
  }
}

void UnderReplicatedCalls::respond(NodeId restarted, io::Reply reply) {
  if (io::Reply earlier = std::exchange(callers_[restarted], std::move(reply))) {
    earlier(fail(ErrorCode::kUnavailable, "a later call has replaced this one"));
  }
  if (!responding_.in_flight()) responding_.start(respond_in_turn());
}

io::Flow<> UnderReplicatedCalls::respond_in_turn() {
  while (!callers_.empty()) {
    const NodeId restarted = callers_.begin()->first;
    io::Reply reply = std::move(callers_.extract(restarted).mapped());
    const auto of_shards = co_await io::gather<controller::UnderReplicated>(
        parts_.shards, [&](std::size_t shard, auto done) { parts_.ask_shard(shard, restarted, std::move(done)); });
    peer::UnderReplicatedReply header;
    header.set_version(std::ranges::min_element(of_shards, {}, &controller::UnderReplicated::version)->version);
    for (const controller::UnderReplicated& found : of_shards) {
      for (const PartitionId id : found.partitions) header.add_partitions(id.value());
    }
    if (std::cmp_greater(header.partitions_size(), kMaxPartitions)) {
      reply(fail(ErrorCode::kUnavailable, "too many partitions are under-replicated"));
    } else {
      reply(io::make_message(peer::UNDER_REPLICATED_REPLY, header));
    }
  }
}

}  // namespace walrus::node
