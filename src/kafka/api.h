// The Kafka APIs that a node serves: one row for each, with its versions and its handler.
//
// A handler is a function such as `handle_heartbeat(const Context&, const Caller&, const HeartbeatRequest&,
// Responder)`. It runs on the connection's loop. If it waits, it is a flow, which the shard owns: it goes on when its
// client disconnects, and its arguments stay valid until it ends. A handler that returns void gets arguments that are
// valid only during the call.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "access/authorizer.h"
#include "admin/topics.h"
#include "base/counters.h"
#include "base/limits.h"
#include "base/memory_pools.h"
#include "broker/requests.h"
#include "io/fetch_reads.h"
#include "io/flow_set.h"
#include "io/loop.h"
#include "io/shard_directory.h"
#include "io/slow_lane.h"
#include "kafka/departed_nodes.h"
#include "kafka/fetch_session.h"
#include "kafka/produce_order.h"
#include "kafka/responder.h"
#include "kafka/sent_away.h"
#include "kafka/share_session.h"
#include "kafka/share_session_index.h"
#include "kafka_protocol/api_versions.h"
#include "kafka_protocol/wire.h"
#include "metadata/metadata_client.h"
#include "metadata/retention_times.h"
#include "metadata/state/transactions/transactions.h"
#include "net/client/connection_info.h"

namespace walrus::access {
class Login;
}  // namespace walrus::access
namespace walrus::broker {
class BatchWriter;
class PartitionReader;
}  // namespace walrus::broker
namespace walrus::producers {
class KafkaProducerIds;
}  // namespace walrus::producers

namespace walrus::consumer_groups {
class Coordinator;
}

namespace walrus::transactions {
class Coordinator;
}

namespace walrus::kafka {

class PartitionStates;

struct Options {
  std::string address;                       ///< advertised host:port of this node's first listener
  metadata::NamedListeners listeners = {};   ///< advertised addresses, by listener name
  admin::TopicDefaults topic_defaults = {};  ///< of topics that clients create
  bool creates_topics = true;                ///< auto.create.topics.enable
  bool placeholder_replicas = false;         ///< replicas for which there is no node are accepted, and shown as offline
  std::string rack = {};
  std::string directory = {};  ///< the node's data directory
  std::uint32_t max_transaction_timeout_ms = limits::kMaxTransactionTimeout.count();
  std::chrono::milliseconds initial_rebalance_delay = limits::kInitialRebalanceDelay;
  metadata::RetentionTimes retention_times = {};
  MemoryAmounts memory = kLargestMemory;  ///< the limits
};

/// The progress of the Raft group's members, as its leader sees it.
struct Quorum {
  NodeId leader;
  std::uint64_t term = 0;
  std::uint64_t commit_index = 0;
  std::map<NodeId, std::uint64_t> last_index = {};
};
using QuorumDone = std::move_only_function<void(Result<Quorum>)>;

struct DiskSpace {
  std::int64_t total_bytes = -1;  ///< -1: not known
  std::int64_t free_bytes = -1;
};

/// What the handlers of one shard's connections use. All of it outlives them.
struct Context {
  io::Loop& loop;
  metadata::MetadataClient& metadata;
  broker::BatchWriter& writer;
  io::SlowLane& slow_lane;
  broker::PartitionReader& reader;
  producers::KafkaProducerIds& producer_ids;
  transactions::Coordinator& transactions;
  const io::ShardDirectory<consumer_groups::Coordinator>& coordinators;
  PartitionStates& partition_states;
  NodeId self;
  Options options;
  std::function<void(QuorumDone)> query_quorum = {};  ///< calls back on `loop`
  std::function<DiskSpace()> disk_space = [] { return DiskSpace(); };
  std::function<bool()> is_overloaded = [] { return false; };         ///< the shard's writers wait
  std::function<bool()> has_writes = [] { return false; };            ///< in flight on the shard
  std::shared_ptr<Counters> counters = std::make_shared<Counters>();  ///< of the shard; never null
  std::shared_ptr<SessionPartitions> session_partitions =
      std::make_shared<SessionPartitions>(options.memory.fetch_session_partitions);
  std::shared_ptr<SessionPartitions> share_session_partitions =
      std::make_shared<SessionPartitions>(options.memory.share_session_partitions);
  std::shared_ptr<io::FetchReads> fetch_reads = std::make_shared<io::FetchReads>(options.memory.responses);
  std::shared_ptr<ShareSessionIndex> share_sessions = std::make_shared<ShareSessionIndex>();
  std::shared_ptr<DepartedNodes> departed_nodes = std::make_shared<DepartedNodes>(loop, metadata);
  /// Requests of the shard that go on although their client has disconnected (handlers/items.h).
  std::shared_ptr<std::size_t> changes_without_client = std::make_shared<std::size_t>(0);
  std::shared_ptr<SentAway> sent_away = std::make_shared<SentAway>();  ///< of the node
  const io::ShardDirectory<const Context>* shards = nullptr;           ///< of the node; may be null
  /// For large Metadata responses. In `slow_lane`, a storm of them would delay writes.
  std::unique_ptr<io::SlowLane> metadata_lane = std::make_unique<io::SlowLane>(loop, has_writes);
  /// The requests in flight, other than Produce, Fetch and those below. Never null.
  std::unique_ptr<io::FlowSet> flows = std::make_unique<io::FlowSet>();
  /// JoinGroup and SyncGroup, which may wait for minutes. The coordinator's budget limits them. Never null.
  std::unique_ptr<io::FlowSet> rebalances = std::make_unique<io::FlowSet>();
};

/// How long a connection lasts.
struct Stay {
  io::TimePoint began = {};  ///< with its first request
  bool is_over = false;      ///< it is closed after the next response
};

/// The client that sent a request.
struct Caller {
  std::string address;    ///< without the port
  std::string client_id;  ///< from the request header
  /// The current limit on the size of a Fetch response.
  std::size_t max_reply_bytes = limits::kMaxReadBytes;
  /// Expires when the connection is closed.
  std::weak_ptr<const broker::ClientHandle> connection;
  /// The client has closed its side of the connection while this request waited to be admitted.
  bool has_hung_up = false;
  mutable std::size_t batches = 0;                 ///< of this request; the handler of Produce sets it
  const access::Authorizer* authorizer = nullptr;  ///< null: everything is allowed
  std::shared_ptr<access::Caller> user = {};
  std::shared_ptr<access::Login> login = {};
  std::string_view listener = {};  ///< name of the listener that the client connected to; empty: --kafka-port
  std::shared_ptr<FetchSession> fetch_session = std::make_shared<FetchSession>();
  std::shared_ptr<ShareSessions> share_sessions = std::make_shared<ShareSessions>();
  net::RecentTopics* recent_topics = nullptr;  ///< of the connection; may be null
  std::shared_ptr<ProduceOrder> produce_order = std::make_shared<ProduceOrder>();
  std::shared_ptr<metadata::RequestOrigin> origin =
      std::make_shared<metadata::RequestOrigin>();         ///< of the latest request
  const Responder::ThrottleTime* throttle_time = nullptr;  ///< of the connection, for requests that carry records
  std::shared_ptr<Stay> stay = std::make_shared<Stay>();

  /// Adds the topic to the connection's recent topics. Call it only while the handler itself runs.
  void note_topic(Direction direction, std::string_view topic) const {
    if (recent_topics != nullptr) recent_topics->note(direction, topic);
  }
  /// Checks the ACLs without logging a denial: for filtering lists and reporting what is allowed.
  bool may(metadata::Operation operation, metadata::Resource resource,
           std::string_view name = metadata::kClusterName) const {
    return authorizer == nullptr || authorizer->may(*user, operation, resource, name);
  }
  /// Authorizes an operation that the client attempts. The error names the missing ACL, and a denial is logged.
  Status check(metadata::Operation operation, metadata::Resource resource,
               std::string_view name = metadata::kClusterName) const {
    return authorizer == nullptr ? Status() : authorizer->check(*user, operation, resource, name);
  }
  /// Kafka's "authorized operations": a bit for each operation that the client may perform on the resource.
  std::int32_t allowed_operations(metadata::Resource resource, std::string_view name = metadata::kClusterName) const;
};

struct Api {
  using Handler = void (*)(const Context&, const Caller&, Reader&, Responder);
  std::int16_t key;
  std::string_view name;
  std::int16_t oldest;          ///< the oldest version that is served
  std::int16_t newest;          ///< the newest version that is served
  std::int16_t first_flexible;  ///< first flexible version (compact lengths), even if it is not served
  Handler handle;
};

/// All APIs that are served, ordered by key.
std::span<const Api> apis();
ApiVersionsResponse served_versions(KafkaError error);

}  // namespace walrus::kafka
