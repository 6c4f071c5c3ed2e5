#include "raft/snapshot_source.h"

#include <string>

#include "base/log.h"

namespace walrus::raft {

Snapshot snapshot_in(const Message& message) {
  return {.index = message.index,
          .term = message.index_term,
          .members_index = message.members_index,
          .members = message.members,
          .data = std::string(message.data.view())};
}

void SnapshotSource::send(NodeId to, Message message) {
  io::RunningFlow& read = reads_[to];
  if (!read.in_flight() && !host_.sending_snapshot(to)) read.start(read_and_send(to, std::move(message)));
}

io::Flow<> SnapshotSource::read_and_send(NodeId to, Message message) {
  auto snapshot = co_await stored_.read_snapshot();
  if (!snapshot) co_return log::error("raft: no snapshot for node {}: {}", to, snapshot.error().message());
  if (!leads_in_(message.term)) co_return;
  message.index = snapshot->head.index;
  message.index_term = snapshot->head.term;
  message.members_index = snapshot->head.members_index;
  message.members = std::move(snapshot->head.members);
  message.data = std::move(snapshot->data);
  message.data_size = message.data.size();
  host_.send(to, std::move(message));
}

}  // namespace walrus::raft
