#include "mirror/share_groups.h"

#include <fmt/core.h>

#include <set>

#include "kafka_protocol/configs.h"
#include "metadata/state/consumer_groups/group_configs.h"

namespace walrus::mirror {
namespace {

/// Fills in offset 0 for partitions without a start offset at the source, where workers here would begin at the end.
/// The source's workers read a partition from its start if it was added to their topic, or if their group is so
/// configured.
std::vector<SharePartition> with_all_partitions(const std::vector<SharePartition>& told, std::uint32_t count,
                                                bool starts_at_end) {
  std::vector<SharePartition> all;
  all.reserve(count);
  for (std::int32_t index = 0; std::cmp_less(index, count); ++index) all.push_back({.index = index, .offset = 0});
  for (const SharePartition& one : told) {
    const bool is_known = one.offset >= 0 || one.error != kafka::KafkaError::kNone || starts_at_end;
    if (is_known && one.index >= 0 && std::cmp_less(one.index, count)) all[static_cast<std::size_t>(one.index)] = one;
  }
  return all;
}

/// Warns of configs that the group has only at the source. True if its workers begin at the end of a new topic.
io::Flow<Result<bool>> check_share_configs(SourceConnection& coordinator, const metadata::View& view,
                                           const std::string& group, std::vector<std::string>& warnings) {
  const kafka::DescribeConfigsRequest request{.resources = {{.type = kafka::ResourceType::kGroup, .name = group}}};
  WALRUS_CO_ASSIGN(const auto response,
                   co_await coordinator.call<kafka::DescribeConfigsResponse>(kDescribeConfigs, request));
  if (response.resources.empty() || response.resources.front().error != kafka::KafkaError::kNone) {
    warnings.emplace_back(
        "may have configs that are not copied: the mirror's user needs DescribeConfigs on it to see them");
    co_return false;
  }
  const metadata::GroupConfigs& here = metadata::group_configs(view, group);
  bool starts_at_end = true;
  for (const auto& config : response.resources.front().configs) {
    if (config.name == metadata::kShareStartConfig) starts_at_end = config.value == "latest";
    if (config.source != kafka::ConfigSource::kGroup || here.contains(config.name)) continue;
    warnings.push_back(fmt::format("has {}={} at the source, which is not copied: set it here", config.name,
                                   config.value.value_or("")));
  }
  co_return starts_at_end;
}

}  // namespace

io::Flow<Result<SourceShareGroup>> read_share_group(SourceConnection& coordinator, const metadata::View& view,
                                                    const std::string& group) {
  const kafka::DescribeShareGroupOffsetsRequest request{.groups = {{.name = group}}};
  WALRUS_CO_ASSIGN(const auto response, co_await coordinator.call<kafka::DescribeShareGroupOffsetsResponse>(
                                            kDescribeShareGroupOffsets, request));
  if (response.groups.empty()) co_return fail(ErrorCode::kUnavailable, "the source's response leaves out a group");
  const auto& told = response.groups.front();
  SourceShareGroup found;
  if (told.error != kafka::KafkaError::kGroupIdNotFound) found.error = told.error;
  WALRUS_CO_ASSIGN(const bool starts_at_end, co_await check_share_configs(coordinator, view, group, found.warnings));
  std::set<PartitionId> listed;
  for (const auto& topic : told.topics) {
    const metadata::TopicPtr here = view.find_topic(topic.name);
    if (!here || !listed.insert(here->id).second) continue;
    for (const SharePartition& one : with_all_partitions(topic.partitions, here->partitions, starts_at_end)) {
      found.offsets.emplace_back(view.find_partition(*here, static_cast<std::uint32_t>(one.index)), one);
    }
  }
  co_return found;
}

}  // namespace walrus::mirror
