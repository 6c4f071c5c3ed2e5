// Limits on the size of a request, checked before its handler runs. Every request type needs an overload here, or its
// API does not compile.
//
// A repeated item is dropped if it would get the same response, as in Kafka. kTooLarge for more items than the cluster
// can have, which no real client sends. Pure.
#pragma once

#include <cstddef>
#include <vector>

#include "base/result.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/assigned_groups.h"
#include "kafka/messages/cluster.h"
#include "kafka/messages/configs.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/groups.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offsets.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/quotas.h"
#include "kafka/messages/security.h"
#include "kafka/messages/share.h"
#include "kafka/messages/topics.h"
#include "kafka/messages/transactions.h"
#include "metadata/metadata_client.h"

namespace walrus::kafka {

class RequestBounds {
 public:
  explicit RequestBounds(const metadata::MetadataClient& metadata) : metadata_(metadata) {}

  Status apply(ProduceRequest& request) const;
  Status apply(FetchRequest& request) const;
  Status apply(ListOffsetsRequest& request) const;
  Status apply(OffsetForLeaderEpochRequest& request) const;
  Status apply(MetadataRequest& request) const;
  Status apply(DescribeTopicPartitionsRequest& request) const;
  Status apply(DescribeLogDirsRequest& request) const;
  Status apply(ElectLeadersRequest& request) const;
  Status apply(DescribeQuorumRequest& request) const;

  Status apply(CreateTopicsRequest& request) const;
  Status apply(DeleteTopicsRequest& request) const;
  Status apply(CreatePartitionsRequest& request) const;
  Status apply(DeleteRecordsRequest& request) const;
  Status apply(DescribeConfigsRequest& request) const;
  Status apply(AlterConfigsRequest& request) const;
  Status apply(IncrementalAlterConfigsRequest& request) const;

  Status apply(JoinGroupRequest&) const { return {}; }  ///< its handler rejects too many protocols
  Status apply(FindCoordinatorRequest& request) const;
  Status apply(SyncGroupRequest& request) const;
  Status apply(LeaveGroupRequest& request) const;
  Status apply(DescribeGroupsRequest& request) const;
  Status apply(DeleteGroupsRequest& request) const;
  Status apply(OffsetCommitRequest& request) const;
  Status apply(OffsetFetchRequest& request) const;
  Status apply(OffsetDeleteRequest& request) const;
  Status apply(ConsumerGroupHeartbeatRequest& request) const;
  Status apply(ShareGroupHeartbeatRequest& request) const;
  Status apply(GroupDescribeRequest& request) const;
  Status apply(ShareFetchRequest& request) const;
  Status apply(ShareAcknowledgeRequest& request) const;
  Status apply(DescribeShareGroupOffsetsRequest& request) const;
  Status apply(AlterShareGroupOffsetsRequest& request) const;
  Status apply(DeleteShareGroupOffsetsRequest& request) const;

  Status apply(TxnOffsetCommitRequest& request) const;
  Status apply(AddPartitionsToTxnRequest& request) const;
  Status apply(WriteTxnMarkersRequest& request) const;
  Status apply(DescribeProducersRequest& request) const;
  Status apply(DescribeTransactionsRequest& request) const;
  Status apply(ListTransactionsRequest& request) const;
  Status apply(CreateAclsRequest& request) const;
  Status apply(DeleteAclsRequest& request) const;
  Status apply(DescribeUserScramCredentialsRequest& request) const;
  Status apply(AlterUserScramCredentialsRequest& request) const;
  Status apply(AlterClientQuotasRequest& request) const;

  // These have no lists, or only cheap ones.
  Status apply(DescribeClusterRequest&) const { return {}; }
  Status apply(ListPartitionReassignmentsRequest&) const { return {}; }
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
  /// For counts of topics or partitions, of which a cluster may have more than limits::kMaxRequestItems.
  Status check_topics(std::size_t count, const char* what = "topics") const;
  Status check_partitions(const auto& topics) const;
  Status bound_partitions(auto& topics) const;
  template <class Group>
  Status bound_groups_with_topics(std::vector<Group>& groups) const;

  const metadata::MetadataClient& metadata_;
};

}  // namespace walrus::kafka
