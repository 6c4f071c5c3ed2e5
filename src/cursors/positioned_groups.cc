#include "cursors/positioned_groups.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "metadata/scan.h"
#include "metadata/state/cursors/cursors.h"

namespace walrus::cursors {

io::Flow<PositionedGroups> find_positioned_groups(io::Loop& loop, metadata::ViewPtr view) {
  PositionedGroups groups;
  if (!view->has(metadata::Feature::kOneGroupName)) co_return groups;
  std::set<std::pair<std::string_view, PartitionId>> with_readers;  // the group's name, and the topic
  co_await metadata::scan_in_steps(loop, metadata::View::kStripes, [&](std::size_t stripe) {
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
  co_await metadata::scan_in_steps(loop, groups.size(), [&](std::size_t) {
    std::vector<metadata::PartitionPtr>& partitions = next->second;
    const std::size_t entries = partitions.size();
    std::erase_if(partitions, [&](const auto& one) { return with_readers.contains({next->first, one->topic->id}); });
    std::ranges::sort(partitions, {}, [](const auto& one) { return std::tie(one->topic->name, one->index); });
    next = partitions.empty() ? groups.erase(next) : std::next(next);
    return entries;
  });
  co_return groups;
}

}  // namespace walrus::cursors
