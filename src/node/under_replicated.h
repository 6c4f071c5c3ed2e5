// The call UNDER_REPLICATED, on both sides. The leader of an idle segment sends nothing to a follower that was
// restarted, so that node asks each of the other nodes once. Without the reply, a failover soon after the restart would
// wait for the lost leader (docs/internals/adr/0059).
//
// Failure: a call that fails is repeated until limits::kRestartWait has passed. Older nodes refuse it.
//
// The node's loop only.
#pragma once

#include <cstddef>
#include <functional>
#include <map>

#include "controller/restart_wait.h"
#include "io/flow.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"

namespace walrus::node {

class UnderReplicatedCalls {
 public:
  using Done = std::move_only_function<void(controller::UnderReplicated)>;
  /// With more under-replicated partitions than this, a leader refuses the call: another node is probably down.
  static constexpr std::size_t kMaxPartitions = 4'096;

  /// The references outlive the object.
  struct Parts {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    NodeId self;
    std::size_t shards = 0;
    /// Calls back on the node's loop.
    std::function<void(std::size_t shard, NodeId restarted, Done done)> ask_shard;
    std::function<void(NodeId leader, const controller::UnderReplicated&)> on_reply;
  };
  explicit UnderReplicatedCalls(Parts parts) : parts_(std::move(parts)) {}

  /// Asks the nodes of the first view.
  void start();
  void stop();
  void respond(NodeId restarted, io::Reply reply);

 private:
  void ask_all(const metadata::View& first);
  io::Flow<> ask(NodeId leader, metadata::Version first_version);
  io::Flow<> respond_in_turn();

  const Parts parts_;
  metadata::MetadataClient::Subscription subscription_;
  std::map<NodeId, io::RunningFlow> asking_;
  std::map<NodeId, io::Reply> callers_;  // the last call of each node that waits for its turn
  io::RunningFlow responding_;
};

}  // namespace walrus::node
