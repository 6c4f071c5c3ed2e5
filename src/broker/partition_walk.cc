#include "broker/partition_walk.h"

#include <utility>

#include "broker/broker.h"
#include "broker/get_queue.h"

namespace walrus::broker {

PartitionWalk::PartitionWalk(const QueueContext& context, std::string topic, Options options, Waiter client)
    : context_(context), topic_(std::move(topic)), options_(std::move(options)), client_(std::move(client)) {}

PartitionWalk::~PartitionWalk() {
  // This may run on another partition's loop, but a session must be destroyed on its own loop.
  context_.loop.post([client = std::move(client_)] {});
}

void PartitionWalk::try_next_partition() {
  const std::uint32_t index = (options_.first + tried_++) % options_.partitions;
  Waiter self{.sink = shared_from_this()};
  if (index == 0) {
    const std::shared_ptr<GetQueue> queue = options_.queue_of_0.lock();
    if (queue) return queue->add_and_pump(std::move(self));
    return on_result(fail(ErrorCode::kTopicNotFound));
  }
  const std::string name = metadata::partition_name(topic_, index);
  context_.directory->post_to_owner(name, [name, self = std::move(self)](Broker& broker) {
    broker.take(name, self);
    broker.flush();
  });
}

void PartitionWalk::on_taken(std::uint64_t, const Result<std::optional<std::string_view>>& value) {
  Result<std::optional<std::string>> copy =
      value ? Result<std::optional<std::string>>(std::optional<std::string>(*value)) : fail(value.error());
  context_.loop.post([self = shared_from_this(), copy = std::move(copy)] { self->on_result(copy); });
}

void PartitionWalk::on_result(const Result<std::optional<std::string>>& value) {
  if (value && !*value && tried_ < options_.partitions) return try_next_partition();
  if (value) {
    client_.sink->on_taken(client_.ticket, std::optional<std::string_view>(*value));
  } else {
    client_.sink->on_taken(client_.ticket, fail(value.error()));
  }
  client_.sink->flush();
}

}  // namespace walrus::broker
