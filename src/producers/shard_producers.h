// The producer snapshots of all partitions of which this shard has a replica (replica_producers.h). It passes appends
// and views on to them, and lets the producers of followed partitions expire.
//
// A partition gets its snapshot with the first append or request. An idle one gets it only when it would otherwise be
// lost: when this node becomes a replica, or segments are dropped. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>

#include "producers/refused_starts.h"
#include "producers/replica_producers.h"

namespace walrus::peer {
class Producers;
}

namespace walrus::producers {

class ShardProducers final : private storage::AppendObserver {
 public:
  /// `owns` tells the partitions of this shard.
  ShardProducers(const Context& context, std::function<bool(std::string_view)> owns);
  ~ShardProducers() override;
  ShardProducers(const ShardProducers&) = delete;
  ShardProducers& operator=(const ShardProducers&) = delete;

  const Context& context() const { return context_; }
  const std::shared_ptr<ReplicaProducers>& replica(PartitionId partition);
  /// Kafka producers in the tables of the shard's leaders.
  std::size_t& led_kafka_producers() { return led_kafka_producers_; }
  RefusedStarts& refused_starts() { return refused_starts_; }
  /// How long a Kafka producer is remembered while the shard has `count` of at most `limit`.
  io::Duration life_at(std::size_t count, std::size_t limit) const;

  void on_view(const metadata::View& before, const metadata::View& now);
  /// See ReplicaProducers::may_delete().
  bool may_delete(storage::SegmentKey key);
  /// Answers another node's request for a snapshot.
  void send_snapshot(const peer::Producers& request, io::Reply reply);
  /// A snapshot in its stored form, which reaches `min_end` or a later offset.
  io::Flow<Result<std::string>> encode_snapshot(PartitionId partition, Offset min_end);
  /// A clean stop: saves the snapshots, for a limited time. Call it before the store closes.
  void stop(io::Task done) { flows_.start(save_all(std::move(done))); }

 private:
  void on_append(storage::SegmentKey key, Offset base, const storage::BatchHeader& header,
                 std::string_view batch) override;
  bool needs_snapshot(const metadata::PartitionInfo& before, const metadata::PartitionInfo& now) const;
  io::Flow<Result<io::Message>> make_reply(peer::Producers request);
  io::Flow<> keep_maintaining();
  io::Flow<> maintain();
  io::Flow<> save_all(io::Task done);

  const Context context_;
  const std::function<bool(std::string_view)> owns_;
  std::unordered_map<PartitionId, std::shared_ptr<ReplicaProducers>> replicas_;
  std::size_t led_kafka_producers_ = 0;
  std::size_t followed_kafka_producers_ = 0;  // as of the last maintain()
  std::size_t resumptions_ = 0;               // in all tables, as of the last maintain()
  RefusedStarts refused_starts_{context_.memory.kafka_producers};
  bool stopped_ = false;
  Jobs jobs_{JobQueue(context_.loop), JobQueue(context_.loop)};
  io::FlowSet flows_;
  io::RunningFlow maintenance_;
};

}  // namespace walrus::producers
