#include "kafka/handlers/positioned_groups.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "kafka/handlers/items.h"
#include "kafka/share_queues.h"
#include "metadata/scan.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::kafka {

io::Flow<PositionedGroups> find_positioned_groups(const Context& context, metadata::ViewPtr view) {
  PositionedGroups groups;
  if (!view->has(metadata::Feature::kOneGroupName)) co_return groups;
  std::set<std::pair<std::string_view, PartitionId>> with_readers;  // the group's name, and the topic
  co_await metadata::scan_in_steps(context.loop, metadata::View::kStripes, [&](std::size_t stripe) {
    std::size_t entries = 0;
    for (const auto& [id, cursors] : view->stripe(stripe).groups) {
      entries += cursors->size();
      for (const auto& [name, cursor] : *cursors) {
        const metadata::PartitionPtr partition = name != metadata::kSharedGroup ? view->find_partition(id) : nullptr;
        if (partition && cursor.is_unread()) groups[name].push_back(partition);
        if (partition && !cursor.is_unread()) with_readers.emplace(name, partition->topic->id);
      }
    }
    return entries;
  });
  auto next = groups.begin();
  co_await metadata::scan_in_steps(context.loop, groups.size(), [&](std::size_t) {
    std::vector<metadata::PartitionPtr>& partitions = next->second;
    const std::size_t entries = partitions.size();
    std::erase_if(partitions, [&](const auto& one) { return with_readers.contains({next->first, one->topic->id}); });
    std::ranges::sort(partitions, {}, [](const auto& one) { return std::tie(one->topic->name, one->index); });
    next = partitions.empty() ? groups.erase(next) : std::next(next);
    return entries;
  });
  co_return groups;
}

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
