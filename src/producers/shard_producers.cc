#include "producers/shard_producers.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "io/message.h"
#include "metadata/await_barrier.h"
#include "metadata/scan.h"
#include "metadata/state/partitions/changed_partitions.h"
#include "peer.pb.h"

namespace walrus::producers {
namespace {

constexpr auto kMaintenanceInterval = std::chrono::seconds(5);
constexpr auto kStopSaveTimeout = std::chrono::seconds(3);
/// From this many closed ranges on, it is worth a barrier to learn which of their transactions are finished.
constexpr std::size_t kManyClosedRanges = 16;

}  // namespace

ShardProducers::ShardProducers(const Context& context, std::function<bool(std::string_view)> owns)
    : context_(context), owns_(std::move(owns)) {
  context_.store.observe_appends(this);
}

ShardProducers::~ShardProducers() { context_.store.observe_appends(nullptr); }

const std::shared_ptr<ReplicaProducers>& ShardProducers::replica(PartitionId partition) {
  std::shared_ptr<ReplicaProducers>& known = replicas_[partition];
  if (known) return known;
  known = std::make_shared<ReplicaProducers>(context_, jobs_, partition);
  if (stopped_) {
    known->stop();
  } else if (!maintenance_.in_flight()) {
    context_.clock->start();
    maintenance_.start(keep_maintaining());
  }
  return known;
}

/// Near the limit, silent producers are forgotten sooner, to leave room for busy partitions.
io::Duration ShardProducers::life_at(std::size_t count, std::size_t limit) const {
  return count > limit / 4 * 3 ? std::min<io::Duration>(context_.life, limits::kKafkaProducerRetryTime) : context_.life;
}

void ShardProducers::on_append(storage::SegmentKey key, Offset base, const storage::BatchHeader& header,
                               std::string_view batch) {
  const auto known = replicas_.find(key.partition);
  ReplicaProducers& producers = known != replicas_.end() ? *known->second : *replica(key.partition);
  producers.on_append({key.segment, base, header.base_offset}, header, batch);
}

bool ShardProducers::needs_snapshot(const metadata::PartitionInfo& before, const metadata::PartitionInfo& now) const {
  if (!now.last().has_replica(context_.self) || now.last().base == Offset(0) || !owns_(now.name)) return false;
  if (before.segments.first_uncleaned().id != now.segments.first_uncleaned().id) return true;
  const metadata::SegmentInfo* const was_open = now.segments.find(before.last().id);
  return was_open == nullptr || !was_open->has_replica(context_.self) || !before.last().has_replica(context_.self);
}

void ShardProducers::on_view(const metadata::View& before, const metadata::View& now) {
  if (stopped_) return;
  metadata::each_changed_partition(&before, now, [this](const auto* earlier, const metadata::PartitionInfo& partition) {
    if (replicas_.contains(partition.id) || (earlier != nullptr && needs_snapshot(*earlier, partition))) {
      replica(partition.id)->on_view();
    }
  });
}

bool ShardProducers::may_delete(storage::SegmentKey key) {
  return key.segment >= metadata::kFirstCleanedId || replica(key.partition)->may_delete(key.segment);
}

void ShardProducers::send_snapshot(const peer::Producers& request, io::Reply reply) {
  flows_.start(make_reply(request), std::move(reply));
}

io::Flow<Result<io::Message>> ShardProducers::make_reply(peer::Producers request) {
  const metadata::ViewPtr view = context_.metadata.view();
  const metadata::PartitionPtr partition = view->find_partition(PartitionId(request.topic_id()));
  if (!partition) co_return fail(ErrorCode::kNotFound);
  WALRUS_CO_ASSIGN(const auto snapshot, replica(partition->id)->snapshot_reaching(Offset(request.min_end())));
  const LogPosition end = snapshot->end;
  if (!request.has_min_end()) {  // a node before 0.4 takes the table to be as of the segment's end
    if (end.segment.value() != request.segment_id() + 1 || end.offset != end.base) co_return fail(ErrorCode::kNotFound);
    snapshot->table.bound_registrations(view->version());
  }
  peer::ProducersReply message;
  snapshot->write(message, partition->id, context_.clock->now());
  // After a crash, a lone replica gives the offsets of batches that were not durable to others in the same segment.
  if (partition->last().replicas.size() == 1) WALRUS_CO_TRY(co_await await_durable(context_, partition->id, end));
  co_return io::make_message(peer::PRODUCERS_REPLY, message);
}

io::Flow<Result<std::string>> ShardProducers::encode_snapshot(PartitionId partition, Offset min_end) {
  const std::shared_ptr<ReplicaProducers> kept = replica(partition);
  co_return co_await kept->encode_reaching(min_end);
}

io::Flow<> ShardProducers::keep_maintaining() {
  for (;;) {
    co_await io::delay(context_.loop, kMaintenanceInterval + context_.metadata.view()->scan_interval());
    refused_starts_.expire(context_.loop.now());
    co_await maintain();
  }
}

/// A leader does the same for its own table (partition_producers.h).
io::Flow<> ShardProducers::maintain() {
  std::vector<PartitionId> ids;
  ids.reserve(replicas_.size());
  for (const auto& [id, each] : replicas_) ids.push_back(id);
  // With three replicas, a shard follows twice as many partitions as it leads.
  const io::Duration life = life_at(followed_kafka_producers_, 2 * context_.memory.kafka_producers);
  const bool has_many_resumptions = std::exchange(resumptions_, 0) > context_.memory.kafka_producers;
  std::size_t followed = 0;
  std::vector<std::pair<PartitionId, LogPosition>> with_closed_ranges;
  co_await metadata::scan_in_steps(context_.loop, ids.size(), [&](std::size_t i) -> std::size_t {
    const std::shared_ptr<ReplicaProducers>& each = replica(ids[i]);
    if (!each->maintain() && each.use_count() == 1) return replicas_.erase(ids[i]);
    if (!each->snapshot()) return 1;
    ProducerTable& table = each->snapshot()->table;
    if (has_many_resumptions) table.resumptions().drop_older_half();
    resumptions_ += table.resumptions().hashes().size();
    if (each->has_leader()) return 1;
    const std::size_t forgotten = table.forget_silent_since(context_.clock->now() - life);
    followed += table.kafka_producers();
    if (table.transactions().closed_ranges() >= kManyClosedRanges) {
      with_closed_ranges.emplace_back(ids[i], each->snapshot()->end);
    }
    return 1 + forgotten;
  });
  followed_kafka_producers_ = followed;
  if (with_closed_ranges.empty()) co_return;
  if (const Status caught_up = co_await metadata::await_barrier(context_.metadata); !caught_up) co_return;
  const metadata::ViewPtr view = context_.metadata.view();
  for (const auto& [id, seen] : with_closed_ranges) {
    const metadata::PartitionPtr partition = view->find_partition(id);
    const ReplicaProducers& each = *replica(id);
    if (!partition || each.has_leader() || !each.snapshot() || each.snapshot()->end.segment != seen.segment) continue;
    each.snapshot()->forget_finished(*view, *partition, seen.offset);
  }
}

io::Flow<> ShardProducers::save_all(io::Task done) {
  stopped_ = true;
  maintenance_.cancel();
  for (const auto& [id, each] : replicas_) each->stop();
  co_await jobs_.saves.await_empty(kStopSaveTimeout);
  done();
}

}  // namespace walrus::producers
