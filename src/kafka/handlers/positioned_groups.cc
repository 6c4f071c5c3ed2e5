#include "kafka/handlers/positioned_groups.h"

#include <cstddef>
#include <utility>

#include "kafka/handlers/items.h"
#include "kafka/share_queues.h"

namespace walrus::kafka {

io::Flow<KafkaError> forget_in_partitions(const Context& context, const std::string& group,
                                          const std::vector<metadata::PartitionPtr>& partitions) {
  KafkaError error = KafkaError::kNone;
  const auto note = [&error](const Result<cursors::GroupResponse>& result) {
    if (!result && result.error().code != ErrorCode::kTopicNotFound) error = KafkaError::kCoordinatorNotAvailable;
  };
  co_await io::for_each(context.loop, partitions.size(), std::to_underlying(Concurrency::kChanges), [&](std::size_t i) {
    return io::then(await_queue(context, partitions[i]->name, {.verb = cursors::verbs::Forget{}, .group = group}),
                    note);
  });
  co_return error;
}

}  // namespace walrus::kafka
