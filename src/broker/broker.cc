#include "broker/broker.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "admin/group_configs.h"
#include "base/assert.h"
#include "broker/internal_writer.h"
#include "broker/leader_queries.h"
#include "broker/view_change.h"
#include "leader/replica_identity.h"
#include "metadata/state/feature_level.h"
#include "metadata/state/partitions/topic_settings.h"
#include "producers/producer_handshake.h"

namespace walrus::broker {

namespace {
// Few leaders are woken at a time: opening their segments may block the loop on disk reads.
constexpr std::size_t kWokenAtATime = 256;
constexpr std::chrono::milliseconds kMaxWakeTime{5};
constexpr std::chrono::milliseconds kWakePause{200};
constexpr std::chrono::milliseconds kHandOverPause{20};

void follow_level(const metadata::View& view, storage::ShardStore& store, replication::Bundler& bundler) {
  if (view.has(metadata::Feature::kWalBypass)) store.enable_wal_bypass();
  if (view.has(metadata::Feature::kBundles)) bundler.enable();
}

}  // namespace

Broker::Broker(io::Loop& loop, storage::ShardStore& store, metadata::MetadataClient& metadata, io::Transport& transport,
               const ShardDirectory& directory, leader::LeaderOptions options)
    : loop_(loop),
      store_(store),
      metadata_(metadata),
      directory_(directory),
      options_(options),
      reader_(store, metadata, transport, options.self, options.memory.decompressed),
      producers_({loop, store, metadata, transport, reader_, options.self, options.producer_life, options.memory},
                 std::bind_front(&Broker::owns, this)),
      seals_(metadata, options.self),
      bundler_(loop, transport),
      leaders_(leader::LeaderContext{
          .loop = loop,
          .store = store,
          .metadata = metadata,
          .transport = transport,
          .bundler = &bundler_,
          .writes = admission_,
          .reader = reader_,
          .producers = producers_,
          .transactions = transaction_changes_,
          .seals = seals_,
          .options = options_,
          .group_changed = [this](const std::shared_ptr<cursors::Group>& group,
                                  cursors::Urgency urgency) { cursor_flusher_.touch(group, urgency); },
          .append_elsewhere =
              [this](const std::string& partition, std::string batch, io::Done done) {
                append_internally(loop_, directory_, partition, std::move(batch), std::move(done));
              },
          .flush_groups = [this](io::Done done) { cursor_flusher_.flush(std::move(done)); },
          .stop_following = [this](storage::SegmentKey key) { replicas_.forget(key); }}),
      replicas_(store, [this](storage::SegmentKey key, Epoch epoch) { leaders_.fence(key, epoch); }),
      leader_client_(leaders_, transport, metadata, options.self),
      partition_reader_(loop, directory, options.memory.partition_reads),
      tails_(queue_context()),
      peer_service_(leaders_, replicas_, reader_, producers_, metadata, state_texts_),
      cursor_flusher_(loop, metadata) {
  follow_level(*metadata_.view(), store_, bundler_);
  replicas_.set_original([this](storage::SegmentKey key) {
    const metadata::ViewPtr view = metadata_.view();
    const metadata::PartitionPtr partition = view->find_partition(key.partition);
    if (partition && partition->has_dropped(key.segment)) return false;
    return leader::may_act_as_replica(*view, partition ? partition->find(key.segment) : nullptr, options_);
  });
  replicas_.set_prepare([this](storage::Segment& segment) {
    const metadata::PartitionPtr partition = metadata_.view()->find_partition(segment.key().partition);
    if (partition) segment.set_sync(partition->topic->options.fsync.value_or(options_.fsync));
  });
}

Broker::~Broker() = default;

void Broker::start() {
  // Requests that wait for the first view run before on_view() is called with it.
  if (metadata_.view()->version() == 0) leaders_.begin_at(std::numeric_limits<metadata::Version>::max());
  subscription_ = metadata_.subscribe(
      [this](const metadata::ViewPtr& before, const metadata::ViewPtr& now) { on_view(before, now); });
  waking_ = loop_.after(options_.monitor_interval, [this] { wake_leaders(); });
  arm_monitor();
}

/// The interval is shorter after a change of the nodes, and shortest on a degraded node, so partitions move quickly.
io::Duration Broker::monitor_interval() const {
  if (!all_checked_) return kHandOverPause;
  if (!settling() && !balance_.in_flight()) return options_.monitor_interval;
  return std::min<io::Duration>(options_.monitor_interval, degraded() ? kHandOverPause : kWakePause);
}

bool Broker::degraded() const {
  const metadata::NodeInfo* self = metadata_.view()->find_node(options_.self);
  return self != nullptr && self->degradation != metadata::Degradation::kNone;
}

/// The shortest time between two rounds over all partitions.
io::Duration Broker::round_interval() const { return degraded() ? io::Duration(0) : metadata_.view()->scan_interval(); }

void Broker::check_leaders() {
  if (loop_.now() < next_round_) return;
  all_checked_ = leaders_.check(settling() ? io::Duration(limits::kReturnDelay) : limits::kRegrowDelay);
  if (all_checked_) next_round_ = loop_.now() + round_interval();
}

void Broker::arm_monitor() {
  monitor_ = loop_.after(monitor_interval(), [this] {
    check_leaders();
    balance_leaders();
    if (std::exchange(some_deleted_, false)) drop_deleted();
    arm_monitor();
  });
}

/// A PartitionLeader is created on the first request, and only then maintains its segment. Leaders with work to do are
/// created here without a request.
void Broker::wake_leaders() {
  const metadata::ViewPtr view = metadata_.view();
  std::size_t woken = 0;
  const io::TimePoint deadline = loop_.now() + kMaxWakeTime;
  bool whole_round = true;
  std::string_view last = last_woken_;
  for (const auto& [name, partition] : view->partitions(last_woken_)) {
    if (leads(*partition)) {
      whole_round = woken < kWokenAtATime && leaders_.may_begin_roll() && loop_.now() < deadline;
      if (!whole_round) break;
      if (leaders_.wake(*view, *partition)) ++woken;
    }
    last = name;
  }
  last_woken_ = whole_round ? std::string() : std::string(last);
  const io::Duration interval = monitor_interval();
  waking_ =
      loop_.after(whole_round ? std::max(interval, round_interval()) : std::min<io::Duration>(interval, kHandOverPause),
                  [this] { wake_leaders(); });
}

bool Broker::leads(const metadata::PartitionInfo& partition) const {
  const metadata::SegmentInfo& last = partition.last();
  return last.leader == options_.self && last.state == metadata::SegmentState::kOpen && owns(partition.name);
}

QueueContext Broker::queue_context() {
  return {.loop = loop_,
          .metadata = metadata_,
          .leader = leader_client_,
          .store = store_,
          .reader = reader_,
          .view_lease = view_lease_,
          .partition_reader = partition_reader_,
          .put_batches = put_batches_,
          .compressor = compressor_,
          .segment_entries = options_.segment_entries,
          .directory = &directory_,
          .counters = options_.counters.get()};
}

Broker::Partition& Broker::partition(std::string_view name) {
  if (last_partition_ != nullptr && last_partition_->queues.partition() == name) return *last_partition_;
  auto it = partitions_.find(name);
  if (it == partitions_.end()) {
    auto fresh =
        std::make_unique<Partition>(PartitionQueues(queue_context(), std::string(name)),
                                    KnownPartition(metadata_, std::string(name)), metadata::View::stripe_of(name));
    it = partitions_.emplace(std::string(name), std::move(fresh)).first;
  }
  last_partition_ = it->second.get();
  return *last_partition_;
}

template <class Queue>
Queue& Broker::queue(std::string_view name) {
  Partition& entry = partition(name);
  if (!std::exchange(entry.dirty, true)) {
    dirty_.push_back(&entry);
    active_.insert(&entry);
  }
  return entry.queues.get<Queue>();
}

void Broker::append(std::string_view name, std::string_view value, Waiter waiter) {
  if (accepts()) return queue<PutQueue>(name).add(value, std::move(waiter));
  waiter.sink->on_appended(waiter.ticket, fail(refusal()));
  waiter.sink->flush();
}

void Broker::write(std::string_view name, FinishedBatch batch) {
  if (accepts()) return queue<PutQueue>(name).add(std::move(batch));
  if (batch.done) return batch.done(fail(refusal()));
  append(name, {}, std::move(batch.waiter));  // append() rejects it too
}

void Broker::take(std::string_view name, Waiter waiter) {
  if (accepts()) return queue<GetQueue>(name).add(std::move(waiter));
  waiter.sink->on_taken(waiter.ticket, fail(refusal()));
  waiter.sink->flush();
}

void Broker::fetch(std::string_view name, FetchRequest request) {
  if (!accepts()) return request.done(fail(refusal()));
  queue<FetchQueue>(name).add(std::move(request));
}

void Broker::group(std::string_view name, GroupRequest request) {
  if (const auto* verb = request.call.as<cursors::verbs::ConfigureQueue>();
      verb != nullptr && verb->change.dead_topic) {
    const Status usable = admin::check_dead_option(*metadata_.view(), name, *verb->change.dead_topic);
    if (!usable) return request.done(fail(usable.error()));
  }
  if (!accepts()) return request.done(fail(refusal()));
  queue<GroupQueue>(name).add(std::move(request));
}

void Broker::fence(std::string_view name, std::uint64_t token, ResultDone<Offset> done) {
  if (!accepts()) return done(fail(refusal()));
  leader_queries_.start(fence_partition(tails_.context(), std::string(name), token), std::move(done));
}

void Broker::state(std::string_view name, ResultDone<leader::PartitionState> done) {
  if (!accepts()) return done(fail(refusal()));
  leader_queries_.start(query_state(tails_.context(), std::string(name)), std::move(done));
}

void Broker::find_offsets(std::vector<OffsetQuery> queries, PartitionReader::SearchClient client,
                          OffsetSearches::Done done) {
  searches_.start(tails_.context(), std::move(queries), std::move(client), std::move(done));
}

void Broker::register_producer(std::string_view name, const ProducerStamp& after, ResultDone<ProducerStamp> done) {
  if (!accepts()) return done(fail(refusal()));
  producers::register_instance(metadata_, loop_, name, after, std::move(done));
}

Status Broker::check_accepting() { return accepts() ? Status() : fail(refusal()); }

bool Broker::accepts() {
  // Called for every request, so the view is checked only until the first one has arrived.
  if (!in_cluster_) in_cluster_ = metadata_.view()->version() != 0;
  return in_cluster_ && !stopping_;
}

void Broker::flush() {
  if (pump_posted_ || dirty_.empty()) return;
  // Later in this turn of the loop: requests of other connections that are ready now join the same batches.
  pump_posted_ = true;
  loop_.post([this] {
    pump_posted_ = false;
    pump();
  });
}

void Broker::pump() {
  pumped_.swap(dirty_);
  for (Partition* entry : pumped_) {
    entry->dirty = false;
    entry->known = entry->partition.find() != nullptr;
    if (entry->known) {
      entry->queues.pump();
    } else {
      resolve(*entry);
    }
  }
  pumped_.clear();
}

void Broker::resolve(Partition& entry) {
  if (std::exchange(entry.resolving, true)) return;
  metadata_.barrier([this, name = entry.queues.partition()](const Status& barrier) { on_resolved(name, barrier); });
}

void Broker::on_resolved(const std::string& name, const Status& barrier) {
  const auto it = partitions_.find(name);
  if (it == partitions_.end()) return;
  Partition& entry = *it->second;
  entry.resolving = false;
  entry.known = entry.partition.find() != nullptr;
  if (entry.known) return entry.queues.pump();
  // Removed from the table first: a session may send a new request when it gets its response.
  const std::unique_ptr<Partition> unknown = std::move(it->second);
  partitions_.erase(it);
  std::erase(dirty_, &entry);
  active_.erase(&entry);
  if (last_partition_ == &entry) last_partition_ = nullptr;
  unknown->queues.end(barrier ? Error{ErrorCode::kTopicNotFound, {}} : barrier.error());
}

void Broker::on_view(const metadata::ViewPtr& before, const metadata::ViewPtr& now) {
  const ViewChange change(*before, *now);
  if (before->version() == 0) leaders_.begin_at(now->version());
  follow_level(*now, store_, bundler_);
  // A leader may have been opened from a later view already.
  if (change.partitions()) leaders_.follow();
  producers_.on_view(*before, *now);
  transaction_watch_.on_view(*before, *now);
  if (change.deletions()) forget_deleted(*now);
  const bool was_balancing = balance_.in_flight();
  balance_.on_view(*before, *now, loop_.now());
  if (balance_.in_flight() && !was_balancing && !stopping_) arm_monitor();
  const bool topics_changed = change.topics();
  if ((change.nodes() || (topics_changed && change.replicas())) && !stopping_) check_placement();
  if (!change.partitions_or_nodes()) return;
  std::erase_if(active_, [](const Partition* entry) { return entry->queues.empty() && !entry->dirty; });
  std::vector<Partition*> waiting;  // a copy: responses may bring new requests
  std::ranges::copy_if(active_, std::back_inserter(waiting),
                       [&](const Partition* entry) { return entry->known && change.concerns(entry->stripe); });
  // Sorted by name, not by address: simulations must be deterministic.
  std::ranges::sort(waiting, {}, [](const Partition* entry) -> std::string_view { return entry->queues.partition(); });
  for (Partition* entry : waiting) entry->queues.on_change();
  tails_.on_change(change);
  if (topics_changed) replicas_.prepare_all();
}

/// Checks whether partitions should move: now, and again when their segments are old enough.
void Broker::check_placement() {
  settling_until_ = loop_.now() + limits::kRegrowDelay;
  next_round_ = {};
  last_woken_.clear();
  leaders_.restart_checks();
  check_leaders();
  arm_monitor();
  wake_leaders();
}

void Broker::balance_leaders() {
  const metadata::ViewPtr view = metadata_.view();
  for (const metadata::LeaderMove& move : balance_.moves(*view, loop_.now())) {
    if (owns(move.partition->name)) leaders_.move_elsewhere(*move.partition, metadata::nodes_to_avoid(*view, move));
  }
}

/// Fails requests for partitions that were deleted, once a barrier has confirmed that.
void Broker::forget_deleted(const metadata::View& now) {
  some_deleted_ = true;
  for (auto& [name, entry] : partitions_) {
    if (!entry->known || now.find_partition(name) != nullptr) continue;
    entry->known = false;
    if (!entry->queues.empty()) resolve(*entry);
  }
}

/// Frees deleted partitions for which no request waits.
void Broker::drop_deleted() {
  std::erase_if(partitions_, [this](const auto& named) {
    Partition* const entry = named.second.get();
    if (entry->known || entry->dirty || entry->resolving || !entry->queues.empty()) return false;
    active_.erase(entry);
    if (last_partition_ == entry) last_partition_ = nullptr;
    return true;
  });
  peer_service_.drop_deleted();
}

void Broker::stop(io::Duration timeout, io::Done done) {
  stopping_ = true;
  monitor_.cancel();
  waking_.cancel();
  transaction_watch_.stop();
  for (auto& [name, entry] : partitions_) entry->queues.drop_unsent({ErrorCode::kShuttingDown, {}});
  partition_reader_.stop_waiting();
  leaders_.for_each([](leader::PartitionLeader& leader) { leader.reads().fail_waiters(); });
  await_idle(loop_.now() + timeout, std::move(done));
}

void Broker::await_idle(io::TimePoint deadline, io::Done done) {
  const bool idle = std::ranges::all_of(partitions_, [](const auto& entry) { return entry.second->queues.empty(); });
  if ((idle && leader_queries_.empty() && leaders_.drained()) || loop_.now() >= deadline) {
    // No read may move a cursor after this commit, not even one that is in flight from another node.
    leaders_.give_up();
    leaders_.for_each([](leader::PartitionLeader& leader) { leader.reads().groups().freeze(); });
    return cursor_flusher_.flush(std::move(done));
  }
  idle_poll_ = loop_.after(std::chrono::milliseconds(5), [this, deadline, done = std::move(done)]() mutable {
    await_idle(deadline, std::move(done));
  });
}

}  // namespace walrus::broker
