// Probes this node's links to all other nodes, answers their probes, and keeps the node's metadata::Contact current.
//
// The probes use the connections of Raft and the heartbeats. A large probe that does not get through blocks those, too,
// so such a link is broken for every purpose (docs/internals/adr/0078). Node loop only.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "controller/links/contact_judge.h"
#include "controller/links/link.h"
#include "io/callback_guard.h"
#include "io/log_rate_limiter.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "metadata/state/nodes/racks.h"

namespace walrus::controller {

class LinkWatch {
 public:
  /// The references outlive the watch.
  struct Parts {
    io::Loop& loop;
    io::Transport& transport;
    metadata::MetadataClient& metadata;
    NodeId self;
    std::function<std::optional<NodeId>()> find_leader;
    std::function<void(const metadata::Contact&)> set_contact;
  };
  explicit LinkWatch(Parts parts);

  /// `stored`: the nodes to probe until the first view arrives.
  void start(const metadata::Nodes& stored);
  void stop();

  /// The reply to ROUND_TRIP.
  io::Message answer(NodeId from, const io::Message& probe);
  void note_corrupt_frame(NodeId from);
  const Links& all() const { return links_; }

 private:
  void tick();
  void follow_nodes(const metadata::Nodes& nodes);
  void judge(NodeId peer, Link& link);
  void probe(NodeId peer, bool with_large);
  void on_reply(NodeId peer, bool is_large, io::TimePoint sent_at, const Result<io::Message>& reply);
  bool has_leader() const;
  void update_contact();

  const Parts parts_;
  const std::uint64_t process_;
  Links links_;
  ContactJudge contact_;
  io::TimePoint ticked_at_{};
  std::uint64_t ticks_ = 0;
  io::Timer timer_;
  metadata::MetadataClient::Subscription views_;
  io::LogRateLimiter warnings_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::controller
