// Disks that fail and files that rot: what is repaired by itself, and that health names the rest.
#include "storage/layout.h"
#include "tests/sim/damage_story.h"

namespace walrus::sim {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using Operation = io::SimDisk::Operation;

using OneNode = DamageStory<1>;
using ThreeNodes = DamageStory<3>;
constexpr NodeId kOnly(1);

TEST_P(ThreeNodes, ALeaderWhoseWalFailsHandsOverAndLeadsAgainWhenItWorks) {
  const NodeId victim = leader();
  const std::uint64_t before = segments_made("a");
  fail_wal_of(victim);
  expect_writable("a");
  for (int i = 0; i < 30; ++i, cluster_.world().run_for(1s)) ASSERT_EQ(put("a"), "OK");
  EXPECT_NE(leader(), victim);
  EXPECT_LE(segments_made("a"), before + 5);
  EXPECT_GT(health_of(cluster_).problems.count(ProblemKind::kDiskFailing), 0U) << told();
  cluster_.disk(victim).clear_faults();
  expect_well();
  expect_readable("a");
}

TEST_P(ThreeNodes, FailingWalsOnAllNodesMakeNoSegmentsInALoop) {
  const std::uint64_t before = segments_made("a");
  for (const NodeId id : cluster_.ids()) fail_wal_of(id);
  EXPECT_FALSE(soon([&] { return put("a") == "OK"; }, 60s));
  EXPECT_LE(segments_made("a"), before + 12);
  expect_named(ProblemKind::kUnwritable, "a");
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).clear_faults();
  expect_writable("a");
  expect_readable("a");
  expect_well();
}

TEST_P(OneNode, AFailingWalIsNamedAndMakesNoSegmentsInALoop) {
  const std::uint64_t before = segments_made("a");
  fail_wal_of(kOnly);
  EXPECT_FALSE(soon([&] { return put("a") == "OK"; }, 60s));
  EXPECT_LE(segments_made("a"), before + 12);
  expect_named(ProblemKind::kUnwritable, "a");
  expect_readable("a");
  cluster_.disk(kOnly).clear_faults();
  expect_writable("a");
  expect_readable("a");
  expect_well();
}

TEST_P(ThreeNodes, ReadersGetPastDamageInTheLeadersOpenSegment) {
  until_written_out(leader());
  const NodeId victim = leader();
  cluster_.disk(victim).flip_bits(open_file(), 10'000);
  EXPECT_TRUE(soon([&] { return unread("a").empty(); }, 3s)) << unread("a");
  expect_replaced_once(victim);
}

TEST_P(ThreeNodes, ReadersGetPastABadSectorInTheLeadersOpenSegment) {
  until_written_out(leader());
  cluster_.disk(leader()).fail_nth(Operation::kRead, 1, open_file(), UINT64_MAX);
  EXPECT_TRUE(soon([&] { return unread("a").empty(); }, 3s)) << unread("a");
}

TEST_P(ThreeNodes, TheScrubReplacesAFollowersOpenSegmentThatNobodyReads) {
  const NodeId victim = follower();
  until_written_out(victim);
  cluster_.disk(victim).flip_bits(open_file(), 10'000);
  scrub(victim);
  EXPECT_EQ(damage_found(victim), 1U);
  expect_replaced_once(victim);
  expect_readable("a");
}

TEST_P(ThreeNodes, ReplicasThatAreAllDamagedMendEachOtherIfEachBatchIsIntactOnOne) {
  ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
  for (const NodeId id : cluster_.ids()) until_written_out(id);
  for (const std::string& path : {file(0), open_file()}) {
    for (const NodeId id : cluster_.ids()) {
      for (const NodeId other : cluster_.ids()) {
        if (other != id) cluster_.disk(id).flip_bits(path, 15'000 * other.value());
      }
    }
  }
  for (const NodeId id : cluster_.ids()) scrub(id);
  EXPECT_TRUE(soon([&] { return health_of(cluster_).well() && cluster_.missing_copy().empty(); }, 150s)) << told();
  expect_readable("a");
}

TEST_P(ThreeNodes, ReplicasThatAreAllDamagedInOnePlaceAreNamedUnreadable) {
  ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(file(0), 10'000);
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(file(0), 3'100 * id.value() - 1'000);
  ASSERT_THAT(unread("a"), HasSubstr("ERR"));
  expect_named(ProblemKind::kUnreadable, "a");
  EXPECT_THAT(told(), HasSubstr("offsets 3 to 3 cannot be read, because of damage in every replica that is up"));
  EXPECT_THAT(advice(), testing::Not(HasSubstr("trim")));
  EXPECT_TRUE(soon([&] { return advice().contains("--before 4`"); }, 90s)) << advice();
  trim_exactly("a", 4);
  expect_well();
  EXPECT_EQ(unread("a", 4), "");
}

TEST_P(ThreeNodes, AFileThatIsDeletedWhileItsNodeRunsIsWrittenAnewFromDamagedReplicas) {
  ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
  for (const NodeId id : cluster_.ids()) until_written_out(id);
  ASSERT_TRUE(cluster_.disk(NodeId(1)).remove(file(0)));
  for (const NodeId id : {NodeId(2), NodeId(3)}) cluster_.disk(id).flip_bits(file(0), 10'000);
  for (const NodeId id : cluster_.ids()) scrub(id);
  trim_exactly("a", 4);
  EXPECT_TRUE(soon([&] { return health_of(cluster_).well(); }, 90s)) << told();
}

TEST_P(ThreeNodes, MendingGoesOnPastABatchThatNoReplicaHas) {
  ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
  for (const NodeId id : cluster_.ids()) cluster_.disk(id).flip_bits(file(0), 10'000);
  const std::string best = cluster_.disk(kOnly).read_file(file(0)).value();
  for (const NodeId id : cluster_.ids()) {
    // In the next batches, elsewhere in the same interval of the index, and in the next interval.
    for (const std::uint64_t position : {10'400, 30'000, 90'000}) {
      cluster_.disk(id).flip_bits(file(0), position + 3'100 * id.value());
    }
  }
  for (const NodeId id : cluster_.ids()) scrub(id);
  const auto is_best = [&](NodeId id) { return cluster_.disk(id).read_file(file(0)) == best; };
  EXPECT_TRUE(soon([&] { return std::ranges::all_of(cluster_.ids(), is_best); })) << told();
  expect_named(ProblemKind::kUnreadable, "a");
  EXPECT_THAT(told(), HasSubstr("offsets 3 to 3 cannot be read"));
}

TEST_P(ThreeNodes, ProducersThatWaitForUnreadableBatchesAreNamed) {
  ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
  const std::string path = file(1);
  for (const NodeId id : cluster_.ids()) stop_cleanly(id);
  for (const NodeId id : {NodeId(1), NodeId(2)}) {
    cluster_.disk(id).flip_bits(path, 10'000);
    restart(id);
  }
  expect_writable("a");
  const std::string write =
      fmt::format("MPUT a 1 producer={}:0\n{}", request("PRODUCER p").substr(2), std::string("\2\0\0\0\0x", 6));
  ASSERT_THAT(request(write), HasSubstr("not carried out"));
  EXPECT_TRUE(soon([&] { return told().contains("idempotent producers are refused"); })) << told();
  restart(NodeId(3));
  expect_well();
  EXPECT_THAT(request(write), testing::StartsWith("OK"));
}

TEST_P(ThreeNodes, NoTrimIsAdvisedWhileANodeIsDownAndItsReturnMendsTheOthers) {
  for (const NodeId id : cluster_.ids()) until_written_out(id);
  const std::string path = open_file();
  cluster_.kill_process(NodeId(3));
  for (const NodeId id : cluster_.up()) cluster_.disk(id).flip_bits(path, 10'000);
  expect_writable("a");
  for (const NodeId id : cluster_.up()) scrub(id);
  expect_named(ProblemKind::kUnreadable, "a");
  const auto is_well_without_a_trim = [&] {
    EXPECT_THAT(advice(), testing::Not(HasSubstr("trim")));
    return health_of(cluster_).well();
  };
  EXPECT_FALSE(soon(is_well_without_a_trim, 130s));
  restart(NodeId(3));
  EXPECT_TRUE(soon(is_well_without_a_trim, 8s)) << told();
  expect_readable("a");
}

TEST_P(ThreeNodes, ARepairGetsPastABadSectorInWhatTheNodeHadBefore) {
  const NodeId victim = follower();
  until_written_out(victim);
  cluster_.world().run_for(1s);
  const std::string path = open_file();
  cluster_.kill_process(victim);
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(soon([&] { return put("a", 3'000) == "OK"; }));
  ASSERT_NE(open_file(), path);
  restart(victim);
  cluster_.disk(victim).add_bad_sector(path, 10'000);
  EXPECT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }, 60s)) << cluster_.missing_copy();
  expect_readable("a");
}

TEST_P(ThreeNodes, AFailoverThatDamageBlocksIsNamed) {
  for (const NodeId id : cluster_.ids()) until_written_out(id);
  const std::string path = open_file();
  for (const NodeId id : cluster_.ids()) cluster_.kill_process(id);
  for (const NodeId id : {NodeId(1), NodeId(2)}) {
    (void)cluster_.rot_in_log(id, "record-");
    ASSERT_TRUE(cluster_.disk(id).replace_file(path.substr(0, path.size() - 3) + "suspect", "damaged on purpose"));
  }
  for (const NodeId id : cluster_.ids()) restart(id);
  ASSERT_FALSE(soon([&] { return put("a") == "OK"; }, 10s));
  expect_named(ProblemKind::kUnwritable, "a");
  ASSERT_THAT(request("RECOVER a lose-data"), testing::StartsWith("OK"));
  expect_writable("a");
  expect_well();
}

TEST_P(ThreeNodes, WithoutARaftLeaderTheLastNodeNamesThePartition) {
  const NodeId last = follower();
  for (const NodeId id : cluster_.ids()) {
    if (id != last) cluster_.kill_process(id);
  }
  ASSERT_FALSE(soon([&] { return put("a") == "OK"; }, 5s));
  expect_named(ProblemKind::kUnwritable, "a");
}

TEST_P(ThreeNodes, ANodeThatHasLostPromisesTakesPartInLaterSegments) {
  const NodeId victim = follower();
  const std::string record = put_into_wal();
  cluster_.world().run_for(300ms);
  cluster_.kill_process(victim);
  ASSERT_TRUE(cluster_.rot_in_log(victim, record));
  restart(victim);
  EXPECT_GT(damage_found(victim), 0U);
  const std::uint64_t before = segments_made("a");
  for (int i = 0; i < 30; ++i, cluster_.world().run_for(500ms)) expect_writable("a");
  EXPECT_LE(segments_made("a"), before + 6);
  expect_well();
  const auto& replicas = partition("a")->last().replicas;
  cluster_.kill_process(replicas[0] == victim ? replicas[1] : replicas[0]);
  expect_writable("a");
  expect_readable("a");
}

TEST_P(OneNode, DamageInTheOnlyReplicaIsNamedUntilItIsTrimmed) {
  for (const std::uint64_t position : {10'000, 40'000}) cluster_.disk(kOnly).flip_bits(file(0), position);
  scrub(kOnly);
  ASSERT_THAT(unread("a"), HasSubstr("ERR"));
  expect_named(ProblemKind::kUnreadable, "a");
  EXPECT_THAT(told(),
              HasSubstr("offsets 3 to 3 cannot be read, because of damage in the only replica that is up, and 1 more"));
  EXPECT_THAT(told(), HasSubstr("in the same segment: 13 to 13"));
  trim_exactly("a", 4);
  EXPECT_TRUE(soon([&] { return advice().contains("--before 14`"); })) << told();
  trim_exactly("a", 14);
  expect_well();
  EXPECT_EQ(unread("a", 14), "");
  EXPECT_EQ(damage_found(kOnly), 1U);
}

TEST_P(OneNode, AFileThatTheScrubHasFoundToBeAnotherTopicsIsNotServed) {
  ASSERT_EQ(request("REGISTER b"), "OK");
  for (int i = 0; i < 50; ++i) ASSERT_EQ(put("b", 3'000), "OK");
  const std::string path = file(0);
  const std::string wrong = file_of({partition("b")->id, SegmentId(0)});
  stop_cleanly(kOnly);
  ASSERT_TRUE(cluster_.disk(kOnly).replace_file(path, cluster_.disk(kOnly).read_file(wrong).value()));
  restart(kOnly);
  ASSERT_TRUE(soon([&] { return cluster_.node(kOnly)->ready(); }));
  scrub(kOnly);
  EXPECT_THAT(request("FETCH a 0"), HasSubstr("other records than were sealed"));
}

TEST_P(OneNode, AFileThatIsPutBackWhileTheNodeRunsIsServedOnceTheScrubHasReadIt) {
  const std::string path = file(0);
  const std::string intact = cluster_.disk(kOnly).read_file(path).value();
  cluster_.disk(kOnly).flip_bits(path, 10'000);
  ASSERT_THAT(unread("a"), HasSubstr("ERR"));
  ASSERT_TRUE(cluster_.disk(kOnly).replace_file(path, intact));
  scrub(kOnly);
  expect_well();
  EXPECT_EQ(unread("a"), "");
}

TEST_P(OneNode, ARestartDoesNotForgetDamage) {
  const std::string damaged = file(0);
  cluster_.disk(kOnly).flip_bits(damaged, 10'000);
  scrub(kOnly);
  for (const bool is_put_back : {false, true}) {
    cluster_.cut_power(kOnly, io::CrashModel::kLoseUnsynced);
    if (is_put_back) cluster_.disk(kOnly).flip_bits(damaged, 10'000);
    restart(kOnly);
    ASSERT_TRUE(cluster_.world().run_until([&] { return cluster_.node(kOnly)->ready(); }, 5s));
    if (!is_put_back) EXPECT_TRUE(health_of(cluster_).names(ProblemKind::kUnreadable, "a"));
  }
  expect_well();
  EXPECT_THAT(cluster_.disk(kOnly).list("/node/damaged").value(), testing::IsEmpty());
}

TEST_P(OneNode, AnOpenSegmentWithDamageIsSealedSoThatItCanBeTrimmed) {
  until_written_out(kOnly);
  cluster_.disk(kOnly).flip_bits(open_file(), 10'000);
  ASSERT_THAT(unread("a"), HasSubstr("ERR"));
  EXPECT_TRUE(soon([&] { return told().contains("offsets 83 to 83 cannot be read"); }));
  ASSERT_EQ(put("a"), "OK");
  ASSERT_EQ(request("TRIM a 100"), "OK100");
  expect_well();
  EXPECT_EQ(unread("a", 100), "");
}

TEST_P(OneNode, TheScrubFindsAFileThatIsGoneThoughItIsOpenAndCached) {
  ASSERT_EQ(unread("a"), "");
  ASSERT_TRUE(cluster_.disk(kOnly).remove(file(1)));
  scrub(kOnly);
  expect_named(ProblemKind::kUnreadable, "a");
}

TEST_P(OneNode, TheScrubRebuildsAnIndex) {
  const std::string index = storage::layout::segment_index("/node", {partition("a")->id, SegmentId(0)});
  ASSERT_TRUE(soon([&] { return cluster_.disk(kOnly).exists(index).value_or(false); }));
  cluster_.disk(kOnly).flip_bits(index, 3);
  scrub(kOnly);
  scrub(kOnly);
  EXPECT_EQ(damage_found(kOnly), 1U);
  expect_well();
  expect_readable("a");
}

TEST_P(OneNode, DamageThatTheScrubFindsInTheWalCostsNoRecordAtTheNextCrash) {
  const std::string record = put_into_wal();
  ASSERT_TRUE(cluster_.rot_in_log(kOnly, record));
  scrub(kOnly);
  EXPECT_EQ(damage_found(kOnly), 1U);
  cluster_.cut_power(kOnly, io::CrashModel::kLoseUnsynced);
  restart(kOnly);
  EXPECT_EQ(damage_found(kOnly), 0U);
  expect_readable("a");
}

TEST_P(OneNode, TheScrubWritesEachFileAnewThatOnlyAStartReads) {
  for (int i = 0; i < 100; ++i) ASSERT_THAT(request(fmt::format("SEEK a readers {}", i)), testing::StartsWith("OK"));
  stop_cleanly(kOnly);
  restart(kOnly);
  expect_readable("a");
  io::SimDisk& disk = cluster_.disk(kOnly);
  const auto raft_file = [&disk](std::string_view prefix) {
    const std::vector<std::string> names = disk.list("/node/raft").value();
    const auto has_prefix = [prefix](const std::string& name) { return name.starts_with(prefix); };
    return "/node/raft/" + *std::ranges::find_if(names.rbegin(), names.rend(), has_prefix);
  };
  const std::vector<std::string> files{log_of(0) + "/checkpoint",
                                       log_of(1) + "/checkpoint",
                                       "/node/promises",
                                       "/node/lengths",
                                       "vote",
                                       "snapshot-",
                                       "log-"};
  std::uint64_t found = 0;
  for (const std::string& name : files) {
    disk.flip_bits(name.starts_with('/') ? name : raft_file(name), 10);
    scrub(kOnly);
    EXPECT_EQ(damage_found(kOnly), ++found) << name;
    EXPECT_EQ(health_of(cluster_).text(), "") << name;
  }
  cluster_.cut_power(kOnly, io::CrashModel::kLoseUnsynced);
  restart(kOnly);
  expect_readable("a");
  EXPECT_EQ(damage_found(kOnly), 0U);
}

TEST_P(OneNode, AFileThatCannotBeWrittenAnewIsNamed) {
  io::SimDisk& disk = cluster_.disk(kOnly);
  const std::string path = log_of(0) + "/checkpoint";
  disk.flip_bits(path, 10);
  disk.fail_nth(Operation::kRename, 1, path, UINT64_MAX);
  scrub(kOnly);
  EXPECT_THAT(health_of(cluster_).text(), HasSubstr(path));
  disk.clear_faults();
  expect_well();
}

TEST_P(OneNode, TheScrubNoticesThatTheEndOfTheRaftLogIsZeroed) {
  io::SimDisk& disk = cluster_.disk(kOnly);
  const auto names = disk.list("/node/raft").value();
  const std::string path = "/node/raft/" + *std::ranges::find_if(names.rbegin(), names.rend(), [](const auto& name) {
                             return name.starts_with("log-");
                           });
  const std::size_t end = disk.read_file(path).value().find_last_not_of('\0');
  const auto log = disk.open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr).value();
  ASSERT_TRUE(log->write(end - 200, std::string(201, '\0')));
  scrub(kOnly);
  EXPECT_EQ(damage_found(kOnly), 1U);
  EXPECT_EQ(disk.exists(path), false);
  expect_well();
}

TEST_P(OneNode, AScrubRecursByItself) {
  for (const std::size_t segment : {0, 1}) {
    cluster_.disk(kOnly).flip_bits(file(segment), 10'000);
    EXPECT_TRUE(soon([&] { return damage_found(kOnly) == segment + 1; }, 30s));
  }
}

TEST_P(OneNode, TheTimeOfTheLastScrubOutlivesTheProcess) {
  scrub(kOnly);
  const std::int64_t finished_ms = cluster_.node(kOnly)->scrub().finished_ms();
  EXPECT_GT(finished_ms, 0);
  cluster_.cut_power(kOnly, io::CrashModel::kLoseUnsynced);
  restart(kOnly);
  EXPECT_EQ(cluster_.node(kOnly)->scrub().finished_ms(), finished_ms);
}

INSTANTIATE_TEST_SUITE_P(Seeds, OneNode, testing::Range<std::uint64_t>(1, 3));
INSTANTIATE_TEST_SUITE_P(Seeds, ThreeNodes, testing::Range<std::uint64_t>(1, 4));

}  // namespace
}  // namespace walrus::sim
