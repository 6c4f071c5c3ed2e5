#include "broker/partition_watches.h"

#include <cstdint>
#include <utility>

#include "broker/broker.h"
#include "broker/partition_tails.h"

namespace walrus::broker {

/// Gathers the watches that fire in one turn of a partition's shard. Used on that shard's loop.
class PartitionWatches::Outbox : public std::enable_shared_from_this<Outbox> {
 public:
  Outbox(io::Loop& from, io::Loop& to) : from_(from), to_(to) {}

  void add(std::weak_ptr<Watch> watch) {
    if (fired_.empty()) from_.post([self = shared_from_this()] { self->send(); });
    fired_.push_back(std::move(watch));
  }

 private:
  void send();

  io::Loop& from_;
  io::Loop& to_;
  std::vector<std::weak_ptr<Watch>> fired_;
};

class PartitionWatches::Watch final : public TailWaiter, public std::enable_shared_from_this<Watch> {
 public:
  Watch(std::shared_ptr<Outbox> outbox, io::Task moved) : outbox_(std::move(outbox)), moved_(std::move(moved)) {}

  void on_tail_moved(std::uint32_t /*index*/) override { outbox_->add(weak_from_this()); }
  void tell_client() { moved_(); }

 private:
  const std::shared_ptr<Outbox> outbox_;
  io::Task moved_;
};

/// The partition's shard has let go of these watches. So one that is still alive has a handle.
void PartitionWatches::Outbox::send() {
  to_.post([fired = std::exchange(fired_, {})] {
    for (const std::weak_ptr<Watch>& weak : fired) {
      if (const auto watch = weak.lock()) watch->tell_client();
    }
  });
}

PartitionWatches::Handle PartitionWatches::add(metadata::PartitionPtr partition, Offset end, io::Task moved) {
  shards_.resize(directory_.shards.size());
  const std::uint32_t number = directory_.shard_of(partition->name);
  OfShard& shard = shards_[number];
  if (!shard.outbox) shard.outbox = std::make_shared<Outbox>(*directory_.shards[number].loop, loop_);
  auto watch = std::make_shared<Watch>(shard.outbox, std::move(moved));
  shard.added.push_back({std::move(partition), end, watch});
  return watch;
}

void PartitionWatches::flush() {
  for (std::size_t number = 0; number < shards_.size(); ++number) {
    if (shards_[number].added.empty()) continue;
    directory_.post(number, [added = std::exchange(shards_[number].added, {})](Broker& broker) {
      for (const Added& each : added) broker.tails().watch(each.partition, each.end, {.waiter = each.watch});
    });
  }
}

}  // namespace walrus::broker
