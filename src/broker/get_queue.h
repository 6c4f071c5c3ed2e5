// The GETs of one partition that wait at this node for a record. One TAKE is in flight at a time; it asks for as many
// records as there are waiters. Loop thread only.
//
// A GET of a topic with several partitions may be served by any of them: it leaves this queue and tries the queue of
// each partition in turn (partition_walk.h).
#pragma once

#include <memory>
#include <string>

#include "broker/delayed_requests.h"
#include "broker/known_partition.h"
#include "broker/partition_queue.h"

namespace walrus::broker {

class GetQueue : public PartitionQueue, public std::enable_shared_from_this<GetQueue> {
 public:
  enum class Scope : std::uint8_t { kTopic, kPartition };
  GetQueue(const QueueContext& context, std::string partition, Scope scope = Scope::kTopic);

  void add(Waiter waiter);
  void pump() override;
  void on_change() override;
  void drop_unsent(const Error& error) override;
  bool empty() const override { return waiters_.empty() && !taking_ && (!partition_0_ || partition_0_->empty()); }
  void add_and_pump(Waiter waiter);

 private:
  struct DelayedWaiter {
    Waiter waiter;
    io::TimePoint deadline;
  };

  static void refuse(const std::vector<DelayedWaiter>& delayed, const Error& error);
  void on_taken(std::uint32_t requested, Result<cursors::Taken> taken);
  void deliver(const cursors::Taken& taken, std::uint32_t requested);
  void drop_closing();
  void spread(const metadata::PartitionInfo& partition);

  QueueContext context_;
  const Scope scope_;
  KnownPartition partition_;
  TrafficCounter traffic_;
  DelayedRequests<DelayedWaiter> waiters_;  // the waiters of the TAKE in flight come first
  bool taking_ = false;
  std::shared_ptr<GetQueue> partition_0_;  // if this queue serves a topic with several partitions
  std::uint32_t turn_ = 0;                 // the partition that is tried first
};

}  // namespace walrus::broker
