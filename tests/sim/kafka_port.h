// What the handlers of Kafka requests need on a simulated node. All connections belong to one shard.
#pragma once

#include "broker/batch_writer.h"
#include "broker/broker.h"
#include "consumer_groups/coordinator.h"
#include "kafka/api.h"
#include "kafka/partition_states.h"
#include "kafka/slow_lane.h"
#include "producers/kafka_producer_ids.h"

namespace walrus::sim {

struct KafkaPort {
  broker::BatchWriter writer;
  kafka::SlowLane slow_lane;
  producers::KafkaProducerIds producer_ids;
  kafka::PartitionStates partition_states;
  kafka::Context context;

  KafkaPort(io::Loop& loop, metadata::MetadataClient& metadata, broker::Broker& broker,
            const broker::ShardDirectory& directory, const consumer_groups::CoordinatorDirectory& coordinators,
            NodeId self)
      : writer(loop, directory),
        slow_lane(loop),
        producer_ids(metadata),
        context{.loop = loop,
                .metadata = metadata,
                .writer = writer,
                .slow_lane = slow_lane,
                .reader = broker.partition_reader(),
                .producer_ids = producer_ids,
                .transactions = broker.transactions(),
                .coordinators = coordinators,
                .partition_states = partition_states,
                .self = self,
                .options = {.topic_defaults = broker.topic_defaults()}} {}
};

}  // namespace walrus::sim
