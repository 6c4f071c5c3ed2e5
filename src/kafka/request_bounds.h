// Limits on the size of a request, checked before its handler runs. Every request type needs an overload here, or its
// API does not compile.
//
// A repeated item is dropped if it would get the same response, as in Kafka. kTooLarge for more items than the cluster
// can have, which no real client sends. Pure.
#pragma once

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/result.h"
#include "consumer_groups/group_members.h"
#include "kafka_protocol/api_versions.h"
#include "kafka_protocol/assigned_groups.h"
#include "kafka_protocol/cluster.h"
#include "kafka_protocol/configs.h"
#include "kafka_protocol/fetch.h"
#include "kafka_protocol/groups.h"
#include "kafka_protocol/metadata.h"
#include "kafka_protocol/offsets.h"
#include "kafka_protocol/produce.h"
#include "kafka_protocol/quotas.h"
#include "kafka_protocol/reassignments.h"
#include "kafka_protocol/security.h"
#include "kafka_protocol/share.h"
#include "kafka_protocol/topics.h"
#include "kafka_protocol/transactions.h"
#include "metadata/metadata_client.h"

namespace walrus::kafka {

class RequestBounds {
 public:
  explicit RequestBounds(const metadata::MetadataClient& metadata) : metadata_(metadata) {}

  // Records.

  Status apply(ProduceRequest& request) const { return check_partitions(request.topics); }

  Status apply(FetchRequest& request) const { return bound_partitions(request.topics); }

  Status apply(ListOffsetsRequest& request) const { return bound_partitions(request.topics); }

  Status apply(OffsetForLeaderEpochRequest& request) const { return bound_partitions(request.topics); }

  // Topics.

  Status apply(MetadataRequest& request) const {
    if (!request.topics) return {};
    WALRUS_TRY(check_topics(request.topics->size()));
    drop_repeats(*request.topics, [](const auto& topic) { return std::pair(topic.name, topic.id); });
    return {};
  }

  Status apply(DescribeTopicPartitionsRequest& request) const { return check_topics(request.topics.size()); }

  Status apply(DescribeLogDirsRequest& request) const {
    return request.topics ? bound_partitions(*request.topics) : Status();
  }

  Status apply(ElectLeadersRequest& request) const {
    return request.topics ? check_partitions(*request.topics) : Status();
  }

  Status apply(AlterPartitionReassignmentsRequest& request) const { return check_partitions(request.topics); }

  Status apply(ListPartitionReassignmentsRequest& request) const {
    return request.topics ? bound_partitions(*request.topics) : Status();
  }

  Status apply(DescribeQuorumRequest& request) const { return check_partitions(request.topics); }

  Status apply(CreateTopicsRequest& request) const { return check_topics(request.topics.size()); }
  Status apply(CreatePartitionsRequest& request) const { return check_topics(request.topics.size()); }
  template <class Config>
  Status apply(ChangeConfigsRequest<Config>& request) const {
    return check_topics(request.resources.size());
  }

  Status apply(DeleteTopicsRequest& request) const {
    for (const std::string_view name : request.names) request.topics.push_back({.name = name});
    return check_topics(request.topics.size());
  }

  Status apply(DeleteRecordsRequest& request) const { return bound_partitions(request.topics); }

  Status apply(DescribeConfigsRequest& request) const {
    WALRUS_TRY(check_topics(request.resources.size()));
    drop_repeats(request.resources, [](const auto& resource) { return std::pair(resource.type, resource.name); });
    return {};
  }

  // Groups.

  Status apply(JoinGroupRequest&) const { return {}; }  ///< its handler rejects too many protocols

  Status apply(FindCoordinatorRequest& request) const {
    return check_count(request.names.size(), limits::kMaxRequestItems, "groups");
  }

  Status apply(SyncGroupRequest& request) const {
    return check_count(request.assignments.size(), consumer_groups::kMaxMembers, "assignments");
  }

  Status apply(LeaveGroupRequest& request) const {
    return check_count(request.members.size(), consumer_groups::kMaxMembers, "members");
  }

  Status apply(DescribeGroupsRequest& request) const { return bound_groups(request.groups); }

  Status apply(DeleteGroupsRequest& request) const { return bound_groups(request.groups); }

  Status apply(OffsetCommitRequest& request) const { return check_partitions(request.topics); }
  Status apply(OffsetDeleteRequest& request) const { return check_partitions(request.topics); }

  Status apply(OffsetFetchRequest& request) const {
    WALRUS_TRY(bound_groups_with_topics(request.groups));
    return request.only.topics ? bound_partitions(*request.only.topics) : Status();
  }

  /// Also for ShareGroupHeartbeat.
  Status apply(ConsumerGroupHeartbeatRequest& request) const {
    if (request.owned) WALRUS_TRY(check_partitions(*request.owned));
    return request.topics ? check_topics(request.topics->size()) : Status();
  }

  Status apply(GroupDescribeRequest& request) const { return bound_groups(request.groups); }

  // Share groups.

  Status apply(ShareAcknowledgeRequest& request) const { return check_partitions(request.topics); }

  Status apply(ShareFetchRequest& request) const {
    WALRUS_TRY(check_partitions(request.forgotten));
    return apply(request.common);
  }

  Status apply(DescribeShareGroupOffsetsRequest& request) const { return bound_groups_with_topics(request.groups); }

  Status apply(AlterShareGroupOffsetsRequest& request) const { return bound_partitions(request.topics); }

  Status apply(DeleteShareGroupOffsetsRequest& request) const {
    WALRUS_TRY(check_topics(request.topics.size()));
    drop_repeats(request.topics, &DeleteShareGroupOffsetsRequest::Topic::name);
    return {};
  }

  // Users and ACLs.

  Status apply(CreateAclsRequest& request) const { return check_count(request.acls.size(), limits::kMaxAcls, "ACLs"); }

  Status apply(DeleteAclsRequest& request) const {
    return check_count(request.filters.size(), limits::kMaxAcls, "filters");
  }

  Status apply(DescribeUserScramCredentialsRequest& request) const {
    if (!request.users) return {};
    WALRUS_TRY(check_count(request.users->size(), limits::kMaxRequestItems, "users"));
    drop_repeats(*request.users, &DescribeUserScramCredentialsRequest::User::name);
    return {};
  }

  Status apply(AlterUserScramCredentialsRequest& request) const {
    return check_count(request.deletions.size() + request.upsertions.size(), limits::kMaxRequestItems, "credentials");
  }

  Status apply(AlterClientQuotasRequest& request) const {
    return check_count(request.entries.size(), limits::kMaxRequestItems, "quotas");
  }

  // Transactions.

  Status apply(TxnOffsetCommitRequest& request) const { return check_partitions(request.topics); }

  Status apply(AddPartitionsToTxnRequest& request) const { return bound_partitions(request.topics); }

  Status apply(WriteTxnMarkersRequest& request) const {
    std::vector<RequestTopic<std::int32_t>> of_all;
    for (const auto& marker : request.markers) of_all.insert(of_all.end(), marker.topics.begin(), marker.topics.end());
    WALRUS_TRY(check_partitions(of_all));
    return check_count(request.markers.size(), limits::kMaxRequestItems, "markers");
  }

  Status apply(DescribeProducersRequest& request) const { return bound_partitions(request.topics); }

  Status apply(DescribeTransactionsRequest& request) const {
    WALRUS_TRY(check_count(request.transactional_ids.size(), kMaxNamedTransactions, "transactional ids"));
    drop_repeats(request.transactional_ids);
    return {};
  }

  Status apply(ListTransactionsRequest& request) const {
    return check_count(request.states.size() + request.producer_ids.size(), kMaxNamedTransactions, "filters");
  }

  // These requests have no lists, or only lists that are cheap to handle.
  Status apply(DescribeClusterRequest&) const { return {}; }
  Status apply(ListConfigResourcesRequest&) const { return {}; }
  Status apply(DescribeClientQuotasRequest&) const { return {}; }
  Status apply(ApiVersionsRequest&) const { return {}; }
  Status apply(InitProducerIdRequest&) const { return {}; }
  Status apply(AddOffsetsToTxnRequest&) const { return {}; }
  Status apply(EndTxnRequest&) const { return {}; }
  Status apply(HeartbeatRequest&) const { return {}; }
  Status apply(ListGroupsRequest&) const { return {}; }
  Status apply(SaslHandshakeRequest&) const { return {}; }
  Status apply(SaslAuthenticateRequest&) const { return {}; }
  Status apply(DescribeAclsRequest&) const { return {}; }

 private:
  static constexpr std::size_t kMaxNamedTransactions = 65'536;

  static Status check_count(std::size_t count, std::size_t max_count, const char* what) {
    if (count <= max_count) return {};
    return fail(ErrorCode::kTooLarge, fmt::format("more than {} {} in one request", max_count, what));
  }

  /// Keeps the first of the items with the same key.
  template <class Item, class Key = std::identity>
  static void drop_repeats(std::vector<Item>& items, Key key = {}) {
    std::set<std::remove_cvref_t<std::invoke_result_t<Key, const Item&>>> seen;
    std::erase_if(items, [&](const Item& item) { return !seen.insert(std::invoke(key, item)).second; });
  }

  /// drop_repeats() for partitions, whose topic may be repeated, too.
  template <class Topic>
  static void drop_repeated_partitions(std::vector<Topic>& topics) {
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
  static Status bound_groups(std::vector<Group>& groups, Key key = {}) {
    WALRUS_TRY(check_count(groups.size(), limits::kMaxRequestItems, "groups"));
    drop_repeats(groups, key);
    return {};
  }

  /// For counts of topics or partitions, of which a cluster may have more than limits::kMaxRequestItems.
  Status check_topics(std::size_t count, const char* what = "topics") const {
    if (count <= limits::kMaxRequestItems) return {};
    return check_count(count, limits::kMaxRequestItems + metadata_.view()->partition_count(), what);
  }

  /// Also limits the length of topic names, since a name is processed once for each of its partitions.
  Status check_partitions(const auto& topics) const {
    std::size_t partitions = 0;
    for (const auto& topic : topics) {
      WALRUS_TRY(check_count(topic.name.size(), limits::kMaxRequestNameBytes, "bytes of a topic's name"));
      partitions += std::max<std::size_t>(topic.partitions.size(), 1);
    }
    return check_topics(partitions, "partitions");
  }

  /// Calls check_partitions(), then drops repeated partitions.
  Status bound_partitions(auto& topics) const {
    WALRUS_TRY(check_partitions(topics));
    drop_repeated_partitions(topics);
    return {};
  }

  template <class Group>
  Status bound_groups_with_topics(std::vector<Group>& groups) const {
    WALRUS_TRY(bound_groups(groups, &Group::name));
    for (Group& group : groups) {
      if (group.topics) WALRUS_TRY(bound_partitions(*group.topics));
    }
    return {};
  }

  const metadata::MetadataClient& metadata_;
};

}  // namespace walrus::kafka
