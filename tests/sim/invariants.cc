#include "tests/sim/invariants.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

namespace walrus::sim {

namespace {

/// How many of a topic's newest segments are checked after each step, and when the node's view has changed. Older
/// segments have been checked before.
constexpr std::size_t kRecent = 2;
constexpr std::size_t kRecentInNewView = 6;

}  // namespace

void Invariants::watch(const TopicClients& workload) {
  for (const std::string& topic : workload.topics()) history_.expect_once(topic);
  watch();
}

void Invariants::watch() {
  cluster_.world().set_observer([this](const io::SimLoop& loop) { check_after(loop); });
}

ClientEvents Invariants::events() {
  return {
      .acknowledged = [this](const std::string& topic, const std::string& record,
                             auto offset) { history_.acknowledged(topic, record, offset); },
      .delivered = [this](const std::string& topic, const std::string& record) { history_.delivered(topic, record); }};
}

void Invariants::found(std::string what) {
  if (!violation_.empty()) return;
  const double seconds = std::chrono::duration<double>(cluster_.world().now().time_since_epoch()).count();
  violation_ = fmt::format("{} (seen at {:.3f} s)", what, seconds);
}

void Invariants::check_after(const io::SimLoop& loop) {
  if (SimNode* node = cluster_.node_on(loop)) return check_node(*node);
  // A client's step is a step of the nodes that it has called.
  cluster_.for_each_up([this](SimNode& node) {
    if (node.was_asked()) check_node(node);
  });
}

void Invariants::check_node(const SimNode& node) {
  if (node.has_stopped()) return;  // until then its replicas may acknowledge batches that were in flight
  ++looks_;
  const metadata::ViewPtr view = node.view();
  const bool has_new_view = views_.check(node.id(), view);
  WatchedNode& watched = nodes_[node.id()];
  if (watched.process != &node.loop()) {
    watched = {.process = &node.loop(), .disk = {node.id(), node.disk_id().high(), node.disk_id().low()}};
    check_raft_log(watched.disk, node);
  }
  // Until a wiped node has rejoined, the metadata describes its former disk, and does not apply to it.
  const metadata::NodeInfo* known = views_.newest()->find_node(node.id());
  if (known == nullptr || known->disk_id != node.disk_id()) return;
  if (has_new_view) check_version(watched.disk, view->version());
  if (watched.partitions_version != views_.partitions_version()) follow_partitions(node, watched);
  const std::size_t recent = has_new_view ? kRecentInNewView : kRecent;
  for (WatchedPartition& partition : watched.partitions) {
    const std::size_t count = partition.replicas.size();
    for (std::size_t i = count - std::min(count, recent); i < count; ++i) {
      check_if_changed(watched.disk, partition, partition.replicas[i]);
    }
  }
  check_leaders(node, watched);
}

/// The replicas of a partition whose metadata have changed are checked anew, and so are all leaders.
void Invariants::follow_partitions(const SimNode& node, WatchedNode& watched) {
  watched.partitions_version = views_.partitions_version();
  watched.checked_leaders.clear();
  watched.partitions.resize(views_.partitions().size());
  for (std::size_t index = 0; const metadata::PartitionPtr& info : views_.partitions()) {
    WatchedPartition& partition = watched.partitions[index++];
    if (partition.info == info) continue;
    partition.info = info;
    partition.store = &node.store_of(*info);
    partition.replicas.clear();
    const std::size_t count = info->segments.size();
    for (std::size_t i = count - std::min(count, kRecentInNewView); i < count; ++i) {
      partition.replicas.push_back({.segment = &info->segments[i]});
    }
  }
}

void Invariants::check_if_changed(const Disk& disk, const WatchedPartition& partition, WatchedReplica& watched) {
  if (watched.owner.expired() || watched.replica->flush_state().forgotten) {  // the store may have another one by now
    storage::Segment* const found = partition.store->find({partition.info->id, watched.segment->id});
    if (found == nullptr) return;
    watched.replica = static_cast<storage::LocalSegment*>(found);
    watched.owner = watched.replica->weak_from_this();
    watched.checked.reset();
  }
  storage::LocalSegment& replica = *watched.replica;
  const ReplicaState now{replica.end(),      replica.durable_end(),        replica.hash(),
                         replica.promised(), replica.status().has_value(), promises_.fences_answered()};
  if (watched.checked == now) return;
  watched.checked = now;
  check_segment(disk, *partition.info, *watched.segment, replica);
}

void Invariants::check_leaders(const SimNode& node, WatchedNode& watched) {
  std::size_t index = 0;
  const auto check = [&](const leader::PartitionLeader& leader) {
    if (index == watched.checked_leaders.size()) watched.checked_leaders.emplace_back();
    std::optional<LeaderState>& checked = watched.checked_leaders[index++];
    const LeaderState now{.segment = {leader.partition(), leader.segment()},
                          .epoch = leader.epoch(),
                          .high_watermark = leader.high_watermark(),
                          .last_stable = leader.reads().watermarks().last_stable,
                          .serves_committed = leader.reads().serves(Isolation::kReadCommitted).has_value()};
    if (checked == now) return;
    checked = check_leader(watched.disk, leader) ? std::optional(now) : std::nullopt;
  };
  node.for_each_leader(std::ref(check));
}

/// True if the leader's segment is known to be open. The leader of any other segment is checked after every step.
bool Invariants::check_leader(const Disk& disk, const leader::PartitionLeader& leader) {
  if (also_check_) also_check_(leader);
  const storage::SegmentKey key{leader.partition(), leader.segment()};
  const metadata::PartitionPtr topic = views_.newest()->find_partition(key.partition);
  const metadata::SegmentInfo* segment = topic ? topic->find(key.segment) : nullptr;
  if (segment == nullptr || views_.replicas_when_open(key) == nullptr) return false;
  // After a pause a deposed leader can append to a segment that is not among the recent ones.
  if (storage::Segment* replica =
          segment->sealed() ? cluster_.node(disk.node)->replica(*topic, key.segment) : nullptr) {
    check_segment(disk, *topic, *segment, *replica);
  }
  if (leader.high_watermark() != segment->base) check_commit(disk, *topic, key, leader.high_watermark());
  return !segment->sealed();
}

void Invariants::check_commit(const Disk& disk, const metadata::PartitionInfo& topic, storage::SegmentKey key,
                              Offset high_watermark) {
  Offset& last = commits_[{disk.node, key}];
  if (std::exchange(last, high_watermark) == high_watermark) return;
  const auto place = history_.at(key, seen_[key][disk].head, high_watermark);
  if (!place) {
    return found(fmt::format("I1: node {} commits {} segment {} up to {}, which is no place in its own copy", disk.node,
                             topic.name, key.segment, high_watermark));
  }
  const std::size_t replicas = views_.replicas_when_open(key)->size();
  if (const std::size_t have = holders(key, *place); have < replicas / 2 + 1) {
    found(fmt::format("I1: node {} commits {} segment {} up to {}, which {} of {} replicas have on disk", disk.node,
                      topic.name, key.segment, place->end, have, replicas));
  }
  history_.commit(topic, key, *place);
}

/// The number of replicas that have everything up to `place` on disk, or had it before their disk was lost.
std::size_t Invariants::holders(storage::SegmentKey segment, History::Place place) const {
  std::set<NodeId> nodes;
  for (const auto& [disk, seen] : seen_.at(segment)) {
    if (history_.contains(segment, seen.proof, place)) nodes.insert(disk.node);
  }
  const std::vector<NodeId>& replicas = *views_.replicas_when_open(segment);
  return static_cast<std::size_t>(std::ranges::count_if(replicas, [&](NodeId node) { return nodes.contains(node); }));
}

void Invariants::check_raft_log(const Disk& disk, const SimNode& node) {
  const raft::Metrics member = node.metadata().status();
  if (member.damaged) rejoining_.insert(disk);
  if (rejoining_.contains(disk) || cluster_.was_put_back(disk.node) || member.last_log_index >= versions_[disk]) return;
  found(fmt::format("I12: node {} had applied entry {}, and starts with a log up to {} as if nothing were missing",
                    disk.node, versions_[disk], member.last_log_index));
}

void Invariants::check_version(const Disk& disk, metadata::Version version) {
  if (version == 0) return;  // it has no view yet
  rejoining_.erase(disk);
  const metadata::Version before = std::exchange(versions_[disk], version);
  if (version < before && !cluster_.was_put_back(disk.node))
    found(fmt::format("I12: node {} sees version {} after {}", disk.node, version, before));
}

void Invariants::check_segment(const Disk& disk, const metadata::PartitionInfo& topic,
                               const metadata::SegmentInfo& segment, storage::Segment& replica) {
  if (segment.cleaned()) return check_cleaned(disk, topic, segment, replica);
  check_replica(disk, topic, segment, replica);
}

void Invariants::check_cleaned(const Disk& disk, const metadata::PartitionInfo& topic,
                               const metadata::SegmentInfo& segment, const storage::Segment& replica) {
  if (!segment.has_replica(disk.node) || !replica.status()) return;
  if (cluster_.has_bad_files(disk.node) && replica.durable_end() < segment.end) return;
  if (replica.durable_end() == segment.end && replica.hash() == segment.hash) return;
  found(fmt::format("I8: node {} is a holder of {} cleaned segment {} and has other content", disk.node, topic.name,
                    segment.id));
}

void Invariants::check_replica(const Disk& disk, const metadata::PartitionInfo& topic,
                               const metadata::SegmentInfo& segment, storage::Segment& replica) {
  const storage::SegmentKey key{topic.id, segment.id};
  Seen& seen = seen_[key][disk];
  if (replica.status()) {
    check_content(disk, topic, segment, replica, seen);
  } else if (cluster_.has_bad_files(disk.node)) {
    views_.note_damaged(disk.node, key);
  }
  // After damage a replica may know less than before. It must then report the damage, unless the segment is sealed and
  // so has its end in the metadata.
  if (cluster_.has_bad_files(disk.node) && (segment.sealed() || !replica.status())) return;
  if (cluster_.was_put_back(disk.node)) return;  // the other replicas have to make up for it: I1
  // The replica's promise can be below its answers to fences only after a new answer, or if the promise has dropped.
  if (seen.fences != promises_.fences_answered() || replica.promised() < seen.promised) {
    const Epoch promise = promises_.promised(disk.node, key);
    if (replica.promised() < promise) {
      found(fmt::format("I9: node {} has promised epoch {} for {} segment {} and knows only of {}", disk.node, promise,
                        topic.name, segment.id, replica.promised()));
    }
    seen.fences = promises_.fences_answered();
  }
  seen.promised = replica.promised();
  if (!segment.sealed() && replica.durable_end() < seen.durable && replica.status()) {
    found(fmt::format("I9: node {} had {} segment {} durable up to {}, and has it up to {}", disk.node, topic.name,
                      segment.id, seen.durable, replica.durable_end()));
  }
  seen.durable = std::max(seen.durable, replica.durable_end());
  if (segment.sealed() && segment.has_replica(disk.node) && replica.status() && replica.durable_end() < segment.end) {
    found(fmt::format("I8: node {} is a holder of {} segment {} up to {} and has it up to {}", disk.node, topic.name,
                      segment.id, segment.end, replica.durable_end()));
  }
}

/// REQUIRES: the copy is not damaged.
void Invariants::check_content(const Disk& disk, const metadata::PartitionInfo& topic,
                               const metadata::SegmentInfo& segment, storage::Segment& replica, Seen& seen) {
  const History::Place head{replica.end(), replica.hash()};
  if (head == seen.head && replica.durable_end() == seen.proof.end) return;
  if (head != seen.head) seen.head = history_.learn(replica, seen.head);
  const storage::SegmentKey key{topic.id, segment.id};
  seen.proof = history_.at(key, seen.head, replica.durable_end()).value_or(History::Place());
  if (segment.sealed() && segment.has_replica(disk.node) && seen.proof.end == segment.end &&
      seen.proof.hash != segment.hash) {
    found(fmt::format("I8: node {} is a holder of {} segment {} and has other content", disk.node, topic.name,
                      segment.id));
  }
}

}  // namespace walrus::sim
