// What a scenario may do: find each node's role in the topic's open segment, harm nodes, and wait for conditions.
#pragma once

#include <functional>
#include <string>

#include "tests/sim/group_clients.h"
#include "tests/sim/invariants.h"
#include "tests/sim/topic_clients.h"

namespace walrus::sim {

inline const std::string kTopic = "topic-0";  ///< the topic that all producers write to

class Story {
 public:
  Story(std::uint64_t seed, std::size_t nodes, std::uint32_t replicas);

  /// Forms the cluster and starts the load; false, with the reason in wrong(), when that fails.
  bool begin();
  /// Heals everything, waits until the topic is writable again, and checks.
  void end();
  const std::string& wrong() const { return wrong_; }
  /// The story itself has seen something that must not be.
  void fail(std::string why);
  /// This story is expected to lose records.
  void expect_losses() {
    losses_expected_ = true;
    invariants_.expect_losses();
  }

  // The open segment of the topic that all producers write to.
  metadata::PartitionPtr topic() const;
  metadata::SegmentInfo open() const { return topic()->last(); }
  NodeId leader() const { return open().leader; }
  /// The replicas besides the leader.
  std::vector<NodeId> followers() const;
  bool being_sealed() const { return open().state == metadata::SegmentState::kSealing; }
  /// A node that leads neither the open segment nor Raft, if there is one; else any running node.
  NodeId bystander() const;
  bool is_ready(NodeId node) { return cluster_.node(node)->ready(); }

  // Waiting. The story fails if a condition does not come true within 20 virtual seconds.
  void run_for(io::Duration duration) { cluster_.world().run_for(duration); }
  void until(const std::function<bool()>& moment, std::string_view what);
  void until_acknowledged(std::uint64_t more);
  void until_writable(std::string_view when);
  /// The next segment is open: somebody has taken over, or a roll is done.
  void until_next_segment();

  // Harm.
  void kill(NodeId node);
  void cut_power(NodeId node, io::CrashModel model = io::CrashModel::kLoseUnsynced);
  void restart(NodeId node);
  void pause(NodeId node) { cluster_.pause(node); }
  void resume(NodeId node) { cluster_.resume(node); }
  /// Takes the node out of the cluster, whatever replicas it has, and waits until its process has ended.
  void remove(NodeId node);
  /// Of these wiped nodes, removes those whose new disks the cluster does not take in. Nothing may be lost before.
  void give_up_refused_disks(const std::vector<NodeId>& wiped);
  /// Has a command of the metadata executed, through any node but `except`.
  Status execute(const metadata::Command& command, NodeId except = {});
  /// Registers the topic anew and puts `records` into it, through any node but `except`. Returns the partition's id.
  PartitionId fill_topic(const std::string& name, std::size_t records, NodeId except);
  void delete_topic(PartitionId topic, NodeId except);
  /// Trims away what all groups have read. Returns the first segment that is kept.
  SegmentId trim(NodeId except);
  /// Counts the topic's segments below `first_kept` of which this node stores anything.
  std::size_t copies(NodeId node, const std::string& name, PartitionId topic, SegmentId first_kept);
  void isolate(NodeId node) { cluster_.network().isolate(node); }
  void cut(NodeId from, NodeId to) { cluster_.network().cut(from, to); }
  void heal() { cluster_.network().heal_all(); }

  SimCluster& cluster() { return cluster_; }
  TopicClients& workload() { return workload_; }
  io::Random& random() { return cluster_.world().random(); }
  Epoch promise_of(NodeId node, SegmentId segment);

 private:
  void check_groups();

  SimCluster cluster_;
  TopicClients workload_;
  GroupClients groups_;
  Invariants invariants_;
  std::string wrong_;
  bool losses_expected_ = false;
};

}  // namespace walrus::sim
