#include "kafka/api.h"

#include <array>
#include <initializer_list>
#include <utility>

#include "kafka/handlers/acls.h"
#include "kafka/handlers/api_versions.h"
#include "kafka/handlers/assigned_groups.h"
#include "kafka/handlers/cluster.h"
#include "kafka/handlers/configs.h"
#include "kafka/handlers/fetch.h"
#include "kafka/handlers/groups.h"
#include "kafka/handlers/logins.h"
#include "kafka/handlers/metadata.h"
#include "kafka/handlers/produce.h"
#include "kafka/handlers/quotas.h"
#include "kafka/handlers/reassignments.h"
#include "kafka/handlers/scram_users.h"
#include "kafka/handlers/share.h"
#include "kafka/handlers/topics.h"
#include "kafka/handlers/transactions.h"
#include "kafka/request_bounds.h"

namespace walrus::kafka {
namespace {

template <class Request>
Status read_request(const Context& context, Reader& reader, Request& request) {
  reader.message(request);
  WALRUS_TRY(reader.status());
  return RequestBounds(context.metadata).apply(request);
}

template <class Request>
void decode_and_handle(const Context& context, const Caller& caller, Reader& reader, Responder responder,
                       void (*handler)(const Context&, const Caller&, const Request&, Responder)) {
  Request request;
  if (const Status read = read_request(context, reader, request); !read) {
    return responder.close_connection(read.error());
  }
  handler(context, caller, request, std::move(responder));
}

template <class Request>
using FlowHandler = io::Flow<> (*)(const Context&, const Caller&, const Request&, Responder);

template <class Request>
io::Flow<> decode_and_await(const Context& context, Caller caller, std::string bytes, bool flexible,
                            Responder responder, FlowHandler<Request> handler) {
  Request request;
  Reader reader(bytes, responder.version(), flexible);
  if (const Status read = read_request(context, reader, request); !read) {
    co_return responder.close_connection(read.error());
  }
  co_await handler(context, caller, request, std::move(responder));
}

template <class Request>
void decode_and_handle(const Context& context, const Caller& caller, Reader& reader, Responder responder,
                       FlowHandler<Request> handler) {
  if (!reader.status()) return responder.close_connection(reader.status().error());
  context.flows->start(
      decode_and_await(context, caller, std::string(reader.rest()), reader.flexible(), std::move(responder), handler));
}

/// Adapts a handler function to Api::Handler: decodes the request, then calls it.
template <auto Function>
void handle(const Context& context, const Caller& caller, Reader& reader, Responder responder) {
  decode_and_handle(context, caller, reader, std::move(responder), Function);
}

// The newest versions are those of Kafka 4.4. Produce is offered from version 0: otherwise older librdkafka assumes
// that the broker cannot read compressed records.
constexpr std::array kApis = {
    Api{0, "Produce", 0, 13, 9, handle<handle_produce>},
    Api{1, "Fetch", 4, 18, 12, handle<handle_fetch>},
    Api{2, "ListOffsets", 0, 11, 6, handle<handle_list_offsets>},
    Api{3, "Metadata", 0, 13, 9, handle<handle_metadata>},
    Api{8, "OffsetCommit", 1, 10, 8, handle<handle_offset_commit>},
    Api{9, "OffsetFetch", 1, 10, 6, handle<handle_offset_fetch>},
    Api{10, "FindCoordinator", 0, 6, 3, handle<handle_find_coordinator>},
    Api{11, "JoinGroup", 0, 9, 6, handle<handle_join_group>},
    Api{12, "Heartbeat", 0, 4, 4, handle<handle_heartbeat>},
    Api{13, "LeaveGroup", 0, 5, 4, handle<handle_leave_group>},
    Api{14, "SyncGroup", 0, 5, 4, handle<handle_sync_group>},
    Api{15, "DescribeGroups", 0, 6, 5, handle<handle_describe_groups>},
    Api{16, "ListGroups", 0, 5, 3, handle<handle_list_groups>},
    Api{17, "SaslHandshake", 0, 1, 2, handle<handle_sasl_handshake>},
    Api{18, "ApiVersions", 0, 4, 3, handle<handle_api_versions>},
    Api{19, "CreateTopics", 0, 7, 5, handle<handle_create_topics>},
    Api{20, "DeleteTopics", 0, 6, 4, handle<handle_delete_topics>},
    Api{21, "DeleteRecords", 0, 2, 2, handle<handle_delete_records>},
    Api{22, "InitProducerId", 0, 5, 2, handle<handle_init_producer_id>},
    Api{23, "OffsetForLeaderEpoch", 2, 4, 4, handle<handle_offset_for_leader_epoch>},
    Api{24, "AddPartitionsToTxn", 0, 3, 3, handle<handle_add_partitions_to_txn>},
    Api{25, "AddOffsetsToTxn", 0, 4, 3, handle<handle_add_offsets_to_txn>},
    Api{26, "EndTxn", 0, 5, 3, handle<handle_end_txn>},
    Api{27, "WriteTxnMarkers", 0, 2, 1, handle<handle_write_txn_markers>},
    Api{28, "TxnOffsetCommit", 0, 6, 3, handle<handle_txn_offset_commit>},
    Api{29, "DescribeAcls", 0, 3, 2, handle<handle_describe_acls>},
    Api{30, "CreateAcls", 0, 3, 2, handle<handle_create_acls>},
    Api{31, "DeleteAcls", 0, 3, 2, handle<handle_delete_acls>},
    Api{32, "DescribeConfigs", 0, 4, 4, handle<handle_describe_configs>},
    Api{33, "AlterConfigs", 0, 2, 2, handle<handle_alter_configs>},
    Api{35, "DescribeLogDirs", 0, 5, 2, handle<handle_describe_log_dirs>},
    Api{36, "SaslAuthenticate", 0, 2, 2, handle<handle_sasl_authenticate>},
    Api{37, "CreatePartitions", 0, 3, 2, handle<handle_create_partitions>},
    Api{42, "DeleteGroups", 0, 3, 2, handle<handle_delete_groups>},
    Api{43, "ElectLeaders", 0, 2, 2, handle<handle_elect_leaders>},
    Api{44, "IncrementalAlterConfigs", 0, 1, 1, handle<handle_incremental_alter_configs>},
    Api{45, "AlterPartitionReassignments", 0, 1, 0, handle<handle_alter_reassignments>},
    Api{46, "ListPartitionReassignments", 0, 0, 0, handle<handle_list_reassignments>},
    Api{47, "OffsetDelete", 0, 0, 1, handle<handle_offset_delete>},
    Api{48, "DescribeClientQuotas", 0, 1, 1, handle<handle_describe_quotas>},
    Api{49, "AlterClientQuotas", 0, 1, 1, handle<handle_alter_quotas>},
    Api{50, "DescribeUserScramCredentials", 0, 0, 0, handle<handle_describe_scram_users>},
    Api{51, "AlterUserScramCredentials", 0, 0, 0, handle<handle_alter_scram_users>},
    Api{55, "DescribeQuorum", 0, 2, 0, handle<handle_describe_quorum>},
    Api{60, "DescribeCluster", 0, 2, 0, handle<handle_describe_cluster>},
    Api{61, "DescribeProducers", 0, 0, 0, handle<handle_describe_producers>},
    Api{65, "DescribeTransactions", 0, 0, 0, handle<handle_describe_transactions>},
    Api{66, "ListTransactions", 0, 2, 0, handle<handle_list_transactions>},
    Api{68, "ConsumerGroupHeartbeat", 0, 1, 0, handle<handle_consumer_group_heartbeat>},
    Api{69, "ConsumerGroupDescribe", 0, 1, 0, handle<handle_consumer_group_describe>},
    Api{74, "ListConfigResources", 0, 1, 0, handle<handle_list_config_resources>},
    Api{75, "DescribeTopicPartitions", 0, 0, 0, handle<handle_describe_topic_partitions>},
    Api{76, "ShareGroupHeartbeat", 1, 1, 0, handle<handle_share_group_heartbeat>},
    Api{77, "ShareGroupDescribe", 1, 1, 0, handle<handle_share_group_describe>},
    Api{78, "ShareFetch", 1, 2, 0, handle<handle_share_fetch>},
    Api{79, "ShareAcknowledge", 1, 2, 0, handle<handle_share_acknowledge>},
    Api{90, "DescribeShareGroupOffsets", 0, 1, 0, handle<handle_describe_share_offsets>},
    Api{91, "AlterShareGroupOffsets", 0, 0, 0, handle<handle_alter_share_offsets>},
    Api{92, "DeleteShareGroupOffsets", 0, 0, 0, handle<handle_delete_share_offsets>},
};

}  // namespace

std::int32_t Caller::allowed_operations(metadata::Resource resource, std::string_view name) const {
  using enum metadata::Operation;
  std::int32_t bits = 0;
  const auto add = [&](std::initializer_list<metadata::Operation> operations) {
    for (const metadata::Operation operation : operations) {
      if (may(operation, resource, name)) bits |= 1 << static_cast<int>(operation);
    }
  };
  add({kDescribe, kDescribeConfigs, kAlterConfigs});
  if (resource == metadata::Resource::kTopic) {
    add({kRead, kWrite, kDelete, kAlter});
    // may() also accepts an ACL on the cluster, which Kafka does not list among the operations of a topic.
    const metadata::Access* const access = authorizer != nullptr ? authorizer->access().get() : nullptr;
    if (access == nullptr || access->allows(user->client(), kCreate, resource, name)) add({kCreate});
  }
  if (resource == metadata::Resource::kGroup) add({kRead, kDelete});
  if (resource == metadata::Resource::kCluster) add({kCreate, kAlter, kClusterAction, kIdempotentWrite});
  return bits;
}

std::span<const Api> apis() { return kApis; }

ApiVersionsResponse served_versions(KafkaError error) {
  ApiVersionsResponse response{.error = error};
  for (const Api& api : apis()) response.apis.push_back({.key = api.key, .oldest = api.oldest, .newest = api.newest});
  return response;
}

}  // namespace walrus::kafka
