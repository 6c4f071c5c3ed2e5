// Transactional producers and committed readers of all kinds, judged by the ledger (transactions/ledger.h).
#include <fmt/core.h>

#include <list>
#include <map>

#include "tests/sim/topic_scan.h"
#include "tests/sim/transactions/testbed.h"
#include "tests/sim/workloads/workload.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

const std::string kOtherTopic = "second";
constexpr auto kTransactionTimeout = 2500ms;
constexpr io::Duration kIdlePause = 1s;

class TransactionsWorkload : public Workload {
 public:
  explicit TransactionsWorkload(SimRun& run) : options_(run.options), bed_(run.cluster, run.invariants) {}

  std::string setup() override {
    if (bed_.start()) bed_.create_topic(kOtherTopic, options_.seed % 2 == 1);
    return bed_.violation();
  }
  std::string violation() const override { return bed_.violation(); }
  std::string stop() override {
    stopping_ = true;
    return {};
  }
  std::string check() override {
    bed_.until([this] { return std::ranges::none_of(producers_, &io::RunningFlow::in_flight); }, "the producers");
    others_.clear();
    bed_.cluster.world().run_for(limits::kCallTimeout);  // delayed requests arrive
    bed_.check();
    bed_.until([this] { return bed_.ledger.has_all(worker_.topic(), worker_.records()); }, "the work queue");
    working_.cancel();
    return bed_.violation();
  }
  std::string check_restored(SimCluster& restored, std::int64_t since_ms) override {
    std::map<std::string, Ledger::Records> topics;
    for (const std::string& topic : bed_.topics) {
      const Result<TopicScan> scan = scan_topic(restored, topic);
      if (!scan) return "B1: " + scan.error().message();
      Ledger::Records& records = topics[topic];
      for (const auto& [offset, record] : scan->records)
        records[static_cast<std::int64_t>(offset.value())] = *record.value;
    }
    std::set<Ledger::Number> due;
    for (const auto& [transaction, ms] : commit_times_) {
      if (ms < since_ms) due.insert(transaction);
    }
    bed_.ledger.restored(topics, std::move(due));
    return bed_.violation();
  }
  void count(ChaosReport& report) const override {
    report.acknowledged += bed_.ledger.count(true);
    report.refused += bed_.ledger.count(false);
    report.delivered += worker_.records().size();
  }

 private:
  io::Random& random() { return bed_.cluster.world().random(); }
  io::Flow<> pause(io::Duration longest) { return bed_.sleep(random().between(1ms, longest)); }
  /// A reader's pause. It is longer once the producers have stopped, since little is left to read.
  io::Flow<> pause_reading(io::Duration longest) { return pause(stopping_ ? kIdlePause : longest); }
  const std::string& any_topic() { return random().chance(0.6) ? kInputTopic : kOtherTopic; }
  std::string any_key() { return std::to_string(random().below(24)); }

  void start() override {
    // Two producers with one id make zombies of each other.
    for (const char* id : {"alone-v1", "shared-v1", "shared-v1"}) {
      producers_.emplace_back().start(produce(id, Protocol::kV1));
    }
    for (const char* id : {"alone-v2", "shared-v2", "shared-v2"}) {
      producers_.emplace_back().start(produce(id, Protocol::kV2));
    }
    producers_.emplace_back().start(die_in_a_transaction());
    producers_.emplace_back().start(write_plain());
    for (const std::string& topic : bed_.topics) {
      others_.emplace_back().start(consume(topic, false));
      others_.emplace_back().start(consume(topic, true));
    }
    others_.emplace_back().start(fetch_offsets());
    if (bed_.cluster.bucket() == nullptr) others_.emplace_back().start(freeze_views());  // see FaultyMetadata
    working_.start(work());
  }

  io::Flow<> produce(std::string id, Protocol protocol) {
    TransactionalProducer producer(bed_.cluster, bed_.ledger, id, protocol, kTransactionTimeout);
    producer.client().set_mishaps(0.03);
    while (!stopping_) {
      KafkaError error = co_await producer.init();
      while (error == KafkaError::kNone && !stopping_) {
        error = co_await transact(producer);
        if (is_fenced(error)) error = co_await producer.raise_epoch();  // which helps after a timeout
        if (random().chance(0.4)) co_await pause(300ms);
      }
      if (error != KafkaError::kNone && !is_fenced(error)) {
        bed_.ledger.found(
            fmt::format("T1: {} gets {} in transaction {}", id, kafka::kind_of(error).name, producer.transaction()));
      }
      co_await pause(3s);
    }
  }

  static bool is_fenced(KafkaError error) {
    return error == KafkaError::kProducerFenced || error == KafkaError::kInvalidProducerEpoch;
  }

  io::Flow<KafkaError> transact(TransactionalProducer& producer) {
    KafkaClient& client = producer.client();
    std::string topic;
    for (std::uint64_t writes = 1 + random().below(3); writes > 0; --writes) {
      topic = any_topic();
      if (const KafkaError error = co_await producer.add(topic); error != KafkaError::kNone) co_return error;
      if (random().chance(0.3)) client.use_any_node();
      auto write = random().chance(0.15) ? producer.write_two(topic, any_key()) : producer.write(topic, any_key());
      if (const KafkaError error = co_await write; error != KafkaError::kNone) co_return error;
    }
    const std::uint64_t unanswered = client.unanswered();
    if (random().chance(0.3)) {
      if (const KafkaError error = co_await producer.write_offset(); error != KafkaError::kNone) co_return error;
    }
    const bool abandons_batch = random().chance(0.1);
    if (abandons_batch) client.deliver_later(co_await client.delay(producer.produce_request(topic, any_key())));
    // In v1 only a new epoch keeps such a batch or offset out of the next transaction.
    const bool needs_epoch = producer.protocol() == Protocol::kV1 && client.unanswered() > unanswered;
    if (random().chance(0.2)) {
      const io::Duration time = random().chance(0.03) ? 2 * kTransactionTimeout : 100ms;
      co_await pause(time);
    }
    const bool commit = !abandons_batch && random().chance(0.55);
    const Ledger::Number number = producer.transaction();
    const KafkaError error = co_await producer.end(commit);
    if (commit && error == KafkaError::kNone) commit_times_[number] = bed_.cluster.world().environment().wall_ms();
    if (error != KafkaError::kNone || !needs_epoch) co_return error;
    co_return co_await producer.raise_epoch();
  }

  io::Flow<> die_in_a_transaction() {
    TransactionalProducer producer(bed_.cluster, bed_.ledger, "dies", Protocol::kV2, 500ms);
    co_await pause(options_.duration);
    co_await producer.init();
    co_await producer.write(any_topic(), any_key());
    co_await producer.write_offset();
  }

  /// Spares the compacted topic: a record that the ledger has not heard of must not replace one that it knows.
  io::Flow<> write_plain() {
    TransactionalProducer producer(bed_.cluster, bed_.ledger, "", Protocol::kV1);
    while (!stopping_) {
      co_await producer.client().call(producer.plain_request(kInputTopic));
      co_await pause(400ms);
    }
  }

  io::Flow<> consume(std::string topic, bool text) {
    CommittedReader reader(bed_.cluster, bed_.ledger, topic);
    for (;;) {
      const std::int32_t bytes = random().chance(0.3) ? 200 : 10'000;
      if (text) {
        co_await reader.fetch_text(bytes);
      } else {
        const auto min_bytes = random().chance(0.2) ? bytes : 1;
        co_await reader.fetch(bytes, 200, min_bytes);
      }
      if (!text && random().chance(0.03)) {
        reader.seek(static_cast<std::int64_t>(random().below(static_cast<std::uint64_t>(reader.position()) + 1)));
      }
      co_await pause_reading(60ms);
    }
  }

  io::Flow<> work() {
    for (;;) {
      const std::size_t done = worker_.records().size();
      co_await worker_.work();
      if (worker_.records().size() > done) {
        co_await pause(20ms);
      } else {
        co_await pause_reading(20ms);
      }
    }
  }

  io::Flow<> fetch_offsets() {
    CommittedReader reader(bed_.cluster, bed_.ledger, kInputTopic);
    for (;;) {
      co_await pause_reading(150ms);
      const std::vector<std::string> groups = bed_.ledger.groups();
      if (!groups.empty()) co_await reader.stable_offset(groups[random().below(groups.size())]);
    }
  }

  io::Flow<> freeze_views() {
    for (;;) {
      co_await pause(1500ms);
      const std::vector<NodeId> up = bed_.cluster.up();
      if (!up.empty()) bed_.cluster.node(up[random().below(up.size())])->freeze_view(random().between(10ms, 400ms));
    }
  }

  const ChaosOptions options_;
  Testbed bed_;
  std::map<Ledger::Number, std::int64_t> commit_times_;  // when each producer learned of its commit
  CommittedReader worker_{bed_.cluster, bed_.ledger, kOtherTopic};
  bool stopping_ = false;
  std::list<io::RunningFlow> producers_;
  std::list<io::RunningFlow> others_;
  io::RunningFlow working_;
};

}  // namespace

std::unique_ptr<Workload> transactions_workload(SimRun& run) { return std::make_unique<TransactionsWorkload>(run); }

}  // namespace walrus::sim
