#include "tests/sim/transactions/chaos.h"

#include <fmt/core.h>

#include <list>

#include "peer.pb.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/transactions/testbed.h"

namespace walrus::sim {

using namespace std::chrono_literals;

namespace {

const std::string kOtherTopic = "second";
constexpr auto kTransactionTimeout = 2500ms;

class TransactionChaos {
 public:
  explicit TransactionChaos(const ChaosOptions& options)
      : options_(options), bed_({.seed = options.seed, .nodes = nodes_of(options)}) {
    bed_.cluster.network().set_observer([this](const io::SimSent& sent) {
      bed_.invariants.on_sent(sent);
      if (nemesis_) nemesis_->on_sent(sent);
    });
  }

  ChaosReport run() {
    if (!bed_.start()) return {.wrong = "the cluster did not form"};
    bed_.create_topic(kOtherTopic, options_.seed % 2 == 1);
    start_clients();
    bed_.cluster.network().set_late(0.3, 3s);
    bed_.cluster.network().set_replays(0.02, 3s, [](const io::Message& message) {
      return message.type != peer::APPEND && message.type != peer::GROUP;
    });
    nemesis_.emplace(bed_.cluster, faults_of(options_), [this](const std::string& fault) {
      if (options_.verbose) fmt::print("{}\n", fault);
    });
    for (io::Duration left = options_.duration; left > 0s && bed_.violation().empty(); left -= 1s) {
      nemesis_->run_for(1s);
    }
    nemesis_->heal();
    if (bed_.violation().empty()) finish();
    const io::SimWorld& world = bed_.cluster.world();
    return {.wrong = bed_.violation(),
            .acknowledged = bed_.ledger.count(true),
            .refused = bed_.ledger.count(false),
            .delivered = worker_.records().size(),
            .faults = nemesis_->done(),
            .tasks = world.tasks_run(),
            .fingerprint = world.fingerprint(),
            .virtual_time = world.now().time_since_epoch()};
  }

 private:
  io::Random& random() { return bed_.cluster.world().random(); }
  io::Flow<> pause(io::Duration longest) { return bed_.sleep(random().between(1ms, longest)); }
  const std::string& any_topic() { return random().chance(0.6) ? kInputTopic : kOtherTopic; }
  std::string any_key() { return std::to_string(random().below(24)); }

  void start_clients() {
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
    others_.emplace_back().start(freeze_views());
    working_.start(work());
  }

  void finish() {
    stopping_ = true;
    bed_.until([this] { return std::ranges::none_of(producers_, &io::RunningFlow::in_flight); }, "the producers");
    others_.clear();
    bed_.cluster.world().run_for(limits::kCallTimeout);  // delayed requests arrive
    bed_.check();
    bed_.until([this] { return bed_.ledger.has_all(worker_.topic(), worker_.records()); }, "the work queue");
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
    if (random().chance(0.2)) co_await pause(random().chance(0.03) ? 2 * kTransactionTimeout : 100ms);
    const KafkaError error = co_await producer.end(!abandons_batch && random().chance(0.55));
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

  /// Not to the compacted topic: a record that the ledger has not heard of must not replace one that it knows.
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
        co_await reader.fetch(bytes, 200, random().chance(0.2) ? bytes : 1);
      }
      if (!text && random().chance(0.03)) {
        reader.seek(static_cast<std::int64_t>(random().below(static_cast<std::uint64_t>(reader.position()) + 1)));
      }
      co_await pause(60ms);
    }
  }

  io::Flow<> work() {
    for (;;) {
      co_await worker_.work();
      co_await pause(20ms);
    }
  }

  io::Flow<> fetch_offsets() {
    CommittedReader reader(bed_.cluster, bed_.ledger, kInputTopic);
    for (;;) {
      co_await pause(150ms);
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
  std::optional<Nemesis> nemesis_;
  CommittedReader worker_{bed_.cluster, bed_.ledger, kOtherTopic};
  bool stopping_ = false;
  std::list<io::RunningFlow> producers_;
  std::list<io::RunningFlow> others_;
  io::RunningFlow working_;
};

}  // namespace

ChaosReport run_transaction_chaos(const ChaosOptions& options) { return TransactionChaos(options).run(); }

}  // namespace walrus::sim
