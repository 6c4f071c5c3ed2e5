// The requests of this node's clients about one partition, in one queue for each kind. A queue is made for its first
// request. Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "broker/fetch_queue.h"
#include "broker/get_queue.h"
#include "broker/group_queue.h"
#include "broker/put_queue.h"

namespace walrus::broker {

class PartitionQueues {
 public:
  PartitionQueues(const QueueContext& context, std::string partition)
      : context_(context), partition_(std::move(partition)) {}

  const std::string& partition() const { return partition_; }

  template <class Queue>
  Queue& get() {
    auto& queue = std::get<std::shared_ptr<Queue>>(queues_);
    if (!queue) queue = std::make_shared<Queue>(context_, partition_);
    return *queue;
  }

  // As in PartitionQueue, for each queue.
  void pump() {
    each([](PartitionQueue& queue) { queue.pump(); });
  }
  void on_change() {
    each([](PartitionQueue& queue) { queue.on_change(); });
  }
  void drop_unsent(const Error& error) {
    each([&](PartitionQueue& queue) { queue.drop_unsent(error); });
  }
  void end(const Error& error) {
    each([&](PartitionQueue& queue) { queue.end(error); });
  }
  bool empty() const {
    return std::apply([](const auto&... queue) { return (... && (!queue || queue->empty())); }, queues_);
  }

 private:
  template <class Visit>
  void each(Visit visit) {
    std::apply([&](const auto&... queue) { (..., (queue ? visit(*queue) : void())); }, queues_);
  }

  QueueContext context_;
  const std::string partition_;
  std::tuple<std::shared_ptr<PutQueue>, std::shared_ptr<GetQueue>, std::shared_ptr<FetchQueue>,
             std::shared_ptr<GroupQueue>>
      queues_;
};

}  // namespace walrus::broker
