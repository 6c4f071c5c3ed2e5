// Random reads and writes of many logs on nodes with several shards: each reader gets every record once, in order, and
// only committed ones.
#include <array>
#include <deque>
#include <set>

#include "base/limits.h"
#include "broker/partition_reader.h"
#include "io/random.h"
#include "storage/record_batch.h"
#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kNodes = 3;
constexpr std::size_t kShards = 2;
constexpr std::size_t kLogs = 9;

struct OneShard {
  OneShard(io::SimWorld& world, testing_fakes::FakeMetadata& cluster, testing_fakes::FakeNetwork& network, NodeId id,
           std::uint32_t shard, const ShardDirectory& directory)
      : loop(world.make_loop("shard")),
        metadata(cluster, loop),
        transport(network, id, loop),
        broker(loop, store, metadata, transport, directory, {.self = id, .shard = shard, .segment_entries = 5}),
        reader(loop, directory) {
    transport.set_handler([this](NodeId from, io::Message message, io::Reply reply) {
      broker.handle(from, std::move(message), std::move(reply));
    });
  }
  io::SimLoop& loop;
  testing_fakes::FakeStore store;
  testing_fakes::FakeMetadataClient metadata;
  testing_fakes::FakeTransport transport;
  Broker broker;
  PartitionReader reader;
};

/// Reads all logs from one shard of one node, and keeps its own positions.
struct Consumer {
  OneShard* at = nullptr;
  std::vector<Offset> next = std::vector<Offset>(kLogs);
  std::vector<std::vector<std::string>> values = std::vector<std::vector<std::string>>(kLogs);
  std::shared_ptr<int> connection = std::make_shared<int>();
  bool reading = false;
};

class RandomReads {
 public:
  explicit RandomReads(std::uint64_t seed) : world_(seed, io::SimWorld::Order::kShuffled), random_(seed) {
    for (std::size_t i = 1; i <= kNodes; ++i) cluster_.add_node(NodeId(i));
    for (std::size_t i = 1; i <= kNodes; ++i) {
      ShardDirectory& directory = directories_.emplace_back();
      directory.shards.resize(kShards);
      for (std::uint32_t shard = 0; shard < kShards; ++shard) {
        shards_.push_back(std::make_unique<OneShard>(world_, cluster_, network_, NodeId(i), shard, directory));
        directory.shards[shard] = {&shards_.back()->loop, &shards_.back()->broker};
      }
    }
    for (const auto& shard : shards_) shard->broker.start();
    for (std::size_t log = 0; log < kLogs; ++log) {
      metadata::Command command;
      command.mutable_create_topic()->set_name(name(log));
      command.mutable_create_topic()->set_replicas(1 + log % 3);
      EXPECT_TRUE(cluster_.apply(command).status);
    }
    for (Consumer& consumer : consumers_) consumer.at = any_shard();
  }

  void run() {
    for (int step = 0; step < 600; ++step) {
      switch (random_.below(6)) {
        case 0:
        case 1:
          put();
          break;
        case 2:
          read(consumers_[random_.below(consumers_.size())]);
          break;
        case 3:
          any_shard()->store.sync();
          break;
        case 4:
          world_.run_for(std::chrono::milliseconds(random_.below(20)));
          break;
        default:
          vanish();
      }
    }
    finish();
  }

 private:
  static std::string name(std::size_t log) { return "log-" + std::to_string(log); }
  OneShard* any_shard() { return shards_[random_.below(shards_.size())].get(); }

  void put() {
    const std::size_t log = random_.below(kLogs);
    const std::size_t node = random_.below(kNodes);
    const std::uint32_t shard = directories_[node].shard_of(name(log));
    const std::string value = std::to_string(written_[log]++);
    Broker& broker = shards_[node * kShards + shard]->broker;
    text::execute(broker, {.verb = protocol::Verb::kPut, .topic = name(log), .payload = value}, client_, slot_++);
    broker.flush();
  }

  void read(Consumer& consumer) {
    if (std::exchange(consumer.reading, true)) return;
    std::vector<PartitionReader::PartitionRead> places;
    std::vector<std::size_t> logs;
    for (std::size_t log = random_.below(3); log < kLogs; log += 1 + random_.below(2)) {
      logs.push_back(log);
      places.push_back({.partition = name(log), .from = consumer.next[log], .max_bytes = 1 + random_.below(2000)});
    }
    const PartitionReader::Bounds bounds{.min_bytes = random_.below(300),
                                         .max_bytes = 1 + random_.below(3000),
                                         .max_wait = std::chrono::milliseconds(random_.below(2) * random_.below(500))};
    consumer.at->reader.read(std::move(places), bounds, consumer.connection,
                             [this, &consumer, logs](std::vector<Result<PartitionReader::Part>> parts) {
                               consumer.reading = false;
                               ASSERT_EQ(parts.size(), logs.size());
                               for (std::size_t i = 0; i < logs.size(); ++i) take(consumer, logs[i], parts[i]);
                             });
  }

  void take(Consumer& consumer, std::size_t log, const Result<PartitionReader::Part>& part) {
    if (!part) {
      EXPECT_EQ(part.error().code, ErrorCode::kNotLeader) << part.error().message();
      return;
    }
    for (const SharedBytes& batch : part->batches) {
      storage::BatchReader records(batch.view());
      EXPECT_TRUE(committed(log, records.header().end_offset()));
      EXPECT_LE(records.header().end_offset(), part->end);
      for (auto record = records.next(); record && *record; record = records.next()) {
        if ((*record)->offset < consumer.next[log]) continue;
        EXPECT_EQ((*record)->offset, consumer.next[log]);
        consumer.next[log] = (*record)->offset + 1;
        consumer.values[log].emplace_back((*record)->value);
      }
    }
  }

  /// A quorum of the replicas has synced the records up to `end`.
  bool committed(std::size_t log, Offset end) {
    const metadata::PartitionPtr topic = cluster_.view()->find_partition(name(log));
    const metadata::SegmentInfo& segment = *topic->segment_at(Offset(end.value() - 1));
    std::size_t synced = 0;
    for (const NodeId node : segment.replicas) {
      const std::uint32_t shard = directories_[node.value() - 1].shard_of(name(log));
      const auto* copy = shards_[(node.value() - 1) * kShards + shard]->store.find({topic->id, segment.id});
      if (copy != nullptr && copy->durable_end() >= end) ++synced;
    }
    return synced > segment.replicas.size() / 2;
  }

  /// Sometimes a client goes away, and another one continues elsewhere from its positions.
  void vanish() {
    if (random_.below(5) != 0) return;
    Consumer& consumer = consumers_[random_.below(consumers_.size())];
    consumer.connection = std::make_shared<int>();
    consumer.reading = false;
    consumer.at = any_shard();
  }

  void finish() {
    const auto has_all = [this](const Consumer& consumer) {
      for (std::size_t log = 0; log < kLogs; ++log) {
        if (consumer.values[log].size() < written_[log]) return false;
      }
      return true;
    };
    for (int round = 0; round < 2000 && !std::ranges::all_of(consumers_, has_all); ++round) {
      for (const auto& shard : shards_) shard->store.sync();
      for (Consumer& consumer : consumers_) read(consumer);
      world_.run_for(5ms);
    }
    EXPECT_EQ(client_->answers.size(), slot_) << "records that are not answered";
    for (const std::string& answer : client_->replies()) EXPECT_EQ(answer, "OK");
    for (const Consumer& consumer : consumers_) {
      for (std::size_t log = 0; log < kLogs; ++log) {
        EXPECT_EQ(consumer.values[log].size(), written_[log]) << name(log);
        EXPECT_EQ(consumer.values[log], consumers_.front().values[log]) << name(log);
        const std::set<std::string> different(consumer.values[log].begin(), consumer.values[log].end());
        EXPECT_EQ(different.size(), written_[log]) << name(log);
      }
    }
    world_.run_for(2 * limits::kMaxWatchWait + 2s);
    for (const auto& shard : shards_) {
      EXPECT_EQ(shard->reader.partitions_in_flight(), 0u);
      EXPECT_EQ(shard->broker.tails().size(), 0u);
    }
  }

  io::SimWorld world_;
  io::Random random_;
  testing_fakes::FakeMetadata cluster_;
  testing_fakes::FakeNetwork network_;
  std::deque<ShardDirectory> directories_;
  std::vector<std::unique_ptr<OneShard>> shards_;
  std::shared_ptr<Client> client_ = std::make_shared<Client>();
  std::uint64_t slot_ = 0;
  std::array<std::size_t, kLogs> written_ = {};
  std::array<Consumer, 4> consumers_;
};

TEST(PartitionReaderRandomTest, EveryReaderGetsEveryRecordOnceAndOnlyCommittedOnes) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    RandomReads(seed).run();
    if (testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace walrus::broker
