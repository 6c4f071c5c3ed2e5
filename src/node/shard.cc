#include "node/shard.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/planted_bug.h"
#include "consumer_groups/handover.h"
#include "controller/repair/surplus_check.h"
#include "metadata/scan.h"
#include "node/node_table.h"
#include "node/quorum_query.h"
#include "peer.pb.h"

namespace walrus::node {

Shard::Shard(Node& node, std::uint32_t number, Environment environment)
    : node_(node),
      number_(number),
      environment_(std::move(environment)),
      disk_watch_({environment_.loop, node.disk_, node.volume(), node.disk_fails_, node.options_.directory, number}),
      writer_(environment_.loop, node.brokers_),
      slow_lane_(environment_.loop),
      producer_ids_(environment_.metadata) {}

Result<std::unique_ptr<Shard>> Shard::open(Node& node, std::uint32_t number, Environment environment,
                                           std::function<void(io::Task)> helper) {
  std::unique_ptr<Shard> self(new Shard(node, number, std::move(environment)));
  const auto& [loop, transport, metadata, sources, metrics, stats, api] = self->environment_;
  storage::ShardStoreOptions store{
      .directory = node.options_.directory, .shard = number, .engine = node.options_.engine};
  store.engine.sync = node.options_.leader.fsync;
  store.engine.wal_write_times = &self->counters_->wal_syncs;
  store.engine.is_newer_than_loss = [&node, &client = metadata](storage::SegmentKey key) {
    return node.lost_promises_.is_newer(*client.view(), key);
  };
  store.engine.has_recorded_end = [&client = metadata](storage::SegmentKey key) {
    const metadata::PartitionPtr partition = client.view()->find_partition(key.partition);
    const metadata::SegmentInfo* segment = partition ? partition->find(key.segment) : nullptr;
    return (segment != nullptr && segment->sealed()) || planted(PlantedBug::kShortFileIsTrusted);
  };
  store.engine.on_write_error = std::bind_front(&controller::DiskWatch::on_error, &self->disk_watch_);
  store.engine.on_read_error = [shard = self.get()](storage::SegmentKey key) {
    if (shard->scrubber_) shard->scrubber_->suspect(key);
  };
  WALRUS_ASSIGN(self->store_, storage::open_shard_store(node.disk_, loop, store));
  self->disk_watch_.start(*self->store_);
  leader::LeaderOptions leader = node.options_.leader;
  leader.shard = number;
  leader.helper = std::move(helper);
  leader.counters = self->counters_;
  self->broker_.emplace(loop, *self->store_, metadata, transport, node.brokers_, std::move(leader));
  node.brokers_.shards.at(number) = {.loop = &loop, .service = &*self->broker_};
  node.shards_.shards.at(number) = {.loop = &loop, .service = self.get()};
  self->watch_overload();
  self->measure_link();
  self->open_background_work();
  self->open_text_side();
  self->open_kafka_side();
  self->open_mirrors();
  transport.set_handler([shard = self.get()](NodeId from, io::Message message, io::Reply reply) {
    if (!reply) return;  // all messages to a shard are calls
    if (message.type != peer::GROUP_HANDOVER) return shard->broker_->handle(from, std::move(message), std::move(reply));
    consumer_groups::receive_handover(shard->environment_.loop, shard->node_.coordinators_, message, std::move(reply));
  });
  self->node_table_ = follow_node_table(metadata, transport, node.id(), LostNode::kHangUp);
  self->follow_cluster_size();
  self->broker_->start();
  self->failover_->start();
  self->repair_->start();
  self->scrubber_->start();
  self->file_deletion_->start();
  self->cleaner_->start();
  return self;
}

void Shard::watch_overload() {
  constexpr auto kQueuedWrite = std::chrono::milliseconds(20);  // a disk without a queue completes a write sooner
  const auto disk_has_queue = [this, kQueuedWrite] {
    const io::TimePoint now = environment_.loop.now();
    return now - store_->writing_since().value_or(now) >= kQueuedWrite || store_->awaits_segment_writes();
  };
  const auto link_has_queue = [this] {
    const metadata::ViewPtr view = environment_.metadata.view();
    return std::ranges::any_of(std::views::keys(view->nodes()),
                               [this](NodeId node) { return environment_.transport.has_queue(node); });
  };
  overload_watch_.emplace(
      OverloadWatch::Parts{broker_->admission(), disk_has_queue, link_has_queue, node_.options_.leader.node_overload});
}

void Shard::measure_link() {
  const auto tell_node = [this](controller::LinkLoad load) {
    disk_watch_.tick();
    overload_watch_->tick(load.is_late && store_->written_at() > environment_.loop.now() - limits::kSlowAfter);
    node_.loop_.post([meter = node_.link_meter_, shard = number_, load = std::move(load)] { meter->set(shard, load); });
  };
  link_sampler_.emplace(
      controller::LinkSampler::Parts{environment_.loop, environment_.transport, environment_.metadata, tell_node});
}

void Shard::open_background_work() {
  const auto& [loop, transport, metadata, sources, metrics, stats, api] = environment_;
  const Options& options = node_.options_;
  const NodeId self = node_.id();
  const auto owns = [this](std::string_view partition) { return node_.brokers_.shard_of(partition) == number_; };
  const auto space = [volume = options.engine.volume] {
    return controller::DiskSpaceLeft{volume->available(), volume->space().size_bytes};
  };
  failover_.emplace(loop, transport, metadata, broker_->replicas(), self, owns,
                    options.leader.may_have_lost || !options.leader.fsync.always(), options.restart_wait);
  decltype(controller::Repair::Shard::read_bucket) read_bucket;
  if (node_.backup_) {
    read_bucket = [this](const auto& partition, const auto& segment, Offset from, storage::BatchesDone done) {
      if (segment.remote() && node_.excess_bytes() > 0) {  // a holder replaces its damaged replica all the same
        return done(fail(ErrorCode::kDiskFull, "it stays in the bucket while the disk is above --evict-above-percent"));
      }
      sealed::ColdSource* const bucket = broker_->sealed_reader().cold_source();
      if (bucket == nullptr) return done(fail(ErrorCode::kShuttingDown));
      bucket->read(partition.id, segment, from, limits::kRepairChunkBytes, std::move(done));
    };
  }
  repair_.emplace(
      controller::Repair::Shard{.loop = loop,
                                .transport = transport,
                                .metadata = metadata,
                                .store = *store_,
                                .replicas = broker_->replicas(),
                                .owns = owns,
                                .on_leftover = [this](PartitionId partition) { file_deletion_->check(partition); },
                                .read_bucket = read_bucket},
      controller::RepairOptions{.self = self, .grace = options.leader.restart_grace, .space = space},
      node_.repair_counters_);
  scrubber_.emplace(
      controller::Scrubber::Shard{
          .loop = loop,
          .transport = transport,
          .metadata = metadata,
          .store = *store_,
          .replicas = broker_->replicas(),
          .owns = owns,
          .on_quarantined = [this](storage::SegmentKey key) { repair_->note_damaged(key); },
          .replace_from_bucket = std::bind_front(&controller::Repair::replace_from_bucket, &*repair_),
          .marks = {node_.disk_, options.directory}},
      controller::ScrubOptions{.self = self}, node_.repair_counters_);
  const controller::SurplusCheck surplus_check{loop, transport, metadata, *store_, broker_->replicas(), self};
  file_deletion_.emplace(
      controller::DeletionContext{
          .loop = loop,
          .metadata = metadata,
          .store = *store_,
          .replicas = broker_->replicas(),
          .owns = owns,
          .before_delete = [this](storage::SegmentKey key) { repair_->stop_copying(key); },
          .check_surplus = std::bind_front(controller::check_surplus, surplus_check),
          .may_delete = [this](storage::SegmentKey key) { return broker_->producers().may_delete(key); }},
      self);
  cleaner_.emplace(cleaner::CleanerContext{.loop = loop,
                                           .metadata = metadata,
                                           .store = *store_,
                                           .reader = broker_->sealed_reader(),
                                           .shared = node_.cleaners_,
                                           .self = self,
                                           .owns = owns,
                                           .map_bytes = options.cleaner_map_bytes,
                                           .merged_bytes = options.cleaned_segment_bytes,
                                           .max_passes = max_cleaning_passes(options.leader.memory)});
  if (node_.backup_) {
    backup_.emplace(
        backup::Context{loop, metadata, node_.bucket_for_(loop), node_.bucket_counters_, node_.backup_options_},
        backup::ShardParts{broker_->sealed_reader(), broker_->tails().context().leader, owns,
                           std::bind_front(&producers::ShardProducers::encode_snapshot, &broker_->producers())},
        node_.backup_->reporter_for(number_), node_.backup_->failed_read_reporter());
  }
  broker_->on_damage([this](storage::SegmentKey key) { scrubber_->suspect(key); });
  broker_->sealed_reader().refuse_if([this](storage::SegmentKey key) { return scrubber_->has_other_content(key); });
  broker_->replicas().on_behind([this] { node_.replica_behind_ = true; });
  failover_->on_incomplete([this](storage::SegmentKey key) { scrubber_->suspect(key); });
}

void Shard::open_text_side() {
  router_.emplace(number_, node_.brokers_, environment_.metrics, environment_.stats);
  router_->set_api(environment_.api);
  router_->set_scrub_starter([this](io::Task started) {
    node_.loop_.post([this, started = io::on_loop(environment_.loop, std::move(started))]() mutable {
      node_.scrub().begin_round();
      if (node_.backup_) node_.backup_->uploads().request_scrub();
      started();
    });
  });
  if (!node_.backup_) return;
  router_->set_restorer([this](admin::TopicRestore asked, auto done) {
    node_.backup_loop_->post(
        [this, request = std::move(asked), done = io::on_loop(environment_.loop, std::move(done))]() mutable {
          node_.backup_->restore(std::move(request), std::move(done));
        });
  });
  router_->set_checkpointer([this](protocol::CheckpointWait wait, auto done) {
    node_.backup_loop_->post([this, wait, done = io::on_loop(environment_.loop, std::move(done))]() mutable {
      node_.backup_->checkpoint({std::chrono::milliseconds(wait.ms), wait.is_only_writer}, std::move(done));
    });
  });
}

void Shard::open_kafka_side() {
  const auto& [loop, transport, metadata, sources, metrics, stats, api] = environment_;
  const auto owns = [this](std::string_view group) { return node_.coordinators_.shard_of(group) == number_; };
  coordinator_.emplace(loop, metadata, transport, node_.id(), owns, node_.options_.leader.memory.group_members);
  offset_expiry_.emplace(loop, metadata, *coordinator_, node_.id(), owns);
  offset_expiry_->set_retention(node_.options_.kafka.retention_times.offsets);
  kafka::Options options = node_.options_.kafka;
  options.directory = node_.options_.directory;
  options.memory = node_.options_.leader.memory;
  options.topic_defaults = broker_->topic_defaults();
  const auto quorum = [this](kafka::QuorumDone done) {
    node_.loop_.post([this, done = io::on_loop(environment_.loop, std::move(done))]() mutable {
      query_quorum(node_.metadata_->status(), node_.transport_, std::move(done));
    });
  };
  const auto disk_space = [this] {
    const io::DiskSpace space = node_.volume().space();
    if (space.size_bytes == 0) return kafka::DiskSpace();
    return kafka::DiskSpace{static_cast<std::int64_t>(space.size_bytes), static_cast<std::int64_t>(space.free_bytes)};
  };
  kafka_.emplace(kafka::Context{.loop = loop,
                                .metadata = metadata,
                                .writer = writer_,
                                .slow_lane = slow_lane_,
                                .reader = broker_->partition_reader(),
                                .producer_ids = producer_ids_,
                                .transactions = broker_->transactions(),
                                .coordinators = node_.coordinators_,
                                .partition_states = partition_states_,
                                .self = node_.id(),
                                .options = std::move(options),
                                .query_quorum = quorum,
                                .disk_space = disk_space,
                                .is_overloaded = [this] { return broker_->admission().is_overloaded(); },
                                .has_writes = [this] { return broker_->admission().is_busy(); },
                                .counters = counters_,
                                .sent_away = node_.sent_away_,
                                .shards = &node_.kafka_contexts_});
  node_.coordinators_.shards.at(number_) = {.loop = &loop, .service = &*coordinator_};
  node_.kafka_contexts_.shards.at(number_) = {.loop = &loop, .service = &*kafka_};
}

void Shard::open_mirrors() {
  mirrors_.emplace(mirror::Context{.loop = environment_.loop,
                                   .metadata = environment_.metadata,
                                   .leaders = broker_->tails().context().leader,
                                   .reader = broker_->partition_reader(),
                                   .admission = broker_->admission(),
                                   .network = environment_.sources,
                                   .self = node_.id(),
                                   .owns = std::bind_front(&broker::Broker::owns, &*broker_),
                                   .topic_defaults = kafka_->options.topic_defaults,
                                   .max_bytes_in_flight = node_.options_.leader.memory.mirrored,
                                   .bytes_in_flight = mirrored_bytes_});
  router_->set_mirror_sources(*mirrors_);
}

/// In a single-node cluster no other node could take over when the disk hangs, so the loop may block on writes.
void Shard::follow_cluster_size() {
  const auto set_write_mode = [this](const metadata::View& view) {
    store_->set_loop_writes(view.nodes().size() == 1 ? storage::LoopWrites::kLone : storage::LoopWrites::kNone);
  };
  set_write_mode(*environment_.metadata.view());
  cluster_size_ = environment_.metadata.subscribe(
      [set_write_mode](const metadata::ViewPtr&, const metadata::ViewPtr& now) { set_write_mode(*now); });
}

MemoryAmounts Shard::memory() {
  MemoryAmounts used{.writes = broker_->admission().memory(),
                     .state_texts = broker_->state_texts().cached_bytes(),
                     .decompressed = broker_->sealed_reader().decompressed().used(),
                     .recompressed = broker_->compressor().grown_bytes(),
                     .group_members = coordinator_->memory_bytes(),
                     .kafka_producers = broker_->producers().led_kafka_producers(),
                     .partition_reads = broker_->partition_reader().partitions_in_flight(),
                     .fetch_session_partitions = kafka_->session_partitions->count,
                     .share_session_partitions = kafka_->share_session_partitions->count,
                     .mirrored = *mirrored_bytes_};
  used += store_->memory();
  used += broker_->leaders().follower_windows().memory();
  return used;
}

io::Flow<> Shard::survey(ProblemSurvey::Done done) {
  Problems problems;
  disk_watch_.report(problems);
  overload_watch_->report(problems);
  scrubber_->report(problems);
  failover_->report(problems);
  for (std::size_t page = 0; broker_->check_accepting();) {
    const metadata::ViewPtr view = environment_.metadata.view();
    page = broker_->leaders().for_some(page, [&](const auto& leader) { report_problems(leader, *view, problems); });
    if (page == 0) break;
    co_await io::delay(environment_.loop, metadata::kScanPause);
  }
  done(std::move(problems));
}

io::Flow<> Shard::scan_under_replicated(NodeId restarted, UnderReplicatedCalls::Done done) {
  const metadata::ViewPtr view = environment_.metadata.view();
  controller::UnderReplicated found{.version = view->version()};
  const auto visit = [&](const metadata::PartitionInfo& partition) {
    const metadata::SegmentInfo& last = partition.last();
    if (last.leader != node_.id() || !last.has_replica(restarted) || !broker_->owns(partition.name)) return;
    if (found.partitions.size() > UnderReplicatedCalls::kMaxPartitions) return;
    if (!broker_->leaders().is_on_all_but(partition, restarted)) found.partitions.insert(partition.id);
  };
  co_await metadata::scan_partitions(environment_.loop, view, visit);
  done(std::move(found));
}

void Shard::stop_requests(io::Task done) {
  const auto left = std::make_shared<std::pair<int, io::Task>>(2, std::move(done));
  const auto one_done = [left] {
    if (--left->first == 0) left->second();
  };
  mirrors_->stop();
  coordinator_->stop(one_done);
  broker_->stop(limits::kDrainTimeout, [this, one_done](const Status& status) {
    if (!status) log::warn("shard {}: cannot commit its cursors: {}", number_, status.error().message());
    one_done();
  });
}

void Shard::stop_background_work(io::Task done) {
  disk_watch_.stop();
  failover_->stop();
  repair_->stop();
  scrubber_->stop();
  file_deletion_->stop();
  cleaner_->stop();
  if (backup_) backup_->stop();
  done();
}

void Shard::close_store(io::Task done) {
  broker_->producers().stop([this, done = std::move(done)]() mutable {
    store_->close([this, done = std::move(done)](const Status& closed) mutable {
      if (!closed) {
        log::error("shard {}: closing the store: {}", number_, closed.error().message());
        node_.has_closed_stores_ = false;
      }
      done();
    });
  });
}

}  // namespace walrus::node
