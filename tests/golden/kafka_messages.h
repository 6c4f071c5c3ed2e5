// All messages of the Kafka protocol that the program knows, so that one test or one fuzz target serves them all.
#pragma once

#include <concepts>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "kafka/messages/api_versions.h"
#include "kafka/messages/configs.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/groups.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/security.h"
#include "kafka/messages/topics.h"
#include "kafka/messages/wire.h"

namespace walrus::kafka {

/// Gives all fields of a message random values, also those that its version does not have.
class RandomFields {
 public:
  explicit RandomFields(std::mt19937_64& random) : random_(random) {}

  std::int16_t version() const { return 1; }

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
    } else if constexpr (std::integral<T> || std::is_enum_v<T>) {
      to = static_cast<T>(random_());
    } else if constexpr (std::same_as<T, Uuid>) {
      to = Uuid(random_(), random_());
    } else if constexpr (std::same_as<T, Records>) {
      for (auto left = random_() % 3; left > 0; --left) to.batches.push_back(SharedBytes::copy_of(text()));
    } else if constexpr (IsOptional<T>::value) {
      if (random_() % 3 != 0) fill(to.emplace());
    } else if constexpr (std::same_as<T, Bytes>) {
      to.view = text();
    } else if constexpr (IsVector<T>::value) {
      to.resize(random_() % 3);
      for (auto& element : to) fill(element);
    } else if constexpr (requires { to = T(text()); }) {
      to = T(text());
    } else {
      to.fields(*this);
    }
  }

  std::mt19937_64& random_;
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
  RandomFields fields(random);
  message.fields(fields);
  return write_message(message, version, flexible);
}

template <class Request, class Response>
void add_forms(std::vector<MessageForm>& forms, std::int16_t key, std::int16_t oldest, std::int16_t newest,
               std::int16_t first_flexible) {
  forms.push_back({key, true, oldest, newest, first_flexible, rewrite_message<Request>, make_message<Request>});
  forms.push_back({key, false, oldest, newest, first_flexible, rewrite_message<Response>, make_message<Response>});
}

inline std::vector<MessageForm> all_messages() {
  std::vector<MessageForm> forms;
  add_forms<ProduceRequest, ProduceResponse>(forms, 0, 0, 9, 9);
  add_forms<FetchRequest, FetchResponse>(forms, 1, 4, 11, 12);
  add_forms<ListOffsetsRequest, ListOffsetsResponse>(forms, 2, 0, 6, 6);
  add_forms<MetadataRequest, MetadataResponse>(forms, 3, 0, 9, 9);
  add_forms<OffsetCommitRequest, OffsetCommitResponse>(forms, 8, 1, 7, 8);
  add_forms<OffsetFetchRequest, OffsetFetchResponse>(forms, 9, 1, 7, 6);
  add_forms<FindCoordinatorRequest, FindCoordinatorResponse>(forms, 10, 0, 2, 3);
  add_forms<JoinGroupRequest, JoinGroupResponse>(forms, 11, 0, 5, 6);
  add_forms<HeartbeatRequest, HeartbeatResponse>(forms, 12, 0, 3, 4);
  add_forms<LeaveGroupRequest, LeaveGroupResponse>(forms, 13, 0, 3, 4);
  add_forms<SyncGroupRequest, SyncGroupResponse>(forms, 14, 0, 3, 4);
  add_forms<DescribeGroupsRequest, DescribeGroupsResponse>(forms, 15, 0, 4, 5);
  add_forms<ListGroupsRequest, ListGroupsResponse>(forms, 16, 0, 2, 3);
  add_forms<SaslHandshakeRequest, SaslHandshakeResponse>(forms, 17, 0, 1, 2);
  add_forms<ApiVersionsRequest, ApiVersionsResponse>(forms, 18, 0, 3, 3);
  add_forms<CreateTopicsRequest, CreateTopicsResponse>(forms, 19, 0, 4, 5);
  add_forms<DeleteTopicsRequest, DeleteTopicsResponse>(forms, 20, 0, 4, 4);
  add_forms<DeleteRecordsRequest, DeleteRecordsResponse>(forms, 21, 0, 2, 2);
  add_forms<InitProducerIdRequest, InitProducerIdResponse>(forms, 22, 0, 4, 2);
  add_forms<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>(forms, 23, 2, 4, 4);
  add_forms<DescribeAclsRequest, DescribeAclsResponse>(forms, 29, 0, 2, 2);
  add_forms<CreateAclsRequest, CreateAclsResponse>(forms, 30, 0, 2, 2);
  add_forms<DeleteAclsRequest, DeleteAclsResponse>(forms, 31, 0, 2, 2);
  add_forms<DescribeConfigsRequest, DescribeConfigsResponse>(forms, 32, 0, 2, 4);
  add_forms<AlterConfigsRequest, AlterConfigsResponse>(forms, 33, 0, 2, 2);
  add_forms<SaslAuthenticateRequest, SaslAuthenticateResponse>(forms, 36, 0, 2, 2);
  add_forms<CreatePartitionsRequest, CreatePartitionsResponse>(forms, 37, 0, 3, 2);
  add_forms<DeleteGroupsRequest, DeleteGroupsResponse>(forms, 42, 0, 1, 2);
  add_forms<IncrementalAlterConfigsRequest, AlterConfigsResponse>(forms, 44, 0, 1, 1);
  add_forms<OffsetDeleteRequest, OffsetDeleteResponse>(forms, 47, 0, 0, 1);
  add_forms<DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>(forms, 50, 0, 0, 0);
  add_forms<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse>(forms, 51, 0, 0, 0);
  return forms;
}

}  // namespace walrus::kafka
