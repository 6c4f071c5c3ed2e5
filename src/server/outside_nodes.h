// What a node knows of nodes outside its cluster: those of --join that have yet to join it, and those of another
// cluster. Node loop only.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "io/loop.h"
#include "metadata/state/view.h"
#include "net/peer/peer_link.h"
#include "server/config.h"

namespace walrus::server {

class OutsideNodes {
 public:
  /// The references outlive the object.
  OutsideNodes(io::Loop& loop, const Config& config) : loop_(loop), config_(config) {}

  /// This node has started with an empty directory, and is part of a cluster now.
  void on_first_cluster();
  bool has_started_empty() const { return awaits_joins_until_ != io::TimePoint::min(); }
  /// How many nodes of --join are no members yet, if this node has just begun the cluster for them.
  std::size_t count_unjoined(const metadata::View& view) const;

  /// The node at this internal address belongs to another cluster, but has called this node or was called by it.
  void on_foreign_node(std::string_view address);
  /// The address for which that has lately happened; empty if there is none.
  std::string foreign_node() const;

  /// Another cluster has responded at an address of --join. Returns false if this node must exit, since its directory
  /// or that address is wrong. It continues, and logs what to do, if its cluster was restored from the other one, or if
  /// the address is a member's: that member has begun a cluster of its own, empty or by a restore. REQUIRES: the node
  /// knows a Raft leader, so that `view` has all members.
  bool tolerates(const net::PeerRefusal& refusal, const metadata::View& view, const std::string& own_address);

 private:
  io::Loop& loop_;
  const Config& config_;
  io::TimePoint awaits_joins_until_ = io::TimePoint::min();
  std::string foreign_node_;
  io::TimePoint foreign_node_counts_until_ = io::TimePoint::min();
  std::set<std::string> logged_addresses_;
};

}  // namespace walrus::server
