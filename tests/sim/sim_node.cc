#include "tests/sim/sim_node.h"

#include <optional>
#include <utility>

#include "base/assert.h"
#include "base/limits.h"
#include "base/planted_bug.h"
#include "storage/layout.h"
#include "storage/record_batch.h"
#include "tests/sim/newer_version.h"

namespace walrus::sim {

namespace {

const std::string kDirectory = "/node";
const std::string kClusterIdFile = kDirectory + "/cluster";
/// In virtual time. A run of a minute scrubs everything several times.
constexpr auto kScrubInterval = std::chrono::seconds(10);

}  // namespace

std::string file_of(storage::SegmentKey segment) { return storage::layout::segment_log(kDirectory, segment); }

std::string log_of(std::uint32_t shard) { return storage::layout::wal_directory(kDirectory, shard); }

bool has_joined(io::SimDisk& disk) { return disk.exists(kClusterIdFile).value_or(false); }

std::string address_of(NodeId node) { return "node-" + std::to_string(node.value()) + ":6000"; }

Result<std::unique_ptr<SimNode>> SimNode::start(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk,
                                                const SimNodeOptions& options, std::deque<SystemClock>& clocks) {
  io::SimLoop& loop = world.make_loop("node " + std::to_string(options.id.value()));
  std::unique_ptr<SimNode> node(new SimNode(loop, clocks.emplace_back(loop), options));
  WALRUS_TRY(node->open(world, network, disk));
  return node;
}

SimNode::SimNode(io::SimLoop& loop, SystemClock& clock, const SimNodeOptions& options)
    : loop_(loop), options_(options), clock_(clock) {
  clock_.set_ahead(options.clock_ahead);
}

// As in a crash: the node's loop stops before its parts are destroyed.
SimNode::~SimNode() { loop_.stop(); }

node::Options SimNode::node_options() const {
  node::Options options{.directory = kDirectory,
                        .shards = options_.shards,
                        .leader = {.self = options_.id,
                                   .disk_id = options_.disk_id,
                                   .replication_factor = options_.replication_factor,
                                   .segment_entries = options_.segment_entries,
                                   .fsync = options_.fsync},
                        // Small segments have several entries in their index, and are read ahead.
                        .engine = {.wal_file_bytes = options_.small_log_files ? limits::kMiB : limits::kWalFileBytes,
                                   .wal_erase_delay = std::chrono::milliseconds(100),
                                   .read_ahead_bytes = 64 * limits::kKiB,
                                   .index_interval_bytes = 256},
                        .disk = {.piece_bytes = limits::kDirectAlignment},  // so that requests are cut, and wait
                        .restart_wait = options_.restart_wait,
                        .scrub_interval = kScrubInterval,
                        // So small that passes often end early, and have several cleaned segments.
                        .cleaner_map_bytes = limits::kKiB,
                        .cleaned_segment_bytes = 6 * limits::kKiB};
  options.kafka.address = kafka_address_of(options_.id);
  if (bypasses_log(options_.id)) options.engine.wal_bypass_bytes = 100;
  if (options_.id.value() % 3 == 0) options.disk.bytes_per_second = 200'000'000;  // a slow disk uses the page cache
  return options;
}

Status SimNode::open(io::SimWorld& world, io::SimNetwork& network, io::SimDisk& disk) {
  WALRUS_TRY(disk.make_directories(kDirectory));
  WALRUS_TRY(disk.sync_directory("/"));
  transport_ = make_transport(network, io::Channel::kNode);
  WALRUS_ASSIGN(auto cluster, cluster_options(disk));
  WALRUS_ASSIGN(node_, node::Node::open(node_options(), clock_, disk, *transport_, std::move(cluster)));
  const std::vector<std::string>& damage = node_->recovery().damage;
  if (!damage.empty() && !options_.may_be_damaged) return fail(ErrorCode::kCorrupt, damage.front());
  if (options_.bucket != nullptr) {
    object_store::Bucket& bucket = options_.bucket->on(world, loop_);
    node_->use_bucket(clock_, [&bucket](io::Loop&) -> object_store::Bucket& { return bucket; },
                      {.self = options_.id,
                       .location = "/bucket",
                       .interval = options_.backup_interval,
                       .keep = options_.bucket_keep,
                       .cache_bytes = kSimCacheBytes,
                       .scrub_interval = 10 * options_.backup_interval});
  }
  for (std::uint32_t number = 0; number < options_.shards; ++number) {
    Shard& shard = shards_.emplace_back();
    shard.transport = make_transport(network, io::Channel::shard(number));
    shard.metadata = std::make_unique<FaultyMetadata>(loop_, metadata().client_for(clock_));
    const auto no_metrics = [](const auto&, auto done) { done(fail(ErrorCode::kUnsupported)); };
    WALRUS_ASSIGN(shard.parts,
                  node::Shard::open(*node_, number, {clock_, *shard.transport, *shard.metadata, sources_, no_metrics}));
  }
  node_->start();
  return {};
}

void SimNode::find_problems(node::ProblemSurvey::Done done) {
  loop_.post([this, done = std::move(done)]() mutable {
    const metadata::PartitionHealth health = metadata::judge_topics(*view(), id(), node_->unreachable_nodes());
    node_->find_problems(health.led, [of_cluster = health.problems, done = std::move(done)](Problems own) mutable {
      own.add(of_cluster);
      done(std::move(own));
    });
  });
}

void SimNode::stop() {
  if (!std::exchange(stopping_, true)) loop_.post([this] { stop_.start(stop_cleanly()); });
}

io::Flow<> SimNode::stop_cleanly() {
  const auto end = [this] {
    takes_clients_ = false;
    stopped_ = true;
    loop_.stop();
  };
  const io::Timer watchdog = loop_.after(node_->stop_timeout(), end);
  const auto close_clients = [this](io::TimePoint) -> io::Flow<> {
    takes_clients_ = false;
    co_return;
  };
  const auto close_peers = [this]() -> io::Flow<> {
    for (Shard& shard : shards_) {
      shard.transport->set_handler([](NodeId, const io::Message&, io::Reply reply) {
        if (reply) reply(fail(ErrorCode::kUnavailable));
      });
    }
    co_return;
  };
  co_await node_->stop({.close_clients = close_clients, .close_peers = close_peers});
  end();
}

std::unique_ptr<io::Transport> SimNode::make_transport(io::SimNetwork& network, std::uint32_t channel) {
  auto transport = network.make_transport(options_.id, channel, address_of(options_.id), loop_);
  return options_.newer_version ? speak_newer_version(std::move(transport)) : std::move(transport);
}

Result<metadata::MetadataServiceOptions> SimNode::cluster_options(io::SimDisk& disk) {
  metadata::MetadataServiceOptions options;
  options.known_level = options_.known_level;
  if (options_.frequent_snapshots) {
    options.snapshot_threshold = 64;
    options.snapshot_trailing = 16;
  }
  options.peer_address = address_of(options_.id);
  options.client_address = address_of(options_.id) + "0";
  options.kafka_address = kafka_address_of(options_.id);
  options.join = options_.join;
  WALRUS_ASSIGN(const bool member, disk.exists(kClusterIdFile));
  if (member) {
    WALRUS_ASSIGN(const std::string hex, disk.read_file(kClusterIdFile));
    WALRUS_ASSIGN(options.cluster_id, Uuid::parse(hex));
  }
  options.on_cluster_id = [&disk](const Uuid& id) { (void)disk.replace_file(kClusterIdFile, id.hex()); };
  options.on_refused = [this](const Error&) { exit(); };
  options.on_failed = [this](const Error& error) {
    // The planted bug can make logs diverge. An assertion would end the hunt before a check has reported the bug.
    WALRUS_ASSERT(error.code == ErrorCode::kIo || planted(PlantedBug::kRaftSkipsRestartWait), error.message());
    exit();
  };
  return options;
}

Result<std::vector<std::string>> SimNode::read_segment(const metadata::PartitionInfo& topic,
                                                       const metadata::SegmentInfo& segment, io::SimWorld& world) {
  WALRUS_ASSIGN(storage::Segment * local,
                shard_of(topic.name).store().open_segment({topic.id, segment.id}, segment.base));
  const Offset end = segment.sealed() ? segment.end : local->durable_end();
  std::vector<std::string> payloads;
  for (Offset next = segment.base; next < end;) {
    std::optional<Result<storage::Batches>> batches;
    local->read(next, end, limits::kMiB, [&](Result<storage::Batches> read) { batches = std::move(read); });
    world.run_until([&] { return batches.has_value(); }, std::chrono::seconds(10));
    if (!batches) return fail(ErrorCode::kTimedOut);
    if (!*batches) return fail(batches->error());
    if ((*batches)->empty()) return fail(ErrorCode::kCorrupt, "the segment is shorter than its end");
    for (const SharedBytes& batch : **batches) {
      storage::BatchReader reader(batch.view());
      while (true) {
        WALRUS_ASSIGN(const auto record, reader.next());
        if (!record) break;
        if (record->offset != next) return fail(ErrorCode::kCorrupt, "offsets are not dense");
        payloads.emplace_back(record->value);
        next = next + 1;
      }
    }
  }
  return payloads;
}

}  // namespace walrus::sim
