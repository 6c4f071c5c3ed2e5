// Each kind of file, each kind of damage, after a power cut or a clean stop: on one of three nodes, also beside a node
// that lags and one that is late, and on a single node. WALRUS_DAMAGE_SEEDS sets the number of seeds.
#include <cstdlib>
#include <map>
#include <ranges>
#include <tuple>

#include "storage/inspect.h"
#include "storage/layout.h"
#include "tests/sim/disk_story.h"
#include "tests/sim/file_faults.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;

const std::string kNodeDirectory = "/node";

std::uint64_t damage_seeds() {
  const char* const text = std::getenv("WALRUS_DAMAGE_SEEDS");  // NOLINT(concurrency-mt-unsafe)
  return text != nullptr ? std::strtoull(text, nullptr, 10) : 2;
}

class BadFileStory : public DiskStory {
 public:
  BadFileStory(std::uint64_t seed, std::string_view layout, std::string_view kind, FileFault fault)
      : DiskStory(seed, layout == "lone" ? 1 : 3, 40),
        random_(seed * 31 + static_cast<std::uint64_t>(fault)),
        layout_(layout),
        kind_(kind),
        fault_(fault) {}

  /// False if the node has no such file, or no older copy of it.
  bool run() {
    fill();
    if (testing::Test::HasFatalFailure()) return true;
    const std::string path = newest_file();
    if (path.empty() || (fault_ == FileFault::kOlderCopy && !has_older_copy(path))) return false;
    SCOPED_TRACE(path);
    cluster_.expect_damage(victim_);
    const Status damaged = damage_file(cluster_.disk(victim_), path, fault_, random_, older_[path]);
    EXPECT_TRUE(damaged) << damaged.error().message();
    if (layout_ == "lone") {
      expect_no_silent_loss();
    } else {
      expect_healing();
    }
    return true;
  }

 private:
  void write(int records) {
    for (int i = 0; i < records; ++i) ASSERT_EQ(put("a", i % 2 == 0 ? 20 : 1'500), "OK");
  }
  void stop_all(bool cleanly) {
    for (const NodeId id : cluster_.up()) {
      if (cleanly) cluster_.node(id)->stop();
      if (!cleanly) cluster_.cut_power(id, io::kAllCrashModels[random_.below(std::size(io::kAllCrashModels))]);
    }
    for (const NodeId id : cluster_.ids()) {
      if (cluster_.is_up(id)) stop_cleanly(id);
    }
  }
  void keep_copies() {
    for (const std::string& path : files()) older_[path] = cluster_.disk(victim_).read_file(path).value_or("");
  }
  bool has_older_copy(const std::string& path) {
    const std::string now = cluster_.disk(victim_).read_file(path).value();
    if (path.ends_with(".log")) older_[path].clear();  // it was empty once
    return older_.contains(path) && older_[path] != now;
  }

  void fill() {
    ASSERT_TRUE(form());
    victim_ = NodeId(1 + random_.below(cluster_.ids().size()));
    ASSERT_EQ(request("REGISTER a"), "OK");
    for (const bool cleanly : {true, false}) {
      write(45);
      stop_all(cleanly);
      if (cleanly) keep_copies();
      for (const NodeId id : cluster_.ids()) restart(id);
      expect_writable("a");
    }
    for (int i = 0; i < 70; ++i) ASSERT_THAT(request(fmt::format("SEEK a readers {}", i)), testing::StartsWith("OK"));
    expect_well();
    while (partition("a")->last().base.value() + 3 != acknowledged("a") && acknowledged("a") < 200) write(1);
    if (kind_ == "wal" || kind_ == "raft_log") keep_copies();
    if (layout_ == "lag") {
      const std::vector<NodeId> others = all_but(victim_);
      const bool first_leads = leader_of(cluster_, "a") == others[0];
      late_ = others[first_leads ? 0 : 1];
      cluster_.kill_process(others[first_leads ? 1 : 0]);
    }
    write(10);
    ASSERT_TRUE(soon([&] { return request("REGISTER newest") == "OK"; }));
    open_ = {partition("a")->id, partition("a")->last().id};
    if (partition("a")->last().base.value() == acknowledged("a")) open_.segment = SegmentId(open_.segment.value() - 1);
    // A log that has lost only its last second, in a file of full length, looks like one that a crash has ended.
    const bool keeps_length = fault_ != FileFault::kTruncate && fault_ != FileFault::kDelete;
    const bool cleanly = kind_ == "open" || (kind_ != "wal" && random_.chance(0.5));
    if (keeps_length && !cleanly) cluster_.world().run_for(1'100ms);
    stop_all(cleanly);
  }

  std::vector<NodeId> all_but(NodeId node) const {
    std::vector<NodeId> others = cluster_.ids();
    std::erase(others, node);
    return others;
  }

  /// The files of the kind under test, the newest last.
  std::vector<std::string> files() {
    namespace layout = storage::layout;
    io::SimDisk& disk = cluster_.disk(victim_);
    const auto in = [&disk](const std::string& directory, std::string_view prefix) {
      std::vector<std::string> paths;
      for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>())) {
        if (name.starts_with(prefix) && !name.ends_with(".new")) paths.push_back(directory + "/" + name);
      }
      return paths;
    };
    const auto shard = static_cast<std::uint32_t>(shard_);
    const std::map<std::string_view, std::vector<std::string>> by_kind{
        {"wal", in(log_of(shard), "0")},
        {"checkpoint", {layout::wal_checkpoint(log_of(shard))}},
        {"open", {file_of(open_)}},
        {"sealed", {file_of({open_.partition, SegmentId(0)})}},
        {"index", {layout::segment_index(kNodeDirectory, {open_.partition, SegmentId(0)})}},
        {"raft_log", in(kNodeDirectory + "/raft", "log-")},
        {"snapshot", in(kNodeDirectory + "/raft", "snapshot-")},
        {"second_snapshot", {kNodeDirectory + "/raft/second-snapshot"}},
        {"vote", {kNodeDirectory + "/raft/vote"}},
        {"promises", {layout::node_promises(kNodeDirectory)}},
        {"lengths", {layout::node_lengths(kNodeDirectory)}},
        {"shard_witness", {layout::shard_witness(kNodeDirectory, shard)}},
        {"raft_witness", {layout::raft_witness(kNodeDirectory)}}};
    return by_kind.at(kind_);
  }

  std::string newest_file() {
    io::SimDisk& disk = cluster_.disk(victim_);
    for (const std::vector<std::string> paths = files(); const std::string& path : paths | std::views::reverse) {
      const auto bytes = disk.read_file(path);
      if (bytes && (kind_ != "wal" || bytes->contains(newest_small_record()))) return path;
    }
    return {};
  }
  /// This record is in the WAL of each node, whereas a large record may bypass the WAL.
  std::string newest_small_record() const { return acknowledged_record("a", acknowledged("a") - 2); }

  void expect_healing() {
    for (const NodeId id : all_but(late_)) restart(id);
    if (late_ != NodeId()) {
      (void)soon([&] { return put("a") == "OK"; }, 4s);
      restart(late_);
    }
    expect_writable("a");
    expect_readable("a");
    EXPECT_TRUE(soon([&] { return partition("newest") != nullptr; }));
    scrub(victim_);
    expect_well();
    const auto votes = [&] { return cluster_.newest_view()->find_node(victim_)->voter; };
    EXPECT_TRUE(soon([&] { return votes() && cluster_.missing_copy().empty(); })) << cluster_.missing_copy();
    EXPECT_EQ(cluster_.newest_view()->find_node(victim_)->former_disks.size(), 0U);

    // The healed node and any other one have everything.
    cluster_.kill_process(all_but(victim_)[random_.below(2)]);
    expect_writable("a");
    expect_readable("a");
    stop_cleanly(victim_);
    EXPECT_FALSE(storage::inspect(cluster_.disk(victim_), kNodeDirectory, {.verify = true}).value().damaged());
  }

  void expect_no_silent_loss() {
    const Status started = cluster_.try_restart(victim_);
    if (!started) {
      EXPECT_THAT(kind_, "raft_log") << started.error().message();
      EXPECT_EQ(started.error().code, ErrorCode::kCorrupt) << started.error().message();
      return;
    }
    ASSERT_TRUE(soon([&] { return partition("newest") != nullptr; }));
    if (kind_ != "wal" && kind_ != "open" && kind_ != "sealed") {
      expect_writable("a");
      expect_readable("a");
      return expect_well();
    }
    const std::string reply = request("MPUT a 1\n" + std::string("\2\0\0\0\0x", 6));
    if (reply.starts_with("OK")) {
      EXPECT_EQ(reply, fmt::format("OK{}", acknowledged("a")));
      if (!unread("a").empty()) expect_named(ProblemKind::kUnreadable, "a");
      return;
    }
    expect_named(ProblemKind::kUnwritable, "a");
    ASSERT_THAT(request("RECOVER a lose-data"), testing::StartsWith("OK"));
    expect_writable("a");
  }

  io::Random random_;
  const std::string_view layout_;
  const std::string_view kind_;
  const FileFault fault_;
  const std::size_t shard_ = broker::ShardDirectory{.shards = {{}, {}}}.shard_of("a");
  NodeId victim_;
  NodeId late_;
  storage::SegmentKey open_;  // has the newest records
  std::map<std::string, std::string> older_;
};

class OneBadFile : public testing::TestWithParam<std::tuple<const char*, const char*>> {};

TEST_P(OneBadFile, CostsNoRecordInSilence) {
  const auto [layout, kind] = GetParam();
  std::size_t tried = 0;
  for (std::uint64_t seed = 1; seed <= damage_seeds(); ++seed) {
    for (std::size_t fault = 0; fault < kFileFaultNames.size(); ++fault) {
      SCOPED_TRACE(fmt::format("seed {}, {}", seed, kFileFaultNames.at(fault)));
      tried += BadFileStory(seed, layout, kind, static_cast<FileFault>(fault)).run() ? 1 : 0;
      if (HasFailure()) return;
    }
  }
  EXPECT_GE(tried, damage_seeds() * kFileFaultNames.size() / 2);
}

INSTANTIATE_TEST_SUITE_P(
    Seeds, OneBadFile,
    testing::Combine(testing::Values("one", "lag", "lone"),
                     testing::Values("wal", "checkpoint", "open", "sealed", "index", "raft_log", "snapshot", "vote",
                                     "promises", "lengths", "shard_witness", "raft_witness")),
    [](const auto& each) { return fmt::format("{}_{}", std::get<0>(each.param), std::get<1>(each.param)); });
INSTANTIATE_TEST_SUITE_P(SecondSnapshot, OneBadFile, testing::Values(std::tuple("lone", "second_snapshot")),
                         [](const auto&) { return "lone"; });

TEST(FileFaults, DamageCountsAlthoughItsSyncFails) {
  io::SimWorld world(1);
  io::SimDisk disk(world);
  ASSERT_TRUE(disk.make_directories(kNodeDirectory));
  const std::string path = kNodeDirectory + "/file";
  ASSERT_TRUE(disk.replace_file(path, "content"));
  disk.fail_nth(io::SimDisk::Operation::kSync, 1);
  EXPECT_TRUE(damage_at(disk, path, FileFault::kTruncate, 2));
  disk.fail_nth(io::SimDisk::Operation::kSyncDirectory, 1);
  EXPECT_TRUE(damage_at(disk, path, FileFault::kDelete, 0));
  EXPECT_FALSE(disk.exists(path).value());
}

}  // namespace
}  // namespace walrus::sim
