#include "node/node.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/log.h"
#include "base/planted_bug.h"
#include "base/state_files.h"
#include "broker/topic_defaults.h"
#include "controller/deletion/retention.h"
#include "metadata/state/budget.h"
#include "metadata/state/nodes/full_disks.h"
#include "metadata/state/nodes/placement.h"
#include "node/disk_report.h"
#include "node/forgotten_transactions.h"
#include "node/node_table.h"
#include "node/quorum_query.h"
#include "node/shard.h"
#include "peer.pb.h"
#include "raft/file_check.h"
#include "storage/layout.h"

namespace walrus::node {
namespace {

constexpr auto kStopPoll = std::chrono::milliseconds(10);
constexpr auto kStepDownTimeout = std::chrono::milliseconds(500);
/// The delay before this node leaves Raft: nodes that stop at the same moment need a majority to commit their last
/// cursors.
constexpr auto kLeaveDelay = std::chrono::milliseconds(250);
constexpr auto kStopTimeout = std::chrono::seconds(15);
/// With less space than this, a batch of the usual size is refused, or the first batch of a segment.
constexpr storage::Space kSpaceForWriters{2 * limits::kMiB, 4};

/// How much longer the steps of a stop may take with many partitions. The shipped service files kill a node after 30 s.
io::Duration extra_stop_time(const metadata::View& view) {
  return std::chrono::milliseconds(std::min<std::size_t>(view.partition_count() / 10, 10'000));
}

/// Whether the node's own Raft log must have every committed entry. Before the log names a node, only a node that has
/// founded its cluster is known to be alone.
bool is_only_voter(const metadata::View& view, NodeId self, bool may_join) {
  if (view.nodes().empty()) return !may_join;
  const auto votes = [](const auto& node) { return node.second.voter; };
  const metadata::NodeInfo* own = view.find_node(self);
  return own != nullptr && own->voter && std::ranges::count_if(view.nodes(), votes) == 1;
}

void stop_waiting_for_down_nodes(const metadata::View& stored, metadata::MetadataService& metadata) {
  for (const auto& [id, node] : stored.nodes()) {
    if (node.state != metadata::NodeState::kUp) metadata.stop_waiting_for(id);
  }
}

}  // namespace

Node::Node(Options options, io::Loop& loop, io::Disk& disk, io::Transport& transport)
    : options_(std::move(options)),
      loop_(loop),
      disk_(disk),
      transport_(transport),
      survey_(loop, options_.shards, std::bind_front(&Node::ask_for_problems, this)) {
  options_.leader.disk_lags = std::make_shared<std::atomic<bool>>(false);
  options_.leader.node_overload = std::make_shared<io::NodeOverload>();
  options_.engine.volume =
      std::make_shared<storage::Volume>(disk, options_.directory, options_.disk_reserve_bytes, options_.wal_volume);
  options_.engine.scheduler = std::make_shared<io::DiskScheduler>(options_.disk);
  if (!options_.wal_volume.empty()) options_.engine.wal_scheduler = std::make_shared<io::DiskScheduler>();
  raft_disk_.emplace(disk, options_.engine.scheduler, io::DiskClass::kRaft);
}

Result<std::unique_ptr<Node>> Node::open(Options options, io::Loop& loop, io::Disk& disk, io::Transport& transport,
                                         metadata::MetadataServiceOptions cluster) {
  std::unique_ptr<Node> self(new Node(std::move(options), loop, disk, transport));
  WALRUS_ASSIGN(self->recovery_, storage::recover(disk, self->options_.directory));
  const storage::RecoveryReport& report = self->recovery_;
  if (report.batches_replayed > 0 || report.torn_bytes_cut > 0) {
    log::info("recovered {} batches from {} WAL files ({} bytes), cut {} torn bytes", report.batches_replayed,
              report.log_files, report.log_bytes, report.torn_bytes_cut);
  }
  for (const std::string& damage : report.damage) log::error("damage: {}", damage);
  self->repair_counters_.damage_found += report.damage.size();
  self->options_.leader.may_have_lost = report.weaker_fsync;

  cluster.node_id = self->id();
  cluster.disk_id = self->options_.leader.disk_id;
  cluster.directory = self->options_.directory + "/raft";
  cluster.witness = storage::layout::raft_witness(self->options_.directory);
  cluster.quarantine = storage::layout::quarantine_directory(self->options_.directory);
  cluster.restart_wait = self->options_.restart_wait;
  const bool may_join = !cluster.join.empty();
  WALRUS_ASSIGN(self->metadata_,
                metadata::MetadataService::open(loop, *self->raft_disk_, transport, std::move(cluster)));
  WALRUS_TRY(self->find_unknown_segments(may_join));
  metadata::MetadataService& metadata = *self->metadata_;
  if (self->stored_view_) stop_waiting_for_down_nodes(*self->stored_view_, metadata);
  const raft::Metrics member = metadata.status();
  self->repair_counters_.damage_found += member.mended_files + (member.damaged ? 1 : 0);
  self->node_table_ = follow_node_table(metadata.client(), transport, self->id(), LostNode::kWait);
  const auto find_leader = [&metadata] { return metadata.status().leader_id; };
  const auto set_contact = [&metadata](metadata::Contact contact) {
    if (planted(PlantedBug::kNodeIsNeverDetached)) {
      contact.state = std::min(contact.state, metadata::Contact::State::kWaiting);
    }
    metadata.set_contact(contact);
  };
  self->links_ = std::make_unique<controller::LinkWatch>(
      controller::LinkWatch::Parts{loop, transport, metadata.client(), self->id(), find_leader, set_contact});
  self->controller_ = std::make_unique<controller::Controller>(loop, transport, metadata.client(), self->id(),
                                                               find_leader, self->options_.leader.restart_grace);
  self->under_replicated_.emplace(self->under_replicated_parts());
  transport.set_handler(std::bind_front(&Node::on_message, self.get()));
  self->scrub_.emplace(NodeScrub::Parts{loop, disk, self->options_.engine.scheduler, metadata, self->repair_counters_,
                                        self->options_.directory, self->options_.scrub_interval,
                                        [node = self.get()] { return node->on_each_shard(&Shard::scrub); },
                                        [node = self.get()] { return node->rewrite_state_files(); }});

  // Parts ask which shard has a name while the later shards are not open yet.
  const std::uint32_t shards = self->options_.shards;
  self->shards_.shards.resize(shards);
  self->brokers_.shards.resize(shards);
  self->coordinators_.shards.resize(shards);
  self->kafka_contexts_.shards.resize(shards);
  return self;
}

/// The only voter can decide at once whether a segment is unknown. Any other node may lag, and asks the cluster in
/// start().
Status Node::find_unknown_segments(bool may_join) {
  const storage::LoggedTransactions logged = std::exchange(recovery_.transactions, {});
  stored_view_ = metadata_->stored_view(disk_).value_or(nullptr);
  WALRUS_ASSIGN(auto segments, storage::list_segments(disk_, options_.directory));
  stored_segments_.unknown = unknown_segments(stored_view_ ? *stored_view_ : *view(), segments);
  if (!stored_view_) return {};
  if (!is_only_voter(*stored_view_, id(), may_join)) {
    stored_segments_.newest_known = newest_known_segments(*stored_view_, segments);
    return {};
  }
  const std::string forgotten = find_forgotten_transaction(*stored_view_, logged);
  if (!forgotten.empty()) {
    // Recovery has emptied the write-ahead log, so the next start would not find the transaction.
    metadata_.reset();
    WALRUS_TRY(raft::note_lost_log_end(disk_, options_.directory + "/raft",
                                       storage::layout::raft_witness(options_.directory)));
    return fail(metadata_too_old(options_.directory, "a transaction in topic " + forgotten));
  }
  if (stored_segments_.unknown.empty()) return {};
  return fail(metadata_too_old(options_.directory, stored_segments_.unknown));
}

UnderReplicatedCalls::Parts Node::under_replicated_parts() {
  const auto ask_shard = [this](std::size_t shard, NodeId restarted, UnderReplicatedCalls::Done done) {
    shards_.post(shard, [restarted, answer = io::on_loop(loop_, std::move(done))](Shard& asked) mutable {
      asked.find_under_replicated(restarted, std::move(answer));
    });
  };
  const auto on_reply = [this](NodeId leader, const controller::UnderReplicated& reply) {
    shards_.post_to_all([leader, reply](Shard& shard) { shard.restart_wait().note(leader, reply); });
  };
  return {loop_, transport_, metadata_->client(), id(), options_.shards, ask_shard, on_reply};
}

void Node::start() {
  size_reserve(stored_view_ ? *stored_view_ : *view());
  metadata_->start();
  links_->start((stored_view_ ? *stored_view_ : *view()).nodes());
  stored_view_.reset();
  const bool has_lost = recovery_.promises_lost || recovery_.records_lost;
  if (has_lost) lost_promises_.find_bound(loop_, disk_, metadata_->client(), options_.directory);
  if (!stored_segments_.unknown.empty() || !stored_segments_.newest_known.empty()) {
    segment_check_.start(expect_cluster_to_know(loop_, disk_, metadata_->client(), options_.directory,
                                                std::exchange(stored_segments_, {})));
  }
  under_replicated_->start();
  controller_->keep_time_in(disk_, state_path(options_.directory, StateFile::kPassedTime));
  controller_->set_retention_times(options_.kafka.retention_times);
  controller_->set_topic_defaults(broker::topic_defaults_of(options_.leader).options());
  reserve_ = metadata_->client().subscribe([this](const auto&, const metadata::ViewPtr& now) { size_reserve(*now); });
  controller_->watch(
      {.space = [this] { return volume().available(); }, .lags = options_.leader.disk_lags, .fails = &disk_fails_},
      [this](NodeId to) { metadata_->step_down(to); });
  controller_->watch_processor(options_.processors);
  controller_->watch_links(links_->all(), *link_meter_);
  controller_->start();
  disk_report_.start(report_disk_use(loop_, metadata_->client(), volume(), id()));
  scrub_->start(has_lost || recovery_.has_short_segment || repair_counters_.damage_found > 0);
}

io::Flow<> Node::rewrite_state_files() {
  const Status written = lost_promises_.save(disk_, options_.directory);
  if (!written) log::warn("scrub: {}", written.error().message());
  co_await on_each_shard([](Shard& shard, io::Task done) {
    const Status of_shard = shard.store().rewrite_state_files();
    if (!of_shard) log::warn("scrub: {}", of_shard.error().message());
    done();
  });
}

/// In a cluster the other nodes make up for a loss, and a disk that hangs must not delay the checkpoints.
io::Flow<> Node::flush_witnesses() {
  if (!is_only_voter(*backup_metadata_->view(), id(), /*may_join=*/true)) co_return;
  for (std::size_t shard = 0; shard < options_.shards; ++shard) {
    co_await io::completion<void>([&](auto done) {
      shards_.post(shard, [flushed = io::on_loop(*backup_loop_, std::move(done))](Shard& asked) mutable {
        asked.store().flush_witness(std::move(flushed));
      });
    });
  }
  co_await io::completion<void>([&](auto done) {
    loop_.post([this, flushed = io::on_loop(*backup_loop_, std::move(done))]() mutable {
      metadata_->flush_witness();
      flushed();
    });
  });
}

void Node::find_problems(PartitionCount led, ProblemSurvey::Done done) {
  survey_.get([this, led = std::move(led), done = std::move(done)](Problems problems) mutable {
    add_own_problems(led, problems);
    done(std::move(problems));
  });
}

std::set<NodeId> Node::unreachable_nodes() const {
  std::set<NodeId> unreachable;
  if (metadata_->status().leader_id) return unreachable;
  for (const metadata::ViewPtr now = view(); const auto& [other, node] : now->nodes()) {
    if (other != id() && !transport_.connected(other)) unreachable.insert(other);
  }
  return unreachable;
}

void Node::ask_for_problems(std::size_t shard, ProblemSurvey::Done done) {
  shards_.post(shard, [answer = io::on_loop(loop_, std::move(done))](Shard& asked) mutable {
    asked.find_problems(std::move(answer));
  });
}

void Node::add_own_problems(const PartitionCount& led, Problems& problems) const {
  const auto stops_writes = [&](const char* cause, std::string_view advice) {
    if (led.count > 0) problems.add({ProblemKind::kUnwritable, cause, std::string(advice), led});
  };
  const metadata::ViewPtr now = view();
  const metadata::NodeInfo* self = now->find_node(id());
  if (const Status wal_space = volume().check_wal_volume(); !wal_space) {
    const std::string& refusal = wal_space.error().detail;
    constexpr std::string_view kAdvice =
        "Remove other files from that volume, or make it larger. Deleting topics frees nothing there.";
    problems.add({ProblemKind::kDiskFull, refusal.substr(0, refusal.rfind(';')), std::string(kAdvice)});
    stops_writes("the volume of the leader's write-ahead log is full", kAdvice);
  } else if (const auto left = volume().left_after(kSpaceForWriters); !left) {
    const std::string& refusal = left.error().detail;  // ends in a short advice of its own
    problems.add({ProblemKind::kDiskFull, "its disk is full: " + refusal.substr(0, refusal.rfind(';')),
                  std::string(metadata::kFullDiskAdvice)});
    stops_writes("the leader's disk is full", metadata::kFullDiskAdvice);
  } else if (self != nullptr && self->degradation == metadata::Degradation::kDiskFull) {
    problems.add({ProblemKind::kDiskFull, "its disk is full: little more than the reserve is free",
                  std::string(metadata::kFullDiskAdvice)});
  }
  if (problems.count(ProblemKind::kDiskFailing) > 0) {
    stops_writes("the leader's disk fails", "Other replicas take over by themselves, if there are any.");
  }
  if (const raft::Metrics member = metadata_->status(); member.damaged) {
    problems.add({ProblemKind::kRaftSuspended, "its metadata is damaged: " + member.suspended,
                  "It takes the metadata from the other nodes once they have a Raft leader. If they are too few for "
                  "that, follow \"A majority of the disks is lost\" in the troubleshooting guide."});
  } else if (member.stalled) {
    problems.add(
        {ProblemKind::kRaftSuspended, "it takes no part in Raft: " + member.suspended,
         "It goes on by itself when its disk has caught up. If this recurs, the volume is too slow or hangs."});
  } else if (!member.suspended.empty()) {
    problems.add({ProblemKind::kRaftSuspended, "it takes no part in Raft: " + member.suspended,
                  "Free some space on its volume, or raise its limit of open files. It goes on by itself."});
  } else if (!member.awaited.empty()) {
    problems.add({ProblemKind::kRaftSuspended,
                  fmt::format("after its restart it does not vote until it hears from node {}",
                              fmt::join(member.awaited, " and node ")),
                  "Start those nodes, or mend the links to them: they may have the last changes of the metadata. After "
                  "--restart-wait-s it votes without them."});
  }
  scrub_->report(problems);
  controller::report_unconfirmed_configs(*now, id(), controller_->passed_time(), problems);
}

/// A snapshot is smaller than what the metadata takes of its budget, which is known before the snapshot is written.
void Node::size_reserve(const metadata::View& view) {
  volume().keep_space_for_raft(metadata::usage_of(view).bytes());
  volume().keep_space_for_compaction(view.has_compacted_topics());
}

void Node::on_message(NodeId from, io::Message message, io::Reply reply) {
  if (metadata_->handle(from, message, reply) || controller_->handle(from, message) || !reply) return;
  if (message.type == peer::QUORUM) return reply(quorum_response(metadata_->status()));
  if (message.type == peer::ROUND_TRIP) return reply(links_->answer(from, message));
  if (message.type == peer::PASSED_TIME) return reply(controller_->tell_passed_time());
  if (message.type == peer::UNDER_REPLICATED) return under_replicated_->respond(from, std::move(reply));
  if (other_calls_) return other_calls_(from, std::move(message), std::move(reply));
  reply(fail(ErrorCode::kUnsupported, fmt::format("message type {}", message.type)));
}

void Node::pause_cleaning(bool paused) {
  controller_->pause_cleaning(paused);
  cleaners_.paused = paused;
}

void Node::set_retention_times(const metadata::RetentionTimes& times) {
  controller_->set_retention_times(times);
  shards_.post_to_all([times](Shard& shard) {
    shard.kafka().options.retention_times = times;
    shard.offset_expiry().set_retention(times.offsets);
  });
}

io::Duration Node::stop_timeout() const { return kStopTimeout + extra_stop_time(*view()); }

// Shards hand requests to each other, so all finish a step before the next begins.
io::Flow<> Node::stop(StopSteps steps) {
  disk_report_.cancel();
  scrub_->stop();
  under_replicated_->stop();
  co_await hand_partitions_over();
  if (has_peers()) metadata_->step_down();
  if (steps.refuse_connections) steps.refuse_connections();
  const io::TimePoint deadline = loop_.now() + limits::kDrainTimeout;
  co_await on_each_shard(&Shard::stop_requests);
  if (steps.close_clients) co_await steps.close_clients(deadline);
  co_await on_each_shard(&Shard::stop_background_work);
  if (steps.close_peers) co_await steps.close_peers();
  co_await on_each_shard(&Shard::close_store);
  controller_->stop();
  links_->stop();
  co_await leave_raft();
}

/// Moves this node's partitions to other leaders before it disconnects clients, so that nobody waits for a failover.
io::Flow<> Node::hand_partitions_over() {
  const auto begun = loop_.now();
  const auto is_announced = [this] {
    const metadata::ViewPtr now = view();
    const metadata::NodeInfo* self = now->find_node(id());
    return self != nullptr && self->degradation == metadata::Degradation::kStopping;
  };
  if (!has_peers() || !view()->has(metadata::Feature::kDegradation)) co_return;
  controller_->announce_stop();
  while (!is_announced() && loop_.now() - begun < limits::kSuspectAfter) co_await io::delay(loop_, kStopPoll);
  const io::Duration timeout = limits::kHandOverTimeout + extra_stop_time(*view());
  while (metadata::leads_what_others_can(*view(), id()) && loop_.now() - begun < timeout) {
    co_await io::delay(loop_, kStopPoll);
  }
}

io::Flow<> Node::leave_raft() {
  if (has_peers()) co_await io::delay(loop_, kLeaveDelay);
  metadata_->step_down();
  const io::TimePoint deadline = loop_.now() + kStepDownTimeout;
  while (has_peers() && metadata_->is_leader() && loop_.now() < deadline) co_await io::delay(loop_, kStopPoll);
  metadata_->stop();
}

io::Flow<> Node::on_each_shard(std::function<void(Shard& shard, io::Task done)> step) {
  co_await io::completion<void>([&](auto all_done) {
    const auto left = std::make_shared<std::size_t>(shards_.shards.size());
    const auto one_done = [left, all_done] {
      if (--*left == 0) all_done();
    };
    shards_.post_to_all([step, one_done, &loop = loop_](Shard& shard) { step(shard, io::on_loop(loop, one_done)); });
  });
}

}  // namespace walrus::node
