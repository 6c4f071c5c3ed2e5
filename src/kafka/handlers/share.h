// Handles the requests about the records and offsets of share groups, by calling their work queues
// (docs/internals/adr/0036). Heartbeats are in assigned_groups.h.
#pragma once

#include <string>

#include "kafka/api.h"
#include "kafka_protocol/share.h"

namespace walrus::kafka {

/// A fetch may wait for long. It starts its flow itself, so that the bytes of the request are not kept.
void handle_share_fetch(const Context&, const Caller&, const ShareFetchRequest&, Responder);
io::Flow<> handle_share_acknowledge(const Context&, const Caller&, const ShareAcknowledgeRequest&, Responder);

io::Flow<> handle_describe_share_offsets(const Context&, const Caller&, const DescribeShareGroupOffsetsRequest&,
                                         Responder);
io::Flow<> handle_alter_share_offsets(const Context&, const Caller&, const AlterShareGroupOffsetsRequest&, Responder);
io::Flow<> handle_delete_share_offsets(const Context&, const Caller&, const DeleteShareGroupOffsetsRequest&, Responder);

/// The first step of DeleteGroups: if the group is an empty share group, deletes its work queues.
io::Flow<KafkaError> delete_share_queues(const Context& context, const std::string& group);

}  // namespace walrus::kafka
