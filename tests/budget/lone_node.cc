#include "tests/budget/lone_node.h"

#include <boost/asio/connect.hpp>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "base/assert.h"
#include "broker/batch_writer.h"
#include "consumer_groups/coordinator.h"
#include "io/asio_loop.h"
#include "io/slow_lane.h"
#include "kafka/api.h"
#include "kafka/connection.h"
#include "kafka/partition_states.h"
#include "net/client/session_group.h"
#include "producers/kafka_producer_ids.h"
#include "storage/shard_store.h"
#include "tests/budget/lockstep_disk.h"
#include "tests/budget/memory_disk.h"
#include "text/connection.h"
#include "text/router.h"

namespace walrus::budget {

using boost::asio::ip::tcp;

namespace {
const NodeId kSelf(1);
constexpr const char* kKafkaAddress = "127.0.0.1:9092";
/// Small enough for a run to use several files of the log, so that the count includes their rotation.
constexpr std::uint64_t kWalFileBytes = 8 * limits::kMiB;
/// Longer than any run.
constexpr io::Duration kNever = std::chrono::hours(24);
}  // namespace

/// Counts what other shards post. Its clock stands still, so that a count is the same on a slow machine: otherwise
/// it would include the periodic work that happens to fall into a counted turn, and the admission window would follow
/// the machine's speed. The real clock is still read, and timers are still set, since a request pays for that.
class LoneNode::ShardLoop final : public io::Loop {
 public:
  explicit ShardLoop(LoneNode& node) : node_(node) {}

  io::TimePoint now() const override { return after_reading(real.now(), started_); }
  io::TimePoint turn_time() const override { return after_reading(real.turn_time(), started_); }
  std::int64_t wall_ms() const override { return after_reading(real.wall_ms(), started_wall_ms_); }
  void post(io::Task task) override {
    if (node_.running_ != this) ++node_.messages_;
    real.post(std::move(task));
  }
  io::Timer after(io::Duration delay, io::Task task) override {
    if (delay > io::Duration(0) && delay < kNever) delay += kNever;
    return real.after(delay, std::move(task));
  }
  std::uint64_t random() override { return real.random(); }
  bool in_thread() const override { return true; }

  io::AsioLoop real{"shard"};

 private:
  template <class Time>
  static Time after_reading(Time /*real_time*/, Time shown) {
    return shown;
  }

  LoneNode& node_;
  const io::TimePoint started_ = node_.loops_.empty() ? real.now() : node_.loops_.front()->now();
  const std::int64_t started_wall_ms_ = node_.loops_.empty() ? real.wall_ms() : node_.loops_.front()->wall_ms();
};

struct LoneNode::Shard {
  Shard(LoneNode& node, NodeId id, std::uint32_t number, const std::filesystem::path& directory)
      : loop(*node.loops_.back()), metadata(node.cluster_, loop), transport(node.network_, id, loop) {
    if (!directory.empty()) disk = std::make_unique<LockstepDisk>(loop.real);
    storage::ShardStoreOptions options{.directory = (directory / "node_1").string(), .shard = number, .engine = {}};
    options.engine.wal_file_bytes = kWalFileBytes;
    // On a slow machine, the flush of what readers read would be counted as their cost.
    options.engine.wal_quiet_delay = std::chrono::hours(1);
    options.engine.wal_write_times = &wal_write_times;
    WALRUS_ASSERT(disk->make_directories(options.directory).has_value(), "the disk takes a directory");
    auto opened = storage::open_shard_store(*disk, loop, options);
    WALRUS_ASSERT(opened.has_value(), "the disk takes a shard");
    store = std::move(*opened);
    broker::ShardDirectory& shards = node.directories_[id.value() - 1];
    broker.emplace(loop, *store, metadata, transport, shards, leader::LeaderOptions{.self = id, .shard = number});
    shards.shards.at(number) = {.loop = &loop, .service = &*broker};
    transport.set_handler(std::bind_front(&broker::Broker::handle, &*broker));
  }

  ShardLoop& loop;
  std::unique_ptr<io::Disk> disk = std::make_unique<MemoryDisk>();
  DurationHistogram wal_write_times;
  testing_fakes::FakeMetadataClient metadata;
  testing_fakes::FakeTransport transport;
  std::unique_ptr<storage::ShardStore> store;
  std::optional<broker::Broker> broker;
};

struct LoneNode::FrontEnds {
  Shard& shard;
  const broker::ShardDirectory& directory;
  text::Router router{0, directory, text::MetricsSource{}};
  broker::BatchWriter writer{shard.loop, directory};
  io::SlowLane slow_lane{shard.loop};
  producers::KafkaProducerIds producer_ids{shard.metadata};
  consumer_groups::Coordinator coordinator{shard.loop, shard.metadata, shard.transport, kSelf,
                                           [](std::string_view) { return true; }};
  consumer_groups::CoordinatorDirectory coordinators{{{.loop = &shard.loop, .service = &coordinator}}};
  kafka::PartitionStates partition_states = {};
  kafka::Context context{.loop = shard.loop,
                         .metadata = shard.metadata,
                         .writer = writer,
                         .slow_lane = slow_lane,
                         .reader = shard.broker->partition_reader(),
                         .producer_ids = producer_ids,
                         .transactions = shard.broker->transactions(),
                         .coordinators = coordinators,
                         .partition_states = partition_states,
                         .self = kSelf,
                         .options = {.address = kKafkaAddress, .initial_rebalance_delay = {}}};
  kafka::RequestHandler handler = [this](const auto& caller, const auto& header, auto body, auto done, auto wait) {
    kafka::handle_request(context, caller, header, body, std::move(done), std::move(wait));
  };
  std::shared_ptr<net::ConnectionCount> connections = std::make_shared<net::ConnectionCount>();
  // No sweep: under valgrind, the work of each second would be shared by few requests.
  net::SessionGroup sessions{
      shard.loop.real.context(),
      net::SessionOptions{
          .sweep_interval = std::chrono::hours(1), .loop = &shard.loop, .admission = &shard.broker->admission()},
      connections};
  tcp::acceptor acceptor{shard.loop.real.context(), tcp::endpoint(boost::asio::ip::address_v4::loopback(), 0)};
};

LoneNode::LoneNode(std::size_t shards, std::size_t topics, std::uint32_t partitions,
                   const std::filesystem::path& directory, std::size_t nodes)
    : has_real_disk_(!directory.empty()), directories_(nodes) {
  for (std::size_t id = 1; id <= nodes; ++id) cluster_.add_node(NodeId(id));
  if (partitions > 1) {
    cluster_.raise_level();
    metadata::Command command;
    metadata::SetListener& listener = *command.mutable_set_listener();
    listener.set_node_id(kSelf.value());
    listener.set_disk_id(metadata::uuid_bytes(cluster_.view()->nodes().at(kSelf).disk_id));
    listener.set_kafka_address(kKafkaAddress);
    WALRUS_ASSERT(cluster_.apply(command).status.has_value());
  }
  for (std::size_t i = 0; i < topics; ++i) {
    metadata::Command command;
    const auto fill = [&](auto& create) {
      create.set_name("t" + std::to_string(i));
      create.set_replicas(static_cast<std::uint32_t>(nodes));
    };
    if (partitions == 1) {
      fill(*command.mutable_create_topic());
    } else {
      fill(*command.mutable_set_partitions());
      command.mutable_set_partitions()->set_count(partitions);
    }
    WALRUS_ASSERT(cluster_.apply(command).status.has_value());
  }
  for (std::size_t id = 1; id <= nodes; ++id) {
    directories_[id - 1].shards.resize(shards);
    for (std::uint32_t number = 0; number < shards; ++number) {
      loops_.push_back(std::make_unique<ShardLoop>(*this));
      shards_.push_back(std::make_unique<Shard>(*this, NodeId(id), number, directory));
    }
  }
  front_ends_ = std::make_unique<FrontEnds>(*shards_.front(), directories_.front());
  for (const auto& shard : shards_) shard->broker->start();
}

LoneNode::~LoneNode() = default;

LoneNode::Sockets LoneNode::connect(Protocol protocol) {
  FrontEnds& front = *front_ends_;
  tcp::socket client(front.shard.loop.real.context());
  client.connect(front.acceptor.local_endpoint());
  client.set_option(tcp::no_delay(true));
  front.connections->open.fetch_add(1);
  tcp::socket server = front.acceptor.accept();
  const Sockets sockets{.client = client.release(), .server = server.native_handle()};
  front.sessions.adopt(std::move(server), protocol == Protocol::kText ? text::protocol_for(front.router)
                                                                      : kafka::protocol_for(front.handler));
  return sockets;
}

std::vector<std::int32_t> LoneNode::partitions_led(const std::string& topic) {
  std::vector<std::int32_t> indexes;
  const metadata::ViewPtr view = cluster_.view();
  for (const metadata::PartitionInfo* partition : view->all_partitions()) {
    if (partition->topic->name != topic || partition->last().leader != kSelf) continue;
    indexes.push_back(static_cast<std::int32_t>(partition->index));
  }
  return indexes;
}

void LoneNode::serve() {
  running_ = loops_.front().get();
  if (loops_.size() == 1) loops_.front()->real.context().run_one();
  if (!has_real_disk_) settle();
}

void LoneNode::settle() {
  for (std::uint64_t before = messages_ + 1; before != messages_;) {
    before = messages_;
    for (const auto& loop : loops_) {
      running_ = loop.get();
      loop->real.context().poll();
    }
  }
}

}  // namespace walrus::budget
