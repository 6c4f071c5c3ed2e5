// Handles the requests about the records and offsets of share groups, by calling their work queues
// (docs/internals/adr/0036). Heartbeats are in assigned_groups.h.
#pragma once

#include <functional>
#include <string>

#include "kafka/api.h"
#include "kafka/messages/share.h"

namespace walrus::kafka {

void handle_share_fetch(const Context&, const Caller&, const ShareFetchRequest&, Responder);
void handle_share_acknowledge(const Context&, const Caller&, Owned<ShareAcknowledgeRequest>, Responder);

void handle_describe_share_offsets(const Context&, const Caller&, Owned<DescribeShareGroupOffsetsRequest>, Responder);
void handle_alter_share_offsets(const Context&, const Caller&, Owned<AlterShareGroupOffsetsRequest>, Responder);
void handle_delete_share_offsets(const Context&, const Caller&, Owned<DeleteShareGroupOffsetsRequest>, Responder);

/// The first step of DeleteGroups: if the group is an empty share group, deletes its work queues.
void delete_share_queues(const Context& context, const Caller& caller, const std::string& group,
                         std::function<void(KafkaError)> done);

}  // namespace walrus::kafka
