// Executes the requests about the partitions of one shard. Requests of this node's clients gather in queues by
// partition and go to the leader of the partition's open segment, here or on another node; other nodes send their
// requests as messages.
//
//   append() … → PartitionQueues → LeaderClient → PartitionLeader (here) or APPEND/TAKE/STATE (there)
//   handle() → PeerService → PartitionLeader, ReplicaTable
//
// A partition that is not in the view may have just been created through another node, so a metadata barrier precedes
// kTopicNotFound. Loop thread only.
#pragma once

#include <memory>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "broker/compressor.h"
#include "broker/known_partition.h"
#include "broker/leader_balance.h"
#include "broker/offset_search.h"
#include "broker/partition_queues.h"
#include "broker/partition_reader.h"
#include "broker/partition_tails.h"
#include "broker/peer_router.h"
#include "broker/put_batch.h"
#include "broker/requests.h"
#include "broker/shard_directory.h"
#include "broker/topic_defaults.h"
#include "cursors/cursor_flusher.h"
#include "io/admission.h"
#include "io/flow_set.h"
#include "leader/peer_service.h"
#include "leader/transaction_watch.h"
#include "transactions/coordinator.h"

namespace walrus::broker {

class Broker {
 public:
  /// Everything passed in outlives the broker.
  Broker(io::Loop& loop, storage::ShardStore& store, metadata::MetadataClient& metadata, io::Transport& transport,
         const ShardDirectory& directory, leader::LeaderOptions options);
  ~Broker();

  /// Starts to follow the metadata and to check for full segments.
  void start();

  // Requests about a partition of this shard (requests.h). Requests of one kind for one partition are executed in the
  // order of the calls. Nothing begins before flush().

  /// Records that arrive together become one batch.
  void append(std::string_view partition, std::string_view value, Waiter waiter);
  void write(std::string_view partition, FinishedBatch batch);
  /// The next record of the partition's shared cursor; of any partition, if the name is that of a topic.
  void take(std::string_view partition, Waiter waiter);
  void fetch(std::string_view partition, FetchRequest request);
  void group(std::string_view partition, GroupRequest request);
  void flush();

  // Questions to the leader of a partition of this shard. Each is a flow that begins at once.

  /// Rejects writers with a lower token from now on. The result is an offset at or past which no such writer has
  /// written.
  void fence(std::string_view partition, std::uint64_t token, ResultDone<Offset> done);
  void state(std::string_view partition, ResultDone<leader::PartitionState> done);
  void find_offsets(std::vector<OffsetQuery> queries, PartitionReader::SearchClient client, OffsetSearches::Done done);

  /// Gives an instance of a named producer its id and epoch; see producers::register_instance(). On any shard.
  void register_producer(std::string_view name, const ProducerStamp& after, ResultDone<ProducerStamp> done);
  /// Fails while the node is stopping, and until it has loaded the cluster's metadata.
  Status check_accepting();
  /// For fetches of many partitions, of any shard.
  PartitionReader& partition_reader() { return partition_reader_; }
  /// The coordinator of any shard serves any transactional id.
  transactions::Coordinator& transactions() { return transactions_; }
  const ShardDirectory& directory() const { return directory_; }
  bool owns(std::string_view partition) const { return directory_.shard_of(partition) == options_.shard; }
  leader::PartitionStateTexts& state_texts() { return state_texts_; }
  io::Loop& loop() { return loop_; }
  /// Owns the flows of the text protocol's requests, so that they outlive their connections, and of dead letters.
  io::FlowSet& flows() { return flows_; }
  metadata::MetadataClient& metadata() { return metadata_; }
  /// Writes and GETs are counted here by the broker; other reads by the front end, which knows what it has sent.
  Counters& counters() { return *options_.counters; }
  admin::TopicDefaults topic_defaults() const { return topic_defaults_of(options_); }

  /// Handles a message from another node (message_address.h) about a partition of any shard of this node.
  void handle(NodeId from, io::Message message, io::Reply reply) {
    peers_.handle(from, std::move(message), std::move(reply));
  }
  const PeerRouter& peers() const { return peers_; }

  /// Where fetches wait for new records (partition_reader.h).
  PartitionTails& tails() { return tails_; }
  /// The partitions whose open segment this node leads.
  const leader::LeaderTable& leaders() const { return leaders_; }
  /// For the writes that this shard takes from clients, to any partition.
  io::Admission& admission() { return admission_; }
  const Compressor& compressor() const { return compressor_; }
  /// This shard's replicas of segments that other nodes lead.
  replication::ReplicaTable& replicas() { return replicas_; }
  producers::ShardProducers& producers() { return producers_; }
  sealed::SealedReader& sealed_reader() { return reader_; }
  /// `damaged` runs when a reader finds a damaged replica on this node.
  void on_damage(sealed::SealedReader::OnDamage damaged) { reader_.on_damage(std::move(damaged)); }

  /// Clean stop: fails queued requests with kShuttingDown, waits at most `timeout` for requests in flight, then commits
  /// the exact cursors. From then on this node leads no partition; its replicas still serve requests.
  void stop(io::Duration timeout, io::Done done);

 private:
  struct Partition {
    PartitionQueues queues;
    KnownPartition partition;
    std::size_t stripe;      // stripe, from metadata::View::stripe_of()
    bool known = false;      // the view had the partition at the last pump()
    bool resolving = false;  // a barrier is in flight, after which the view is checked again
    bool dirty = false;      // in dirty_
  };
  struct NameHash {
    using is_transparent = void;
    std::size_t operator()(std::string_view name) const { return std::hash<std::string_view>{}(name); }
  };

  QueueContext queue_context();
  /// The view names this node as the leader of the open segment, and the partition belongs to this shard.
  bool leads(const metadata::PartitionInfo& partition) const;
  Partition& partition(std::string_view name);
  /// Whether requests are accepted; refusal() says why not.
  bool accepts();
  Error refusal() const { return {stopping_ ? ErrorCode::kShuttingDown : ErrorCode::kRaftNotInitialized, {}}; }
  /// The queue for a new request.
  template <class Queue>
  Queue& queue(std::string_view name);
  void resolve(Partition& partition);
  void on_resolved(const std::string& name, const Status& barrier);
  void pump();
  void on_view(const metadata::ViewPtr& before, const metadata::ViewPtr& now);
  void forget_deleted(const metadata::View& now);
  void drop_deleted();
  /// The nodes have changed recently.
  bool settling() const { return loop_.now() < settling_until_; }
  io::Duration monitor_interval() const;
  io::Duration round_interval() const;
  bool degraded() const;
  void check_leaders();
  void arm_monitor();
  void check_placement();
  void balance_leaders();
  void wake_leaders();
  void await_idle(io::TimePoint deadline, io::Done done);

  io::Loop& loop_;
  storage::ShardStore& store_;
  metadata::MetadataClient& metadata_;
  const ShardDirectory& directory_;
  const leader::LeaderOptions options_;
  sealed::SealedReader reader_;
  producers::ShardProducers producers_;
  transactions::ChangeProposer transaction_changes_{loop_, metadata_};
  transactions::Coordinator transactions_{loop_, metadata_, transaction_changes_};
  leader::SealRequests seals_;
  PutBatchPool put_batches_;  // outlives the leaders, which fail their batches when destroyed
  Compressor compressor_{loop_, options_.helper, options_.memory.recompressed};
  io::Admission admission_{loop_, {.target = limits::kWriteDelayTarget, .max_bytes = options_.memory.writes}};
  replication::Bundler bundler_;
  leader::LeaderTable leaders_;
  leader::TransactionWatch transaction_watch_{loop_, metadata_, leaders_, std::bind_front(&Broker::leads, this)};
  replication::ReplicaTable replicas_;
  leader::LeaderClient leader_client_;
  ViewLease view_lease_{loop_, metadata_};
  PartitionReader partition_reader_;
  PartitionTails tails_;
  leader::PartitionStateTexts state_texts_{loop_, options_.memory.state_texts};
  leader::PeerService peer_service_;
  PeerRouter peers_{loop_, metadata_, directory_, options_, peer_service_, replicas_};
  cursors::CursorFlusher cursor_flusher_;
  std::unordered_map<std::string, std::unique_ptr<Partition>, NameHash, std::equal_to<>> partitions_;
  Partition* last_partition_ = nullptr;    // cached, since consecutive requests often name the same partition
  std::vector<Partition*> dirty_;          // have new requests since the last pump()
  std::vector<Partition*> pumped_;         // used by pump(); a member to keep its memory
  std::unordered_set<Partition*> active_;  // may have requests that wait for a response
  metadata::MetadataClient::Subscription subscription_;
  io::Timer monitor_;
  io::Timer waking_;
  io::TimePoint settling_until_{};
  io::TimePoint next_round_{};  // when check_leaders() may begin its next round
  LeaderBalance balance_{options_.self};
  std::string last_woken_;  // wake_leaders() continues after this partition
  io::Timer idle_poll_;
  bool pump_posted_ = false;
  bool all_checked_ = true;  // the last check_leaders() has finished its round
  bool some_deleted_ = false;
  bool stopping_ = false;
  bool in_cluster_ = false;     // the metadata has reached this node
  io::FlowSet leader_queries_;  // a clean stop waits for them
  OffsetSearches searches_;
  io::FlowSet flows_;
};

}  // namespace walrus::broker
