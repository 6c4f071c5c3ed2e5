#include "kafka/share_queues.h"

#include <algorithm>
#include <utility>

#include "broker/broker.h"
#include "metadata/state/group_configs.h"
#include "protocol/name_word.h"

namespace walrus::kafka {

bool valid_share_group(std::string_view name) { return protocol::can_be_named(name) && name != metadata::kSharedGroup; }

bool has_share_queue(const metadata::View& view, const metadata::PartitionInfo& partition, std::string_view group) {
  const metadata::GroupInfo* const found = metadata::find_queue(view, partition, group);
  return found != nullptr && found->queue->settings.of_share_group;
}

std::vector<metadata::PartitionPtr> share_partitions(const metadata::View& view, std::string_view group) {
  std::vector<metadata::PartitionPtr> partitions;
  for (const auto& bucket : view.buckets()) {
    for (const auto& [id, groups] : bucket.groups) {
      metadata::PartitionPtr partition = groups->contains(group) ? view.find_partition(id) : nullptr;
      if (partition && has_share_queue(view, *partition, group)) partitions.push_back(std::move(partition));
    }
  }
  std::ranges::sort(partitions, {}, [](const auto& one) { return std::pair(one->topic->id, one->index); });
  return partitions;
}

void call_queue(const Context& context, const std::string& partition, cursors::GroupCall call, QueueDone done,
                protocol::Position position) {
  // The broker may copy the callback, but `done` must be destroyed on this loop.
  auto respond = io::on_loop(context.loop, std::move(done));
  broker::GroupRequest request{.call = std::move(call),
                               .position = position,
                               .done = [once = std::make_shared<decltype(respond)>(std::move(respond))](
                                           const auto& result) { (*once)(result); }};
  context.reader.brokers().post_to_owner(partition,
                                         [partition, request = std::move(request)](broker::Broker& broker) mutable {
                                           broker.group(partition, std::move(request));
                                           broker.flush();
                                         });
}

}  // namespace walrus::kafka
