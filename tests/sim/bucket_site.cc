#include "tests/sim/bucket_site.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>

#include "storage/transaction_batch.h"
#include "tests/sim/bucket_checks.h"
#include "tests/sim/text_client.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

constexpr std::uint64_t kNumberedKeys = 23;

std::optional<std::string> numbered_value(std::uint64_t offset) {
  return offset % 5 == 4 ? std::nullopt : std::optional(std::to_string(offset));
}

void expect_dense(const BucketSite::Scan& scan, std::uint64_t start) {
  EXPECT_EQ(scan.values.size(), scan.end - start);
  for (const auto& [offset, value] : scan.values) ASSERT_EQ(value, numbered_value(offset));
}

void expect_table(const BucketSite::Scan& scan) {
  std::map<std::uint64_t, std::optional<std::string>> table;
  for (const auto& [offset, value] : scan.values) table[offset % kNumberedKeys] = value;
  for (std::uint64_t offset = scan.end - std::min(scan.end, kNumberedKeys); offset < scan.end; ++offset) {
    EXPECT_EQ(table[offset % kNumberedKeys], numbered_value(offset)) << "B1: a key is lost or has come back";
  }
}

std::multiset<std::string> numbers_in(const BucketSite::Scan& scan) {
  std::multiset<std::string> numbers;
  for (const auto& [offset, value] : scan.values) numbers.insert(*value);
  return numbers;
}

}  // namespace

BucketSite::BucketSite(std::uint64_t seed, std::size_t nodes, io::Duration keep, io::Duration interval)
    : options{.seed = seed,
              .nodes = nodes,
              .shards = 1,
              .bucket = &bucket,
              .bucket_keep = keep,
              .backup_interval = interval},
      cluster(options) {
  EXPECT_TRUE(cluster.form());
  until([this] { return metadata::bucket_is_usable(*view()); }, "the bucket is in use");
}

BucketSite::BucketSite(const BucketSite& other, const backup::CheckpointName& checkpoint)
    : options{.seed = checkpoint.version, .nodes = 1, .shards = 1, .bucket = &bucket, .bucket_keep = 2s},
      cluster(options) {
  bucket.objects = other.bucket.objects;
  const Result<std::int64_t> since_ms = restore_checkpoint(cluster, checkpoint);
  WALRUS_ASSERT(since_ms.has_value(), since_ms ? "" : "B1: " + since_ms.error().message());
  recovery_point_ms = *since_ms;
  until([this] { return metadata::bucket_is_usable(*view()); }, "the bucket is in use");
}

BucketSite::BucketSite(std::shared_ptr<object_store::SimBucket> shared, const SimClusterOptions& same)
    : shared_bucket(std::move(shared)), options(same), cluster(options) {}

std::unique_ptr<BucketSite> BucketSite::snapshot(io::Duration keep, io::Duration interval) {
  SimClusterOptions changed = options;
  changed.bucket_keep = keep;
  changed.backup_interval = interval;
  std::unique_ptr<BucketSite> copy(new BucketSite(shared_bucket, changed));
  io::SimWorld& world = copy->cluster.world();
  world.run_for(cluster.world().now() - world.now());
  for (const NodeId node : cluster.ids()) {
    copy->cluster.put_back(node, cluster.disk(node).image_after_power_cut(world, io::CrashModel::kLoseUnsynced, 1));
  }
  copy->next_ = next_;
  return copy;
}

void BucketSite::start() {
  for (const NodeId node : cluster.ids()) cluster.restart(node);
}

void BucketSite::until(const std::function<bool()>& condition, std::string_view what) {
  for (int polls = 0; polls < 480 && !condition(); ++polls) cluster.world().run_for(250ms);
  EXPECT_TRUE(condition()) << "in vain: " << what << "; " << metadata::bucket_error(*view());
}

std::int64_t BucketSite::await_checkpoint() {
  until([this, since = now_ms()] { return view()->backup().state.recovery_point_ms() > since; }, "a checkpoint");
  return now_ms();
}

void BucketSite::await_eviction(const std::string& topic) {
  until([&] { return view()->find_partition(topic)->segments.front().evicted; }, "an eviction");
}

void BucketSite::order(const std::string& request) {
  EXPECT_THAT(ask(cluster, cluster.up().front(), request), ::testing::StartsWith("OK")) << request;
}

std::string BucketSite::restore_topic(const std::string& topic, std::int64_t at_ms, const std::string& as) {
  std::string reply;
  cluster.node(cluster.up().back())->backup().restore({topic, as, at_ms}, [&](const Result<std::string>& result) {
    reply = !result ? result.error().message() : result->contains(" partial") ? "OK partial" : "OK";
  });
  cluster.world().run_until([&] { return !reply.empty(); }, 60s);
  return reply;
}

std::string BucketSite::request_checkpoint(NodeId node, io::Duration timeout) {
  std::string reply;
  cluster.node(node)->backup().checkpoint(
      {timeout}, [&](const Result<std::string>& result) { reply = result ? "OK" : result.error().message(); });
  cluster.world().run_until([&] { return !reply.empty(); }, 2 * timeout + 10s);
  return reply;
}

void BucketSite::run(io::Flow<> flow) {
  io::RunningFlow running;
  running.start(std::move(flow));
  EXPECT_TRUE(cluster.world().run_until([&] { return !running.in_flight(); }, 120s)) << "L1: a client cannot finish";
}

template <class T>
io::Flow<Result<T>> BucketSite::call(auto ask) {
  io::Loop& loop = cluster.world().environment();
  const std::vector<NodeId> up = cluster.up();
  io::Timer timeout;
  Result<T> result = co_await io::completion<Result<T>>([&](auto done) {
    timeout = loop.after(2s, [done]() mutable { done(fail(ErrorCode::kTimedOut)); });
    SimNode* const node = up.empty() ? nullptr : cluster.node(up[loop.random() % up.size()]);
    if (node != nullptr && !node->loop().paused()) ask(*node, io::on_loop(loop, std::move(done)));
  });
  if (!result) co_await io::delay(loop, 50ms);
  co_return result;
}

io::Flow<Result<Offset>> BucketSite::write(std::string topic, broker::FinishedBatch batch) {
  co_return co_await call<Offset>([&](SimNode& node, auto done) {
    batch.done = std::move(done);
    node.broker_of(topic).write(topic, std::move(batch));
    node.broker_of(topic).flush();
  });
}

io::Flow<> BucketSite::write_numbered(std::string topic, std::uint64_t end, std::size_t bytes, io::Duration pause) {
  for (std::uint64_t& next = next_[topic]; next < end && !stopping_;
       co_await io::delay(cluster.world().environment(), pause)) {
    std::optional<std::string> value = numbered_value(next);
    if (value) value->append(bytes, ' ');
    storage::BatchBuilder builder;
    builder.add(std::to_string(next % kNumberedKeys), value, {}, static_cast<std::int64_t>(next) + 1);
    const auto written = co_await write(
        topic, {.bytes = builder.finish(Offset()), .conditions = {.records = 1, .expected_end = Offset(next)}});
    if (written) {
      acknowledged_[topic][now_ms()] = ++next;
    } else if (const auto found = co_await call<broker::PartitionReader::Found>([&](SimNode& node, auto done) {
                 node.flows().start(node.reader().find_end(topic), std::move(done));
               })) {
      next = found->offset.value();
    }
  }
}

void BucketSite::fill(const std::string& topic, std::uint64_t end, std::size_t bytes) {
  run(write_numbered(topic, end, bytes, 0s));
}

io::Flow<> BucketSite::transact(std::string name) {
  for (std::uint64_t count = 0; !stopping_;) {
    auto producer = metadata::producer_message(name, {});
    const auto epoch = co_await call<metadata::ProducerEpoch>([&](SimNode& node, auto done) {
      broker::Broker& broker = node.broker_of(name);
      broker.flows().start(broker.transactions().init(producer, false, 5'000, {}), std::move(done));
    });
    if (!epoch) continue;
    producer = metadata::producer_message(name, *epoch);
    for (Status last; last && !stopping_;) last = co_await transfer(producer, name + std::to_string(++count));
  }
}

io::Flow<Status> BucketSite::transfer(metadata::TransactionalProducer& producer, std::string number) {
  for (const std::string topic : {"debit", "credit"}) {
    const metadata::PartitionPtr partition = view()->find_partition(topic);
    if (!partition) co_return fail(ErrorCode::kUnavailable);
    const auto admit = [&](SimNode& node, auto done) {
      node.broker_of(topic).transactions().admit(producer, {partition->id}, true,
                                                 [done](const auto& tickets) mutable { done(tickets.front()); });
    };
    WALRUS_CO_ASSIGN(const auto ticket, co_await call<TransactionTicket>(admit));
    const ProducerStamp stamp{.id = ProducerId(producer.id()), .epoch = static_cast<std::uint16_t>(producer.epoch())};
    storage::BatchBuilder builder;
    builder.add(number, now_ms());
    builder.set_producer(stamp);
    std::string batch = builder.finish(Offset());
    storage::BatchHeader header = *storage::parse_batch_header(batch);
    header.attributes |= storage::kTransactionalBit;
    storage::store_batch_header(batch, header);
    WALRUS_CO_TRY(co_await write(
        topic, {.bytes = batch, .conditions = {.records = 1, .producer = stamp, .transaction = ticket}}));
    co_await io::delay(cluster.world().environment(), cluster.world().random().between(0ms, 150ms));
  }
  const bool commit = cluster.world().random().chance(0.5);
  if (commit) committed_[number] = INT64_MAX;
  const auto end = [&](SimNode& node, auto done) {
    broker::Broker& broker = node.broker_of(number);
    broker.flows().start(broker.transactions().end(producer, commit, std::nullopt), std::move(done));
  };
  WALRUS_CO_ASSIGN(const auto epoch, co_await call<metadata::ProducerEpoch>(end));
  if (commit) committed_[number] = now_ms();
  producer.set_epoch(epoch.epoch);
  co_return Status();
}

io::Flow<> BucketSite::read(std::string topic, Scan& scan) {
  const auto alive = std::make_shared<int>();
  for (;;) {
    auto part = co_await call<broker::PartitionReader::Part>([&](SimNode& node, auto done) {
      EXPECT_LE(node.bucket_counters().cache_bytes, kSimCacheBytes) << "S5";
      node.reader().read({{topic, Offset(scan.end), limits::kMiB}},
                         {.max_bytes = limits::kMiB, .isolation = Isolation::kReadCommitted}, alive,
                         [done](const auto& parts) mutable { done(parts.front()); });
    });
    if (!part) {
      EXPECT_NE(part.error().code, ErrorCode::kOffsetOutOfRange) << "S5: " << topic << " " << part.error().message();
      continue;
    }
    EXPECT_TRUE(!part->batches.empty() || scan.end >= part->last_stable.value() ||
                part->last_stable >= view()->find_partition(topic)->last().base)
        << "S5: an empty answer";
    storage::empty_aborted(part->aborted, part->batches);
    for (const SharedBytes& batch : part->batches) {
      EXPECT_LE(storage::check_batch(batch.view()).value().base_offset.value(), scan.end) << "S5: a gap";
      storage::BatchReader records(batch.view());
      while (const auto record = records.next().value()) {
        scan.values[record->offset.value()] =
            record->null_value ? std::nullopt
                               : std::optional(std::string(record->value.substr(0, record->value.find(' '))));
      }
      scan.end = records.header().end_offset().value();
    }
    if (scan.end >= part->end.value()) co_return;
    const io::Duration pause = part->batches.empty() ? 100ms : 0ms;
    co_await io::delay(cluster.world().environment(), pause);
  }
}

io::Flow<> BucketSite::keep_reading() {
  while (!stopping_) {
    Scan whole;
    co_await read("log", whole);
    expect_dense(whole, 0);
    co_await io::delay(cluster.world().environment(), 2s);
  }
}

void BucketSite::start_clients() {
  order("REGISTER log segment_entries=2 local.retention.ms=0");
  order("REGISTER table segment_entries=15 cleanup.policy=compact delete.retention.ms=0 min.cleanable.dirty.ratio=0");
  order("REGISTER debit segment_entries=20");
  order("REGISTER credit segment_entries=1000");
  fill("log", 138);
  for (const char* topic : {"log", "table"}) start_writer(topic);
  for (const char* name : {"x", "y"}) flows_.emplace_back().start(transact(name));
  flows_.emplace_back().start(keep_reading());
}

void BucketSite::stop_clients() {
  stop_writers();
  EXPECT_FALSE(committed_.empty());
}

void BucketSite::start_writer(const std::string& topic) {
  flows_.emplace_back().start(write_numbered(topic, UINT64_MAX, 0, 100ms));
}

void BucketSite::stop_writers() {
  stopping_ = true;
  until([this] { return std::ranges::none_of(flows_, &io::RunningFlow::in_flight); }, "the clients stop");
  stopping_ = false;
}

BucketSite::Scan BucketSite::scan(const std::string& topic) {
  cluster.world().run_for(200ms);  // so that all nodes know where the topic starts
  const metadata::PartitionPtr partition = view()->find_partition(topic);
  Scan whole{.end = partition ? partition->start().value() : 0};
  if (partition) run(read(topic, whole));
  return whole;
}

void BucketSite::expect_numbered(const std::string& topic, std::uint64_t start, std::uint64_t end) {
  const Scan whole = scan(topic);
  EXPECT_EQ(whole.end, end) << topic;
  expect_dense(whole, start);
}

void BucketSite::expect_written(const std::string& topic) {
  const Scan whole = scan(topic);
  EXPECT_GE(whole.end, next_.at(topic)) << topic;
  expect_dense(whole, 0);
}

std::vector<backup::CheckpointName> BucketSite::kept_checkpoints() const { return sim::kept_checkpoints(cluster); }

backup::CheckReport BucketSite::expect_sound_bucket() {
  const backup::CheckReport report = check_kept_checkpoints(cluster, *cluster.newest_view());
  EXPECT_THAT(report.faults, ::testing::IsEmpty());
  return report;
}

void BucketSite::expect_swept() { EXPECT_EQ(await_sweep(cluster), ""); }

void BucketSite::expect_cut(BucketSite& restored, std::int64_t since_ms, const std::string& suffix) {
  for (const std::string topic : {"log", "table"}) {
    const Scan whole = restored.scan(topic + suffix);
    topic == "log" ? expect_dense(whole, 0) : expect_table(whole);
    const auto later = acknowledged_[topic].lower_bound(since_ms);
    if (later != acknowledged_[topic].begin()) EXPECT_GE(whole.end, std::prev(later)->second) << "B1: " << topic;
  }
  const auto numbers = numbers_in(restored.scan("debit" + suffix));
  EXPECT_EQ(numbers, numbers_in(restored.scan("credit" + suffix))) << "B1: a transaction is torn";
  for (const std::string& number : numbers) EXPECT_TRUE(committed_.contains(number)) << "B1: aborted " << number;
  for (const auto& [number, ms] : committed_) {
    EXPECT_TRUE(ms >= since_ms || numbers.count(number) == 1) << "B1: lost " << number;
  }
}

void for_each_bucket_seed(unsigned last, const std::function<void(std::uint64_t)>& run) {
  unsigned first = 1;
  if (const char* seeds = std::getenv("WALRUS_BUCKET_SEEDS")) ASSERT_EQ(std::sscanf(seeds, "%u-%u", &first, &last), 2);
  for (unsigned seed = first; seed <= last && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE(fmt::format("seed {}", seed));
    run(seed);
  }
}

}  // namespace walrus::sim
