// One simulated node that answers Kafka requests, from their bytes to the bytes of the response.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/batch_writer.h"
#include "broker/partition_reader.h"
#include "consumer_groups/coordinator.h"
#include "io/slow_lane.h"
#include "kafka/partition_states.h"
#include "kafka/request.h"
#include "producers/kafka_producer_ids.h"
#include "tests/golden/kafka_messages.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::kafka {

class KafkaTest : public broker::BrokerTest {
 protected:
  explicit KafkaTest(std::size_t nodes = 1) : BrokerTest(nodes) { settle(); }

  void set_kafka_address(std::uint64_t node, const std::string& address) {
    metadata::Command command;
    command.mutable_set_listener()->set_node_id(node);
    command.mutable_set_listener()->set_disk_id(metadata::uuid_bytes(Uuid(node, node)));
    command.mutable_set_listener()->set_kafka_address(address);
    ASSERT_TRUE(cluster_.apply(command).status);
  }

  /// The bytes of the response once everything has settled, or "closed: …".
  std::string_view send(std::int16_t key, std::int16_t version, std::string_view body) {
    outcome_ = "nothing";
    handle_request(
        context_, caller_, {.key = key, .version = version, .correlation = 9}, body,
        [this](Result<std::vector<SharedBytes>> pieces) {
          outcome_ = pieces ? "" : "closed: " + pieces.error().message();
          if (!pieces) return;
          for (const SharedBytes& piece : *pieces) outcome_ += piece.view();
        },
        nullptr);
    settle();
    return outcome_;
  }

  template <class Response>
  static Response read(std::string_view response, std::int16_t version) {
    constexpr std::size_t kHeaderBytes = 8;
    Response message;
    EXPECT_GT(response.size(), kHeaderBytes) << response;
    if (response.size() <= kHeaderBytes) return message;
    Reader reader(response.substr(kHeaderBytes), version, false);
    reader.message(message);
    EXPECT_TRUE(reader.status() && reader.rest().empty());
    return message;
  }

  /// Reads a response of a flexible version, whose header has tagged fields, too.
  template <class Response>
  static Response read_flexible(std::string_view response, std::int16_t version = 0) {
    constexpr std::size_t kHeaderBytes = 9;
    Response message;
    Reader reader(response.substr(std::min(kHeaderBytes, response.size())), version, true);
    reader.message(message);
    EXPECT_TRUE(reader.status() && reader.rest().empty());
    return message;
  }

  template <class Response, class Request>
  Response ask(std::int16_t key, std::int16_t version, const Request& request) {
    return read<Response>(send(key, version, write_message(request, version, false)), version);
  }

  template <class Response, class Request>
  Response ask_flexible(std::int16_t key, std::int16_t version, const Request& request) {
    return read_flexible<Response>(send(key, version, '\0' + write_message(request, version, true)), version);
  }

  broker::BatchWriter writer_{loop_, node(1).directory};
  io::SlowLane slow_lane_{loop_};
  broker::PartitionReader reader_{loop_, node(1).directory};
  producers::KafkaProducerIds producer_ids_{node(1).metadata};
  consumer_groups::Coordinator coordinator_{loop_, node(1).metadata, node(1).transport, NodeId(1),
                                            [](std::string_view) { return true; }};
  consumer_groups::CoordinatorDirectory coordinators_{{{.loop = &loop_, .service = &coordinator_}}};
  PartitionStates partition_states_;
  Context context_{.loop = loop_,
                   .metadata = node(1).metadata,
                   .writer = writer_,
                   .slow_lane = slow_lane_,
                   .reader = reader_,
                   .producer_ids = producer_ids_,
                   .transactions = node(1).broker.transactions(),
                   .coordinators = coordinators_,
                   .partition_states = partition_states_,
                   .self = NodeId(1),
                   .options = {.address = "host1:9092"}};
  std::shared_ptr<const broker::ClientHandle> connection_ = std::make_shared<const broker::ClientHandle>();
  Caller caller_{.address = "127.0.0.1",
                 .client_id = "test",
                 .connection = connection_,
                 .user = std::make_shared<access::Caller>()};
  std::string outcome_;
};

}  // namespace walrus::kafka
