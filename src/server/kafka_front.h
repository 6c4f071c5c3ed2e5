// What the Kafka connections of one shard use. Loop thread only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "broker/batch_writer.h"
#include "broker/broker.h"
#include "consumer_groups/coordinator.h"
#include "kafka/partition_states.h"
#include "kafka/request.h"
#include "kafka/slow_lane.h"
#include "producers/kafka_producer_ids.h"
#include "server/config.h"
#include "server/kafka_listeners.h"

namespace walrus::server {

struct KafkaFront {
  broker::BatchWriter writer;
  kafka::SlowLane slow_lane;
  producers::KafkaProducerIds producer_ids;
  consumer_groups::Coordinator coordinator;
  kafka::PartitionStates partition_states;
  kafka::Context context;
  kafka::RequestHandler handler;

  KafkaFront(io::Loop& loop, metadata::MetadataClient& metadata, io::Transport& transport, broker::Broker& broker,
             const broker::ShardDirectory& directory, const consumer_groups::CoordinatorDirectory& coordinators,
             std::uint32_t shard, const Config& config, const std::vector<KafkaListener>& listeners)
      : writer(loop, directory),
        slow_lane(loop),
        producer_ids(metadata),
        coordinator(loop, metadata, transport, config.node_id,
                    [&coordinators, shard](std::string_view group) { return coordinators.shard_of(group) == shard; }),
        context{.loop = loop,
                .metadata = metadata,
                .writer = writer,
                .slow_lane = slow_lane,
                .reader = broker.partition_reader(),
                .producer_ids = producer_ids,
                .transactions = broker.transactions(),
                .coordinators = coordinators,
                .partition_states = partition_states,
                .self = config.node_id,
                .options = {.address = listeners.empty() ? "" : listeners.front().advertised,
                            .listeners = named_addresses(listeners),
                            .topic_defaults = broker.topic_defaults(),
                            .creates_topics = config.kafka_creates_topics,
                            .rack = config.rack,
                            .directory = config.node_directory(),
                            .max_transaction_timeout_ms = config.max_transaction_timeout_ms}},
        handler([this](const auto& caller, const auto& header, std::string_view body, auto done, auto wait) {
          kafka::handle_request(context, caller, header, body, std::move(done), std::move(wait));
        }) {
    context.options.topic_defaults.max_message_bytes = config.kafka_max_message_bytes;
  }
  KafkaFront(const KafkaFront&) = delete;
  KafkaFront& operator=(const KafkaFront&) = delete;
};

}  // namespace walrus::server
