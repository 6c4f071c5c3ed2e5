// The metadata of one node: its member of the Raft group and the state machine that the group replicates; forwards
// proposals to the group's leader. One per node, on the node loop.
//
// Happy path: open() reads <data-dir>/raft, or starts a new cluster there, or gets ready to join one; start() arms
// timers and, when joining, calls the given addresses until a member admits the node. From then on each command that
// the group commits is applied to the cluster state and published as an immutable View. Commands from this node's loops
// come in through MetadataClients, from other nodes by PROPOSE messages; both reach the Raft leader wherever it is.
// Membership needs no calls: the leader makes the Raft group follow the node table (membership.h).
//
// With damaged files and other voters, the node asks the voters for a new Raft id and joins again
// (docs/internals/adr/0058).
//
// How it fails: open() returns kCorrupt (file and position) for other damage that a torn tail cannot explain,
// kIdentityRefused when the directory cannot be that of this node, kUnsupported when a newer program is needed to read
// it, kIo/kDiskFull for the disk. While it runs, a failed write or sync of Raft's files ends the process by
// fatal(ExitCode::kStorage); a full disk suspends the member until there is space. `on_refused` runs when the cluster
// refuses this node, or has removed it.
//
// Threads: everything here on the node loop. Clients made by client_for() live on the loop that they are made for.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/limits.h"
#include "base/result.h"
#include "io/file.h"
#include "io/loop.h"
#include "io/transport.h"
#include "metadata/metadata_client.h"
#include "metadata/service/join_hooks.h"
#include "metadata/state/feature_level.h"
#include "raft/status.h"

namespace walrus::metadata {

struct MetadataServiceOptions {
  NodeId node_id;
  Uuid disk_id;
  /// From the identity file; empty as long as this node has never been part of a cluster.
  std::optional<Uuid> cluster_id;
  std::string directory;           ///< <data-dir>/raft; made when missing
  std::string witness = {};        ///< as in raft::RecoveryOptions
  std::string quarantine = {};     ///< as in raft::RecoveryOptions
  std::string peer_address;        ///< host:port under which other nodes reach this one
  std::string client_address;      ///< host:port under which clients reach it
  std::string kafka_address = {};  ///< host:port for Kafka clients; empty: the node serves none
  NamedListeners listeners = {};
  std::string rack = {};
  std::vector<std::string> join;  ///< internal addresses of members: to join at, and to notify of a move
  std::chrono::milliseconds election_timeout{300};
  std::chrono::milliseconds heartbeat{30};
  io::Duration restart_wait{0};             ///< as in raft::ConsensusOptions
  std::uint32_t known_level = kKnownLevel;  ///< a lower value keeps the cluster's level from rising above it
  std::uint64_t metadata_bytes = limits::kMetadataBytes;
  std::uint64_t snapshot_threshold = limits::kSnapshotThresholdEntries;  ///< as in raft::ConsensusOptions
  std::uint64_t snapshot_trailing = limits::kSnapshotTrailingEntries;

  JoinHooks join_hooks = {};
  /// The cluster that this node belongs to became known (new or joined). Called once, on the node loop, before the
  /// first View shows it: the time to write the identity file and to tell the transport. Not called when cluster_id is
  /// given.
  std::function<void(const Uuid& cluster_id)> on_cluster_id;
  /// The cluster refuses this node, or has removed it: kIdentityRefused with the reason as text. The node cannot be a
  /// member; the server ends with ExitCode::kIdentity. Default: fatal() with that status.
  std::function<void(const Error& reason)> on_refused;
  /// This node's metadata has stopped: a write or sync of Raft's files failed, they contradict the cluster, or the
  /// cluster has committed a command that only a newer program can apply. Default: fatal() with ExitCode::kStorage,
  /// kCorrupt or kEnvironment.
  std::function<void(const Error& error)> on_failed;
};

class MetadataService {
 public:
  /// Reads or makes the directory. Blocking; call on the node loop or before it runs.
  static Result<std::unique_ptr<MetadataService>> open(io::Loop& loop, io::Disk& disk, io::Transport& transport,
                                                       MetadataServiceOptions options);
  /// Stops if stop() was not called.
  virtual ~MetadataService() = default;

  /// Starts taking part in Raft. The transport's handler must be set and hand messages to handle() by now.
  virtual void start() = 0;

  /// Pending proposals fail (kOutcomeUnknown when they were handed to Raft, else kShuttingDown), timers end, the Raft
  /// log is closed. No callback of the service runs afterwards, except those failures. Idempotent.
  virtual void stop() = 0;

  /// For each message from the transport of the node loop. True: it was one of ours (RAFT, PROPOSE, JOIN, REMOVED) and
  /// `message` and `reply` are consumed. False: not ours, both untouched.
  virtual bool handle(NodeId from, io::Message& message, io::Reply& reply) = 0;

  /// The client of the node loop; lives as long as the service.
  virtual MetadataClient& client() = 0;
  /// A client for another loop. Call it on the node loop (or before start()); use and destroy it on `loop`, where it
  /// may outlive the service: its calls then fail with kShuttingDown.
  virtual std::unique_ptr<MetadataClient> client_for(io::Loop& loop) = 0;

  /// Before start(): the state after all entries of this node's Raft log, committed or not (stored_view.h). Blocking.
  virtual Result<ViewPtr> stored_view(io::Disk& disk) = 0;
  /// True once a leader has told this node what is committed, and so view() is not empty.
  virtual bool ready() const = 0;
  virtual bool is_leader() const = 0;
  virtual raft::Metrics status() const = 0;
  /// Sets MetadataClient::contact() of all clients. Until the first call the node counts as attached.
  virtual void set_contact(const Contact& contact) = 0;

  /// As raft::RestartWait::skip().
  virtual void stop_waiting_for(NodeId node) = 0;
  /// As raft::Consensus::rewrite_files(). Blocking.
  virtual Status rewrite_files() = 0;
  /// As raft::Consensus::finish_writes(). Blocking.
  virtual void finish_writes() = 0;
  /// As raft::DiskState::flush_witness(). Blocking.
  virtual void flush_witness() = 0;

  /// A member of a cluster has called this node, which waits to join one.
  virtual void on_member_calls(const std::string& address, const Uuid& cluster) = 0;

  /// Hands leadership to this voter, or to any, if this node leads. Best effort.
  virtual void step_down(NodeId to = {}) = 0;
};

}  // namespace walrus::metadata
