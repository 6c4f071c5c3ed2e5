// All messages of the Kafka protocol that the program knows, so that one test or one fuzz target serves them all.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "kafka/api.h"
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
#include "kafka_protocol/wire.h"

namespace walrus::kafka {

/// Gives all fields of a message random values, also those that its version does not have.
class RandomFields {
 public:
  RandomFields(std::mt19937_64& random, std::int16_t version) : random_(random), version_(version) {}

  std::int16_t version() const { return version_; }

  template <class T>
  void message(T& to) {
    to.fields(*this);
    const auto tagged = [this](std::uint32_t, std::int16_t, auto& field) { this->fill(field); };
    if constexpr (requires { to.tags(tagged); }) to.tags(tagged);
  }

  template <class... Field>
  void operator()(Field&... fields) {
    (fill(fields), ...);
  }
  template <class... Field>
  void since(std::int16_t, Field&... fields) {
    (fill(fields), ...);
  }
  template <class... Field>
  void until(std::int16_t, Field&... fields) {
    (fill(fields), ...);
  }

 private:
  std::string_view text() {
    static const std::string all(300, 'x');
    return std::string_view(all).substr(0, random_() % 4 == 0 ? random_() % all.size() : random_() % 4);
  }

  template <class T>
  void fill(T& to) {
    if constexpr (std::same_as<T, bool>) {
      to = random_() % 2 == 0;
    } else if constexpr (std::integral<T> || std::is_enum_v<T> || std::same_as<T, double>) {
      to = static_cast<T>(random_());
    } else if constexpr (std::same_as<T, Uuid>) {
      to = Uuid(random_(), random_());
    } else if constexpr (std::same_as<T, Records>) {
      for (auto left = random_() % 3; left > 0; --left) to.batches.push_back(SharedBytes::copy_of(text()));
    } else if constexpr (IsOptional<T>::value) {
      if (random_() % 3 != 0) fill(to.emplace(typename T::value_type{}));
    } else if constexpr (std::same_as<T, Bytes>) {
      to.view = text();
    } else if constexpr (IsVector<T>::value) {
      to.resize(random_() % 3);
      for (auto& element : to) fill(element);
    } else if constexpr (IsString<T>) {
      to = T(text());
    } else {
      message(to);
    }
  }

  std::mt19937_64& random_;
  const std::int16_t version_;
};

struct MessageForm {
  std::int16_t key;
  bool request;
  std::int16_t oldest;
  std::int16_t newest;
  std::int16_t first_flexible;
  /// What these bytes say, written again; nothing when they are no such message.
  std::optional<std::string> (*rewrite)(std::string_view bytes, std::int16_t version, bool flexible);
  std::string (*make)(std::mt19937_64& random, std::int16_t version, bool flexible);
};

template <class Message>
std::string write_message(const Message& message, std::int16_t version, bool flexible) {
  Writer writer(version, flexible);
  writer.message(message);
  std::string bytes;
  for (const SharedBytes& piece : std::move(writer).finish()) bytes.append(piece.view());
  return bytes;
}

template <class Message>
std::optional<std::string> rewrite_message(std::string_view bytes, std::int16_t version, bool flexible) {
  Reader reader(bytes, version, flexible);
  Message message;
  reader.message(message);
  if (!reader.status() || !reader.rest().empty()) return std::nullopt;
  return write_message(message, version, flexible);
}

template <class Message>
std::string make_message(std::mt19937_64& random, std::int16_t version, bool flexible) {
  Message message;
  RandomFields(random, version).message(message);
  return write_message(message, version, flexible);
}

template <class Request, class Response>
void add_forms(std::vector<MessageForm>& forms, std::int16_t key) {
  const auto [same_key, name, oldest, newest, first_flexible, handler] = *std::ranges::find(apis(), key, &Api::key);
  forms.push_back({key, true, oldest, newest, first_flexible, rewrite_message<Request>, make_message<Request>});
  forms.push_back({key, false, oldest, newest, first_flexible, rewrite_message<Response>, make_message<Response>});
}

inline std::vector<MessageForm> all_messages() {
  std::vector<MessageForm> forms;
  add_forms<ProduceRequest, ProduceResponse>(forms, 0);
  add_forms<FetchRequest, FetchResponse>(forms, 1);
  add_forms<ListOffsetsRequest, ListOffsetsResponse>(forms, 2);
  add_forms<MetadataRequest, MetadataResponse>(forms, 3);
  add_forms<OffsetCommitRequest, OffsetCommitResponse>(forms, 8);
  add_forms<OffsetFetchRequest, OffsetFetchResponse>(forms, 9);
  add_forms<FindCoordinatorRequest, FindCoordinatorResponse>(forms, 10);
  add_forms<JoinGroupRequest, JoinGroupResponse>(forms, 11);
  add_forms<HeartbeatRequest, HeartbeatResponse>(forms, 12);
  add_forms<LeaveGroupRequest, LeaveGroupResponse>(forms, 13);
  add_forms<SyncGroupRequest, SyncGroupResponse>(forms, 14);
  add_forms<DescribeGroupsRequest, DescribeGroupsResponse>(forms, 15);
  add_forms<ListGroupsRequest, ListGroupsResponse>(forms, 16);
  add_forms<SaslHandshakeRequest, SaslHandshakeResponse>(forms, 17);
  add_forms<ApiVersionsRequest, ApiVersionsResponse>(forms, 18);
  add_forms<CreateTopicsRequest, CreateTopicsResponse>(forms, 19);
  add_forms<DeleteTopicsRequest, DeleteTopicsResponse>(forms, 20);
  add_forms<DeleteRecordsRequest, DeleteRecordsResponse>(forms, 21);
  add_forms<InitProducerIdRequest, InitProducerIdResponse>(forms, 22);
  add_forms<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(forms, 23);
  add_forms<DescribeAclsRequest, DescribeAclsResponse>(forms, 29);
  add_forms<CreateAclsRequest, CreateAclsResponse>(forms, 30);
  add_forms<DeleteAclsRequest, DeleteAclsResponse>(forms, 31);
  add_forms<DescribeConfigsRequest, DescribeConfigsResponse>(forms, 32);
  add_forms<AlterConfigsRequest, AlterConfigsResponse>(forms, 33);
  add_forms<SaslAuthenticateRequest, SaslAuthenticateResponse>(forms, 36);
  add_forms<CreatePartitionsRequest, CreatePartitionsResponse>(forms, 37);
  add_forms<DeleteGroupsRequest, DeleteGroupsResponse>(forms, 42);
  add_forms<IncrementalAlterConfigsRequest, AlterConfigsResponse>(forms, 44);
  add_forms<OffsetDeleteRequest, OffsetDeleteResponse>(forms, 47);
  add_forms<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(forms, 50);
  add_forms<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(forms, 51);
  add_forms<DescribeLogDirsRequest, DescribeLogDirsResponse>(forms, 35);
  add_forms<ElectLeadersRequest, ElectLeadersResponse>(forms, 43);
  add_forms<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(forms, 45);
  add_forms<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(forms, 46);
  add_forms<DescribeClientQuotasRequest, DescribeClientQuotasResponse>(forms, 48);
  add_forms<AlterClientQuotasRequest, AlterClientQuotasResponse>(forms, 49);
  add_forms<DescribeQuorumRequest, DescribeQuorumResponse>(forms, 55);
  add_forms<DescribeClusterRequest, DescribeClusterResponse>(forms, 60);
  add_forms<ListConfigResourcesRequest, ListConfigResourcesResponse>(forms, 74);
  add_forms<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>(forms, 75);
  add_forms<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>(forms, 24);
  add_forms<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>(forms, 25);
  add_forms<EndTxnRequest, EndTxnResponse>(forms, 26);
  add_forms<WriteTxnMarkersRequest, WriteTxnMarkersResponse>(forms, 27);
  add_forms<TxnOffsetCommitRequest, TxnOffsetCommitResponse>(forms, 28);
  add_forms<DescribeProducersRequest, DescribeProducersResponse>(forms, 61);
  add_forms<DescribeTransactionsRequest, DescribeTransactionsResponse>(forms, 65);
  add_forms<ListTransactionsRequest, ListTransactionsResponse>(forms, 66);
  add_forms<ConsumerGroupHeartbeatRequest, GroupHeartbeatResponse>(forms, 68);
  add_forms<GroupDescribeRequest, ConsumerGroupDescribeResponse>(forms, 69);
  add_forms<ShareGroupHeartbeatRequest, GroupHeartbeatResponse>(forms, 76);
  add_forms<GroupDescribeRequest, ShareGroupDescribeResponse>(forms, 77);
  add_forms<ShareFetchRequest, ShareFetchResponse>(forms, 78);
  add_forms<ShareAcknowledgeRequest, ShareAcknowledgeResponse>(forms, 79);
  add_forms<DescribeShareGroupOffsetsRequest, DescribeShareGroupOffsetsResponse>(forms, 90);
  add_forms<AlterShareGroupOffsetsRequest, AlterShareGroupOffsetsResponse>(forms, 91);
  add_forms<DeleteShareGroupOffsetsRequest, DeleteShareGroupOffsetsResponse>(forms, 92);
  return forms;
}

}  // namespace walrus::kafka
