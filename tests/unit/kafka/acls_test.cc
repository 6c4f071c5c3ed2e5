// Every API requires its own ACLs, and no others.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>

#include "access/auth_context.h"
#include "base/log.h"
#include "kafka_protocol/cluster.h"
#include "kafka_protocol/quotas.h"
#include "kafka_protocol/reassignments.h"
#include "kafka_protocol/transactions.h"
#include "metadata/state/access/access_changes.h"
#include "tests/unit/kafka/kafka_fixture.h"
#include "text/admin/requests.h"

namespace walrus::kafka {
namespace {

constexpr KafkaError kTopicRefused = KafkaError::kTopicAuthorizationFailed;
constexpr KafkaError kGroupRefused = KafkaError::kGroupAuthorizationFailed;
constexpr KafkaError kIdRefused = KafkaError::kTransactionalIdAuthorizationFailed;
constexpr KafkaError kClusterRefused = KafkaError::kClusterAuthorizationFailed;

class KafkaAcls : public KafkaTest {
 protected:
  KafkaAcls() {
    cluster_.raise_level();
    create("logs");
    metadata::Command first;
    metadata::SetUser& root = *first.mutable_set_user();
    root.set_name("root");
    root.set_administrator(true);
    metadata::write_credential(security::ScramHash::kSha256,
                               {.salt = "s", .iterations = 4096, .stored_key = "k", .server_key = "k"},
                               *root.add_credentials());
    apply(first);
    metadata::Command close;
    for (const auto& acl : metadata::all_acls(metadata::kAnonymous)) {
      metadata::write_acl(acl, *close.mutable_change_rights()->add_remove());
    }
    apply(close);
    caller_.authorizer = &front_.authorizer;
    caller_.login = std::make_shared<access::Login>(front_.authenticator, caller_.user);
  }
  void apply(const metadata::Command& command) {
    ASSERT_TRUE(cluster_.apply(command).status);
    run();
  }
  void grant(const std::string& text, bool revoke = false) {
    metadata::Command command;
    for (const auto& acl : text::parse_acls("alice", text).value()) {
      metadata::ChangeRights& change = *command.mutable_change_rights();
      metadata::write_acl(acl, revoke ? *change.add_remove() : *change.add_add());
    }
    apply(command);
  }

  /// A request of one API: the ACLs that it needs, the errors that refuse it, and a function that sends it.
  struct Request {
    std::vector<std::string> needs;
    std::vector<KafkaError> refusals;  ///< the error when the ACL at the same index of `needs` is missing
    std::function<KafkaError()> ask;
  };
  using Requests = std::map<std::string_view, Request>;
  void add_topic_requests(Requests& all);
  void add_group_requests(Requests& all);
  void add_assigned_group_requests(Requests& all);
  void add_cluster_requests(Requests& all);
  void add_transaction_requests(Requests& all);
  void add_other_requests(Requests& all);

  security::PasswordChecker passwords_;
  access::LoginCounters counters_;
  access::AuthContext front_{loop_, node(1).metadata, passwords_, counters_};
};

/// The error of a response that has a single, top-level error.
template <class Response>
KafkaError error_of(const Response& response) {
  return response.error;
}

void KafkaAcls::add_topic_requests(Requests& all) {
  const auto topic = [&all](std::string_view api, const char* operation, std::function<KafkaError()> ask) {
    all[api] = {{std::string(operation) + " topic=logs"}, {kTopicRefused}, std::move(ask)};
  };
  topic("Produce", "write", [this] {
    const ProduceRequest request{.acks = 1, .topics = {{.name = "logs", .partitions = {{.records = Bytes{"x"}}}}}};
    return ask<ProduceResponse>(0, 8, request).topics.at(0).partitions.at(0).error;
  });
  topic("Fetch", "read", [this] {
    const FetchRequest request{.topics = {{.name = "logs", .partitions = {{.max_bytes = 100}}}}};
    return ask<FetchResponse>(1, 11, request).topics.at(0).partitions.at(0).error;
  });
  topic("ListOffsets", "describe", [this] {
    const ListOffsetsRequest request{.topics = {{.name = "logs", .partitions = {{.timestamp = -1}}}}};
    return ask<ListOffsetsResponse>(2, 5, request).topics.at(0).partitions.at(0).error;
  });
  topic("Metadata", "describe", [this] {
    const MetadataRequest request{.topics = std::vector<MetadataRequest::Topic>{{.name = "logs"}}};
    return ask<MetadataResponse>(3, 8, request).topics.at(0).error;
  });
  topic("CreateTopics", "create", [this] {
    return ask<CreateTopicsResponse>(19, 4, CreateTopicsRequest{.topics = {{.name = "logs"}}}).topics.at(0).error;
  });
  topic("DeleteTopics", "delete", [this] {
    // Without the ACL, the deletion must not even be attempted.
    return ask<DeleteTopicsResponse>(20, 3, DeleteTopicsRequest{.names = {"logs"}}).topics.at(0).error;
  });
  topic("DeleteRecords", "delete", [this] {
    const DeleteRecordsRequest request{.topics = {{.name = "logs", .partitions = {{.before = 0}}}}};
    return ask<DeleteRecordsResponse>(21, 1, request).topics.at(0).partitions.at(0).error;
  });
  topic("OffsetForLeaderEpoch", "describe", [this] {
    const OffsetForLeaderEpochRequest request{.topics = {{.name = "logs", .partitions = {{.epoch = 0}}}}};
    return ask<OffsetForLeaderEpochResponse>(23, 3, request).topics.at(0).partitions.at(0).error;
  });
  topic("DescribeConfigs", "describe_configs", [this] {
    const DescribeConfigsRequest request{.resources = {{.name = "logs"}}};
    return ask<DescribeConfigsResponse>(32, 2, request).resources.at(0).error;
  });
  topic("AlterConfigs", "alter_configs", [this] {
    return ask<AlterConfigsResponse>(33, 1, AlterConfigsRequest{.resources = {{.name = "logs"}}}).resources.at(0).error;
  });
  topic("CreatePartitions", "alter", [this] {
    const CreatePartitionsRequest request{.topics = {{.name = "logs", .count = 2}}, .only_validate = true};
    return ask<CreatePartitionsResponse>(37, 1, request).topics.at(0).error;
  });
  topic("IncrementalAlterConfigs", "alter_configs", [this] {
    const IncrementalAlterConfigsRequest request{.resources = {{.name = "logs"}}};
    return ask<AlterConfigsResponse>(44, 0, request).resources.at(0).error;
  });
}

void KafkaAcls::add_group_requests(Requests& all) {
  const auto group = [&all](std::string_view api, const char* operation, std::function<KafkaError()> ask) {
    all[api] = {{std::string(operation) + " group=billing"}, {kGroupRefused}, std::move(ask)};
  };
  group("OffsetFetch", "describe", [this] {
    return error_of(ask<OffsetFetchResponse>(9, 5, OffsetFetchRequest{.only = {.name = "billing"}}).only);
  });
  group("FindCoordinator", "describe", [this] {
    return error_of(ask<FindCoordinatorResponse>(10, 2, FindCoordinatorRequest{.name = "billing"}).only);
  });
  group("JoinGroup", "read",
        [this] { return error_of(ask<JoinGroupResponse>(11, 5, JoinGroupRequest{.group = "billing"})); });
  group("Heartbeat", "read",
        [this] { return error_of(ask<HeartbeatResponse>(12, 3, HeartbeatRequest{.group = "billing"})); });
  group("LeaveGroup", "read", [this] {
    return error_of(
        ask<LeaveGroupResponse>(13, 3, LeaveGroupRequest{.group = "billing", .members = {{.member = "x"}}}));
  });
  group("SyncGroup", "read",
        [this] { return error_of(ask<SyncGroupResponse>(14, 3, SyncGroupRequest{.group = "billing"})); });
  group("DescribeGroups", "describe", [this] {
    return ask<DescribeGroupsResponse>(15, 4, DescribeGroupsRequest{.groups = {"billing"}}).groups.at(0).error;
  });
  group("DeleteGroups", "delete", [this] {
    return ask<DeleteGroupsResponse>(42, 1, DeleteGroupsRequest{.groups = {"billing"}}).groups.at(0).error;
  });
  group("OffsetDelete", "delete",
        [this] { return error_of(ask<OffsetDeleteResponse>(47, 0, OffsetDeleteRequest{.group = "billing"})); });
}

/// tests/differential covers the ACLs of the topics in the requests about records and offsets.
void KafkaAcls::add_assigned_group_requests(Requests& all) {
  const auto group = [&all](std::string_view api, const char* operation, std::function<KafkaError()> ask) {
    all[api] = {{std::string(operation) + " group=billing"}, {kGroupRefused}, std::move(ask)};
  };
  const auto heartbeat = [&all, this](std::string_view api, std::int16_t key, auto request) {
    request.topics.emplace(1, "logs");
    all[api] = {{"read group=billing", "describe topic=logs"}, {kGroupRefused, kTopicRefused}, [=, this] {
                  return ask_flexible<GroupHeartbeatResponse>(key, 1, request).error;
                }};
  };
  heartbeat("ConsumerGroupHeartbeat", 68, ConsumerGroupHeartbeatRequest{.group = "billing"});
  heartbeat("ShareGroupHeartbeat", 76, ShareGroupHeartbeatRequest{{.group = "billing"}});
  group("ConsumerGroupDescribe", "describe", [this] {
    return ask_flexible<ConsumerGroupDescribeResponse>(69, 1, GroupDescribeRequest{{"billing"}}).groups.at(0).error;
  });
  group("ShareGroupDescribe", "describe", [this] {
    return ask_flexible<ShareGroupDescribeResponse>(77, 1, GroupDescribeRequest{{"billing"}}).groups.at(0).error;
  });
  group("ShareFetch", "read",
        [this] { return ask_flexible<ShareFetchResponse>(78, 2, ShareFetchRequest{{.group = "billing"}}).error; });
  group("ShareAcknowledge", "read",
        [this] { return ask_flexible<ShareAcknowledgeResponse>(79, 2, ShareAcknowledgeRequest{"billing"}).error; });
  group("DescribeShareGroupOffsets", "describe", [this] {
    return ask_flexible<DescribeShareGroupOffsetsResponse>(90, 1,
                                                           DescribeShareGroupOffsetsRequest{{{.name = "billing"}}})
        .groups.at(0)
        .error;
  });
  group("AlterShareGroupOffsets", "read", [this] {
    return ask_flexible<AlterShareGroupOffsetsResponse>(91, 0, AlterShareGroupOffsetsRequest{"billing"}).error;
  });
  group("DeleteShareGroupOffsets", "delete", [this] {
    return ask_flexible<DeleteShareGroupOffsetsResponse>(92, 0, DeleteShareGroupOffsetsRequest{"billing"}).error;
  });
}

void KafkaAcls::add_cluster_requests(Requests& all) {
  const auto cluster = [&all](std::string_view api, const char* operation, std::function<KafkaError()> ask) {
    all[api] = {{std::string(operation) + " cluster"}, {kClusterRefused}, std::move(ask)};
  };
  cluster("DescribeLogDirs", "describe",
          [this] { return ask_flexible<DescribeLogDirsResponse>(35, 4, DescribeLogDirsRequest{}).error; });
  cluster("ElectLeaders", "alter", [this] { return ask<ElectLeadersResponse>(43, 1, ElectLeadersRequest{}).error; });
  cluster("AlterPartitionReassignments", "alter", [this] {
    return ask_flexible<AlterPartitionReassignmentsResponse>(45, 1, AlterPartitionReassignmentsRequest{}).error;
  });
  cluster("ListPartitionReassignments", "describe", [this] {
    return ask_flexible<ListPartitionReassignmentsResponse>(46, 0, ListPartitionReassignmentsRequest{}).error;
  });
  cluster("DescribeClientQuotas", "describe_configs",
          [this] { return ask<DescribeClientQuotasResponse>(48, 0, DescribeClientQuotasRequest{}).error; });
  cluster("AlterClientQuotas", "alter_configs", [this] {
    const AlterClientQuotasRequest request{.entries = {{.entity = {{.type = "user", .name = "root"}}}}};
    return ask<AlterClientQuotasResponse>(49, 0, request).entries.at(0).error;
  });
  cluster("DescribeQuorum", "describe",
          [this] { return ask_flexible<DescribeQuorumResponse>(55, 2, DescribeQuorumRequest{}).error; });
  cluster("ListConfigResources", "describe_configs",
          [this] { return ask_flexible<ListConfigResourcesResponse>(74, 1, ListConfigResourcesRequest{}).error; });
  all["DescribeCluster"] = {
      {}, {}, [this] { return ask_flexible<DescribeClusterResponse>(60, 2, DescribeClusterRequest{}).error; }};
  all["DescribeTopicPartitions"] = {
      {"describe topic=logs"}, {kTopicRefused}, [this] {
        const DescribeTopicPartitionsRequest request{.topics = {{.name = "logs"}}, .max_partitions = 1};
        return ask_flexible<DescribeTopicPartitionsResponse>(75, 0, request).topics.at(0).error;
      }};
}

void KafkaAcls::add_transaction_requests(Requests& all) {
  const std::string write_id = "write transactional-id=t";
  const auto first_error = [](const auto& response) { return response.topics.at(0).partitions.at(0).error; };
  const std::vector<RequestTopic<std::int32_t>> logs = {{.name = "logs", .partitions = {0}}};
  all["AddPartitionsToTxn"] = {{write_id, "write topic=logs"}, {kIdRefused, kTopicRefused}, [=, this] {
                                 return first_error(ask<AddPartitionsToTxnResponse>(
                                     24, 2, AddPartitionsToTxnRequest{.transactional_id = "t", .topics = logs}));
                               }};
  all["AddOffsetsToTxn"] = {{write_id, "read group=billing"}, {kIdRefused, kGroupRefused}, [this] {
                              return ask<AddOffsetsToTxnResponse>(
                                         25, 2, AddOffsetsToTxnRequest{.transactional_id = "t", .group = "billing"})
                                  .error;
                            }};
  all["EndTxn"] = {{write_id}, {kIdRefused}, [this] { return ask<EndTxnResponse>(26, 2, EndTxnRequest{"t"}).error; }};
  all["WriteTxnMarkers"] = {
      {"alter cluster"}, {kClusterRefused}, [=, this] {
        return first_error(
            ask<WriteTxnMarkersResponse>(27, 0, WriteTxnMarkersRequest{{{.topics = logs}}}).markers.at(0));
      }};
  all["TxnOffsetCommit"] = {
      {write_id, "read group=billing", "read topic=logs"}, {kIdRefused, kGroupRefused, kTopicRefused}, [=, this] {
        const TxnOffsetCommitRequest request{
            .transactional_id = "t", .group = "billing", .topics = {{.name = "logs", .partitions = {{.offset = 1}}}}};
        return first_error(ask<TxnOffsetCommitResponse>(28, 2, request));
      }};
  all["DescribeProducers"] = {
      {"read topic=logs"}, {kTopicRefused}, [=, this] {
        return first_error(ask_flexible<DescribeProducersResponse>(61, 0, DescribeProducersRequest{logs}));
      }};
  all["DescribeTransactions"] = {{"describe transactional-id=t"}, {kIdRefused}, [this] {
                                   return ask_flexible<DescribeTransactionsResponse>(65, 0,
                                                                                     DescribeTransactionsRequest{{"t"}})
                                       .transactions.at(0)
                                       .error;
                                 }};
  all["ListTransactions"] = {
      {}, {}, [this] { return ask_flexible<ListTransactionsResponse>(66, 0, ListTransactionsRequest{}).error; }};
}

void KafkaAcls::add_other_requests(Requests& all) {
  const auto cluster = [&all](std::string_view api, const char* operation, std::function<KafkaError()> ask) {
    all[api] = {{std::string(operation) + " cluster"}, {kClusterRefused}, std::move(ask)};
  };
  all["OffsetCommit"] = {{"read topic=logs", "read group=billing"}, {kTopicRefused, kGroupRefused}, [this] {
                           const OffsetCommitRequest request{
                               .group = "billing", .topics = {{.name = "logs", .partitions = {{.offset = 1}}}}};
                           return ask<OffsetCommitResponse>(8, 7, request).topics.at(0).partitions.at(0).error;
                         }};
  all["ListGroups"] = {{}, {}, [this] { return error_of(ask<ListGroupsResponse>(16, 2, ListGroupsRequest{})); }};
  all["SaslHandshake"] = {
      {}, {}, [this] {
        return error_of(ask<SaslHandshakeResponse>(17, 1, SaslHandshakeRequest{.mechanism = "SCRAM-SHA-256"}));
      }};
  all["ApiVersions"] = {{}, {}, [this] { return error_of(ask<ApiVersionsResponse>(18, 0, ApiVersionsRequest{})); }};
  all["InitProducerId"] = {{"write topic=any"}, {kClusterRefused}, [this] {
                             return error_of(ask<InitProducerIdResponse>(22, 1, InitProducerIdRequest{}));
                           }};
  cluster("DescribeAcls", "describe",
          [this] { return error_of(ask<DescribeAclsResponse>(29, 1, DescribeAclsRequest{})); });
  cluster("CreateAcls", "alter", [this] {
    const CreateAclsRequest request{
        .acls = {{.resource = 2, .name = "x", .principal = "User:bob", .host = "*", .operation = 3}}};
    return ask<CreateAclsResponse>(30, 1, request).results.at(0).error;
  });
  cluster("DeleteAcls", "alter", [this] {
    const DeleteAclsRequest request{.filters = {{.name = "nothing"}}};
    return ask<DeleteAclsResponse>(31, 1, request).results.at(0).error;
  });
  all["SaslAuthenticate"] = {{}, {}, [this] {
                               (void)ask<SaslHandshakeResponse>(17, 1,
                                                                SaslHandshakeRequest{.mechanism = "SCRAM-SHA-256"});
                               const SaslAuthenticateRequest request{.message = {"n,,n=root,r=nonce"}};
                               return ask<SaslAuthenticateResponse>(36, 1, request).error;
                             }};
  cluster("DescribeUserScramCredentials", "describe", [this] {
    const auto bytes = send(50, 0, '\0' + write_message(DescribeUserScramCredentialsRequest{}, 0, true));
    return read_flexible<DescribeUserScramCredentialsResponse>(bytes).error;
  });
  cluster("AlterUserScramCredentials", "alter", [this] {
    const AlterUserScramCredentialsRequest request{.deletions = {{.name = "nobody", .mechanism = 1}}};
    const auto bytes = send(51, 0, '\0' + write_message(request, 0, true));
    return read_flexible<AlterUserScramCredentialsResponse>(bytes).results.at(0).error;
  });
}

TEST_F(KafkaAcls, AreThoseThatEachApiNeeds) {
  Requests all;
  add_topic_requests(all);
  add_group_requests(all);
  add_cluster_requests(all);
  add_assigned_group_requests(all);
  add_transaction_requests(all);
  add_other_requests(all);
  const auto authorization = testing::AnyOf(kTopicRefused, kIdRefused, kGroupRefused, kClusterRefused);
  for (const Api& api : apis()) {
    if (api.name == "DeleteTopics") continue;  // checked last
    ASSERT_TRUE(all.contains(api.name)) << "a new API needs a request here: " << api.name;
  }
  const auto check = [&](std::string_view name) {
    const Request& request = all.at(name);
    *caller_.user = {.address = "10.0.0.1", .user = "alice"};
    for (std::size_t missing = 0; missing < request.needs.size(); ++missing) {
      for (std::size_t i = 0; i < request.needs.size(); ++i) grant(request.needs[i], i == missing);
      EXPECT_EQ(request.ask(), request.refusals[missing]) << name << " without " << request.needs[missing];
    }
    for (const std::string& need : request.needs) grant(need);
    EXPECT_THAT(request.ask(), testing::Not(authorization)) << name;
    for (const std::string& need : request.needs) grant(need, true);
  };
  for (const Api& api : apis()) {
    if (api.name != "DeleteTopics") check(api.name);
  }
  check("DeleteTopics");
}

TEST_F(KafkaAcls, HideTopicsAndGroupsInLists) {
  create("secret");
  *caller_.user = {.address = "10.0.0.1", .user = "alice"};
  grant("read topic=logs");
  const auto all = ask<MetadataResponse>(3, 8, MetadataRequest{});
  ASSERT_EQ(all.topics.size(), 1U);
  EXPECT_EQ(all.topics[0].name, "logs");
  const auto named = [this](std::string_view name) {
    const MetadataRequest request{.topics = std::vector<MetadataRequest::Topic>{{.name = name}}};
    return ask<MetadataResponse>(3, 8, request).topics.at(0).error;
  };
  EXPECT_EQ(named("secret"), named("nothing"));
}

TEST_F(KafkaAcls, AreNamedWhenOneIsMissing) {
  *caller_.user = {.address = "10.0.0.1", .user = "alice"};
  std::string lines;
  log::redirect([&lines](log::Level, std::string_view line) { lines += line; });
  const auto created = ask<CreateTopicsResponse>(19, 4, CreateTopicsRequest{.topics = {{.name = "new"}}});
  log::redirect(nullptr);
  EXPECT_EQ(created.topics.at(0).message, "not allowed: user alice has no right to create topic new");
  EXPECT_THAT(lines, testing::HasSubstr(R"("change":"create topic new","outcome":"not allowed)"));
  const ProduceRequest request{.acks = 1, .topics = {{.name = "logs", .partitions = {{.records = Bytes{"x"}}}}}};
  EXPECT_EQ(ask<ProduceResponse>(0, 8, request).topics.at(0).partitions.at(0).message,
            "not allowed: user alice has no right to write topic logs");
}

TEST_F(KafkaAcls, AreTheListThatKafkasCallsChange) {
  *caller_.user = {.address = "10.0.0.1", .user = "root"};
  const CreateAclsRequest create_request{.acls = {{.resource = 2,
                                                   .name = "orders-",
                                                   .pattern = PatternType::kPrefixed,
                                                   .principal = "User:alice",
                                                   .host = "*",
                                                   .operation = 3}}};
  EXPECT_EQ(ask<CreateAclsResponse>(30, 1, create_request).results.at(0).error, KafkaError::kNone);
  const DescribeAclsRequest find{.filter = {.resource = 2, .name = "orders-eu", .pattern = PatternType::kMatch}};
  const auto found = ask<DescribeAclsResponse>(29, 1, find);
  ASSERT_EQ(found.resources.size(), 2U);  // root's ACL for all topics is found, too
  EXPECT_EQ(found.resources[1].name, "orders-");
  EXPECT_EQ(found.resources[1].acls.at(0).principal, "User:alice");
  const DeleteAclsRequest remove{.filters = {{.pattern = PatternType::kAny, .principal = "User:alice"}}};
  EXPECT_EQ(ask<DeleteAclsResponse>(31, 1, remove).results.at(0).deleted.size(), 1U);
  const CreateAclsRequest strange{
      .acls = {{.resource = 6, .name = "token", .principal = "User:alice", .host = "*", .operation = 3}}};
  EXPECT_EQ(ask<CreateAclsResponse>(30, 1, strange).results.at(0).error, KafkaError::kInvalidRequest);
}

}  // namespace
}  // namespace walrus::kafka
