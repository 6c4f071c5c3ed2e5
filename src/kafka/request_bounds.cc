#include "kafka/request_bounds.h"

#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

#include "base/limits.h"
#include "consumer_groups/group_members.h"

namespace walrus::kafka {
namespace {

Status check_count(std::size_t count, std::size_t max_count, const char* what) {
  if (count <= max_count) return {};
  return fail(ErrorCode::kTooLarge, fmt::format("more than {} {} in one request", max_count, what));
}

/// Keeps the first of the items with the same key.
template <class Item, class Key = std::identity>
void drop_repeats(std::vector<Item>& items, Key key = {}) {
  std::set<std::remove_cvref_t<std::invoke_result_t<Key, const Item&>>> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(std::invoke(key, item)).second; });
}

/// drop_repeats() for partitions, whose topic may be repeated, too.
template <class Topic>
void drop_repeated_partitions(std::vector<Topic>& topics) {
  if (topics.size() == 1 && topics.front().partitions.size() == 1) return;
  using Key = std::tuple<std::int32_t, Uuid, std::string_view>;
  std::vector<Key> keys;
  for (const Topic& topic : topics) {
    for (const auto& partition : topic.partitions) keys.emplace_back(index_of(partition), topic.id, topic.name);
  }
  std::ranges::sort(keys);
  if (std::ranges::adjacent_find(keys) == keys.end()) return;
  std::set<Key> seen;
  for (Topic& topic : topics) {
    std::erase_if(topic.partitions,
                  [&](const auto& one) { return !seen.emplace(index_of(one), topic.id, topic.name).second; });
  }
}

template <class Group, class Key = std::identity>
Status bound_groups(std::vector<Group>& groups, Key key = {}) {
  WALRUS_TRY(check_count(groups.size(), limits::kMaxRequestItems, "groups"));
  drop_repeats(groups, key);
  return {};
}

}  // namespace

Status RequestBounds::check_topics(std::size_t count, const char* what) const {
  if (count <= limits::kMaxRequestItems) return {};
  return check_count(count, limits::kMaxRequestItems + metadata_.view()->partition_count(), what);
}

/// Also limits the length of topic names, since a name is processed once for each of its partitions.
Status RequestBounds::check_partitions(const auto& topics) const {
  std::size_t partitions = 0;
  for (const auto& topic : topics) {
    WALRUS_TRY(check_count(topic.name.size(), limits::kMaxRequestNameBytes, "bytes of a topic's name"));
    partitions += std::max<std::size_t>(topic.partitions.size(), 1);
  }
  return check_topics(partitions, "partitions");
}

/// check_partitions(), and drops the repeated ones.
Status RequestBounds::bound_partitions(auto& topics) const {
  WALRUS_TRY(check_partitions(topics));
  drop_repeated_partitions(topics);
  return {};
}

template <class Group>
Status RequestBounds::bound_groups_with_topics(std::vector<Group>& groups) const {
  WALRUS_TRY(bound_groups(groups, &Group::name));
  for (Group& group : groups) {
    if (group.topics) WALRUS_TRY(bound_partitions(*group.topics));
  }
  return {};
}

// Records.

Status RequestBounds::apply(ProduceRequest& request) const { return check_partitions(request.topics); }

Status RequestBounds::apply(FetchRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(ListOffsetsRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(OffsetForLeaderEpochRequest& request) const { return bound_partitions(request.topics); }

// Topics.

Status RequestBounds::apply(MetadataRequest& request) const {
  if (!request.topics) return {};
  WALRUS_TRY(check_topics(request.topics->size()));
  drop_repeats(*request.topics, [](const auto& topic) { return std::pair(topic.name, topic.id); });
  return {};
}

Status RequestBounds::apply(DescribeTopicPartitionsRequest& request) const {
  return check_topics(request.topics.size());
}

Status RequestBounds::apply(DescribeLogDirsRequest& request) const {
  return request.topics ? bound_partitions(*request.topics) : Status();
}

Status RequestBounds::apply(ElectLeadersRequest& request) const {
  return request.topics ? check_partitions(*request.topics) : Status();
}

Status RequestBounds::apply(DescribeQuorumRequest& request) const { return check_partitions(request.topics); }

Status RequestBounds::apply(CreateTopicsRequest& request) const { return check_topics(request.topics.size()); }
Status RequestBounds::apply(CreatePartitionsRequest& request) const { return check_topics(request.topics.size()); }
Status RequestBounds::apply(AlterConfigsRequest& request) const { return check_topics(request.resources.size()); }

Status RequestBounds::apply(IncrementalAlterConfigsRequest& request) const {
  return check_topics(request.resources.size());
}

Status RequestBounds::apply(DeleteTopicsRequest& request) const {
  for (const std::string_view name : request.names) request.topics.push_back({.name = name});
  return check_topics(request.topics.size());
}

Status RequestBounds::apply(DeleteRecordsRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(DescribeConfigsRequest& request) const {
  WALRUS_TRY(check_topics(request.resources.size()));
  drop_repeats(request.resources, [](const auto& resource) { return std::pair(resource.type, resource.name); });
  return {};
}

// Groups.

Status RequestBounds::apply(FindCoordinatorRequest& request) const {
  return check_count(request.names.size(), limits::kMaxRequestItems, "groups");
}

Status RequestBounds::apply(SyncGroupRequest& request) const {
  return check_count(request.assignments.size(), consumer_groups::kMaxMembers, "assignments");
}

Status RequestBounds::apply(LeaveGroupRequest& request) const {
  return check_count(request.members.size(), consumer_groups::kMaxMembers, "members");
}

Status RequestBounds::apply(DescribeGroupsRequest& request) const { return bound_groups(request.groups); }

Status RequestBounds::apply(DeleteGroupsRequest& request) const { return bound_groups(request.groups); }

Status RequestBounds::apply(OffsetCommitRequest& request) const { return check_partitions(request.topics); }
Status RequestBounds::apply(OffsetDeleteRequest& request) const { return check_partitions(request.topics); }

Status RequestBounds::apply(OffsetFetchRequest& request) const {
  WALRUS_TRY(bound_groups_with_topics(request.groups));
  return request.only.topics ? bound_partitions(*request.only.topics) : Status();
}

Status RequestBounds::apply(ConsumerGroupHeartbeatRequest& request) const {
  if (request.owned) WALRUS_TRY(check_partitions(*request.owned));
  return request.topics ? check_topics(request.topics->size()) : Status();
}

Status RequestBounds::apply(GroupDescribeRequest& request) const { return bound_groups(request.groups); }

// Share groups.

Status RequestBounds::apply(ShareGroupHeartbeatRequest& request) const {
  return request.topics ? check_topics(request.topics->size()) : Status();
}

Status RequestBounds::apply(ShareAcknowledgeRequest& request) const { return check_partitions(request.topics); }

Status RequestBounds::apply(ShareFetchRequest& request) const {
  WALRUS_TRY(check_partitions(request.forgotten));
  return apply(request.common);
}

Status RequestBounds::apply(DescribeShareGroupOffsetsRequest& request) const {
  return bound_groups_with_topics(request.groups);
}

Status RequestBounds::apply(AlterShareGroupOffsetsRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(DeleteShareGroupOffsetsRequest& request) const {
  WALRUS_TRY(check_topics(request.topics.size()));
  drop_repeats(request.topics, &DeleteShareGroupOffsetsRequest::Topic::name);
  return {};
}

// Users and ACLs.

Status RequestBounds::apply(CreateAclsRequest& request) const {
  return check_count(request.acls.size(), limits::kMaxAcls, "ACLs");
}

Status RequestBounds::apply(DeleteAclsRequest& request) const {
  return check_count(request.filters.size(), limits::kMaxAcls, "filters");
}

Status RequestBounds::apply(DescribeUserScramCredentialsRequest& request) const {
  if (!request.users) return {};
  WALRUS_TRY(check_count(request.users->size(), limits::kMaxRequestItems, "users"));
  drop_repeats(*request.users, &DescribeUserScramCredentialsRequest::User::name);
  return {};
}

Status RequestBounds::apply(AlterUserScramCredentialsRequest& request) const {
  return check_count(request.deletions.size() + request.upsertions.size(), limits::kMaxRequestItems, "credentials");
}

Status RequestBounds::apply(AlterClientQuotasRequest& request) const {
  return check_count(request.entries.size(), limits::kMaxRequestItems, "quotas");
}

// Transactions.

Status RequestBounds::apply(TxnOffsetCommitRequest& request) const { return check_partitions(request.topics); }

Status RequestBounds::apply(AddPartitionsToTxnRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(WriteTxnMarkersRequest& request) const {
  std::vector<RequestTopic<std::int32_t>> of_all;
  for (const auto& marker : request.markers) of_all.insert(of_all.end(), marker.topics.begin(), marker.topics.end());
  WALRUS_TRY(check_partitions(of_all));
  return check_count(request.markers.size(), limits::kMaxRequestItems, "markers");
}

Status RequestBounds::apply(DescribeProducersRequest& request) const { return bound_partitions(request.topics); }

Status RequestBounds::apply(DescribeTransactionsRequest& request) const {
  WALRUS_TRY(check_count(request.transactional_ids.size(), limits::kMaxTransactionalIds, "transactional ids"));
  drop_repeats(request.transactional_ids);
  return {};
}

Status RequestBounds::apply(ListTransactionsRequest& request) const {
  return check_count(request.states.size() + request.producer_ids.size(), limits::kMaxTransactionalIds, "filters");
}

}  // namespace walrus::kafka
