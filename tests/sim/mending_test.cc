// Sealed segments whose replicas were all damaged while their nodes were stopped.
#include "storage/record_batch.h"
#include "tests/sim/damage_story.h"

namespace walrus::sim {
namespace {

class StoppedNodes : public DamageStory<3> {
 protected:
  /// `damage` gets each node, and the path of the first segment's file.
  void damage_while_stopped(const std::function<void(NodeId, const std::string&)>& damage) {
    ASSERT_TRUE(soon([&] { return cluster_.missing_copy().empty(); }));
    const std::string path = file(0);
    for (const NodeId id : cluster_.ids()) until_written_out(id);
    for (const NodeId id : cluster_.ids()) stop_cleanly(id);
    for (const NodeId id : cluster_.ids()) damage(id, path);
    for (const NodeId id : cluster_.ids()) restart(id);
    for (const NodeId id : cluster_.ids()) {
      ASSERT_TRUE(soon([&] { return cluster_.node(id)->ready(); }));
      scrub(id);
    }
  }
  /// Its first segment has the same offsets and the same size.
  std::string file_of_another_topic() {
    EXPECT_EQ(request("REGISTER b"), "OK");
    for (int i = 0; i < 50; ++i) EXPECT_EQ(put("b", 3'000), "OK");
    return file_of({partition("b")->id, SegmentId(0)});
  }
  void put_back(NodeId id, const std::string& path, const std::string& wrong) {
    ASSERT_TRUE(cluster_.disk(id).replace_file(path, cluster_.disk(id).read_file(wrong).value()));
  }
  /// Zeroes the file except for the batches of these offsets. Each record is a batch.
  void keep_only(NodeId id, const std::string& path, std::uint64_t begin, std::uint64_t end) {
    std::string bytes = cluster_.disk(id).read_file(path).value();
    const std::uint64_t batch_bytes = storage::parse_batch_header(bytes)->size;
    for (std::uint64_t at = 0; at < bytes.size(); ++at) {
      if (at < begin * batch_bytes || at >= end * batch_bytes) bytes[at] = 0;
    }
    ASSERT_TRUE(cluster_.disk(id).replace_file(path, bytes));
  }
  void move_out(NodeId id) {
    stop_cleanly(id);
    ASSERT_TRUE(cluster_.disk(id).remove(file(0)));
    restart(id);
    ASSERT_TRUE(soon([&] { return cluster_.node(id)->ready(); }));
  }
  void expect_told(const std::string& text) {
    EXPECT_TRUE(soon([&] { return (told() + advice()).contains(text); }, std::chrono::seconds(150))) << told();
  }
  void remove_index(NodeId id, const std::string& path) {
    ASSERT_TRUE(cluster_.disk(id).remove(path.substr(0, path.rfind('.')) + ".idx"));
  }
  void expect_mended() {
    const auto is_whole = [&] { return health_of(cluster_).well() && cluster_.missing_copy().empty(); };
    EXPECT_TRUE(soon(is_whole, std::chrono::seconds(150))) << told();
    expect_readable("a");
  }
};

TEST_P(StoppedNodes, MendEachOtherWithoutAnyIndex) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    cluster_.disk(id).flip_bits(path, 30'000 * (id.value() - 1) + 16);
    remove_index(id, path);
  });
  expect_mended();
}

TEST_P(StoppedNodes, MendEachOtherIfTheOnlyIntactStartIsInAFileThatIsCutShort) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    remove_index(id, path);
    if (id != NodeId(1)) return cluster_.disk(id).flip_bits(path, 10'000);
    const auto opened = cluster_.disk(id).open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr);
    ASSERT_TRUE(opened.value()->truncate(50'000));
  });
  expect_mended();
}

TEST_P(StoppedNodes, ReplicasThatAreCutShortGetWhatFollowsABatchThatNoneHas) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    const std::uint64_t batch_bytes = storage::parse_batch_header(cluster_.disk(id).read_file(path).value())->size;
    cluster_.disk(id).flip_bits(path, 10'000);
    if (id == NodeId(1)) return;
    // Node 2 is cut before the damage, and node 3 after it. The cut of node 2 leaves no part of a batch.
    const auto opened = cluster_.disk(id).open(path, {.mode = io::OpenOptions::Mode::kReadWrite}, nullptr);
    ASSERT_TRUE(opened.value()->truncate(id == NodeId(2) ? batch_bytes : 50'000));
  });
  EXPECT_TRUE(soon([&] { return advice().contains("--before 4`"); }, std::chrono::seconds(150))) << told();
  trim_exactly("a", 4);
  expect_well();
  cluster_.kill_process(NodeId(1));
  EXPECT_TRUE(soon([&] { return unread("a", 4).empty(); })) << unread("a", 4);
}

TEST_P(StoppedNodes, ALostReplicaGetsWhatFollowsABatchThatNoneHas) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id != NodeId(1)) return cluster_.disk(id).flip_bits(path, 10'000);
    ASSERT_TRUE(cluster_.disk(id).remove(path));
  });
  EXPECT_TRUE(soon([&] { return advice().contains("--before 4`"); }, std::chrono::seconds(150))) << told();
  trim_exactly("a", 4);
  expect_well();
}

TEST_P(StoppedNodes, LostReplicasGetTheBatchesBetweenTwoGaps) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) return keep_only(id, path, 10, 30);
    ASSERT_TRUE(cluster_.disk(id).remove(path));
  });
  expect_told("--before 10`");
  cluster_.kill_process(NodeId(1));
  const auto is_read = [&] { return request("FETCH a 10").contains(acknowledged_record("a", 29)); };
  EXPECT_TRUE(soon(is_read)) << told();
}

TEST_P(StoppedNodes, NameOnlyOffsetsThatNoneHasHoweverManyGapsThereAre) {
  constexpr std::uint64_t kRecords = 200;
  ASSERT_EQ(request(fmt::format("REGISTER many segment_entries={}", kRecords)), "OK");
  for (std::uint64_t i = 0; i < kRecords + 1; ++i) ASSERT_EQ(put("many", 100), "OK");
  const std::string path = file_of({partition("many")->id, SegmentId(0)});
  damage_while_stopped([&](NodeId id, const std::string&) {
    const std::uint64_t batch_bytes = storage::parse_batch_header(cluster_.disk(id).read_file(path).value())->size;
    for (std::uint64_t odd = 1; odd < kRecords; odd += 2) cluster_.disk(id).flip_bits(path, odd * batch_bytes + 80);
    if (id != NodeId(1)) ASSERT_TRUE(cluster_.disk(id).remove(path));
  });
  expect_told("--before 2`");
  for (const Health health = health_of(cluster_); const Problem& problem : health.problems.list()) {
    EXPECT_THAT(problem.cause,
                testing::AllOf(testing::StartsWith("offsets 1 to 1 "), testing::HasSubstr(" and 99 more ")));
  }
}

TEST_P(StoppedNodes, TakeNoBatchOfAWrongFile) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id != NodeId(2)) return cluster_.disk(id).flip_bits(path, 10'000 * id.value());
    put_back(id, path, wrong);
  });
  expect_mended();
}

TEST_P(StoppedNodes, TakeNoBatchOfAWrongFileThatIsDamagedToo) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) put_back(id, path, wrong);
    cluster_.disk(id).flip_bits(path, 10'000 * id.value());
  });
  expect_mended();
}

TEST_P(StoppedNodes, KeepReplicasThatDifferApartUntilTheWrongOneIsMovedOut) {
  const std::string wrong = file_of_another_topic();
  std::string right;
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) put_back(id, path, wrong);
    cluster_.disk(id).flip_bits(path, id == NodeId(1) ? 50'000 : 10'000);
    if (id == NodeId(2)) right = cluster_.disk(id).read_file(path).value();
  });
  expect_told("one of them is a wrong file");
  cluster_.world().run_for(std::chrono::seconds(130));
  EXPECT_THAT(advice(), testing::Not(testing::HasSubstr("--before")));
  EXPECT_TRUE(cluster_.disk(NodeId(2)).read_file(file(0)).value() == right);
  move_out(NodeId(1));
  expect_told("--before 4`");
  trim_exactly("a", 4);
  expect_well();
  EXPECT_EQ(unread("a", 4), "");
}

TEST_P(StoppedNodes, MendEachOtherWithoutABatchInCommonIfTheHashIsRight) {
  damage_while_stopped([&](NodeId id, const std::string& path) {
    keep_only(id, path, id == NodeId(1) ? 20 : 0, id == NodeId(1) ? 40 : 20);
  });
  expect_mended();
}

TEST_P(StoppedNodes, TakeNoBatchOfAWrongFileThatHasJustThoseThatTheyLack) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) put_back(id, path, wrong);
    keep_only(id, path, id == NodeId(1) ? 20 : 0, id == NodeId(1) ? 40 : 20);
  });
  expect_told("one of them is a wrong file");
  move_out(NodeId(1));
  expect_told("offsets 20 to 39 cannot be read");
}

TEST_P(StoppedNodes, AnEmptyReplicaDoesNotSpreadAWrongFileThatDoesNotFit) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) put_back(id, path, wrong);
    if (id != NodeId(2)) return keep_only(id, path, id == NodeId(1) ? 20 : 0, id == NodeId(1) ? 40 : 20);
    ASSERT_TRUE(cluster_.disk(id).remove(path));
  });
  expect_told("one of them is a wrong file");
  cluster_.world().run_for(std::chrono::seconds(70));
  EXPECT_EQ(cluster_.disk(NodeId(2)).read_file(file(0)).value_or("").size(), 0U);
  move_out(NodeId(1));
  expect_told("offsets 20 to 39 cannot be read");
}

TEST_P(StoppedNodes, MergeWithoutABatchInCommonOnceTheGapIsTrimmed) {
  damage_while_stopped(
      [&](NodeId id, const std::string& path) { keep_only(id, path, 10 * id.value(), 10 * id.value() + 10); });
  expect_told("--before 10`");
  trim_exactly("a", 10);
  expect_well();
  cluster_.kill_process(NodeId(2));
  EXPECT_TRUE(soon([&] { return unread("a", 10).empty(); })) << unread("a", 10);
}

TEST_P(StoppedNodes, DoNotMergeWithoutABatchInCommonAndWithoutAHash) {
  const std::string wrong = file_of_another_topic();
  std::string right;
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id == NodeId(1)) put_back(id, path, wrong);
    keep_only(id, path, id == NodeId(1) ? 20 : 0, id == NodeId(1) ? 30 : 20);
    if (id == NodeId(2)) right = cluster_.disk(id).read_file(path).value();
  });
  expect_told("--before 40`");
  EXPECT_TRUE(cluster_.disk(NodeId(2)).read_file(file(0)).value() == right);
}

TEST_P(StoppedNodes, NameAWrongFileBesideReplicasThatLackABatch) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) {
    if (id != NodeId(1)) return cluster_.disk(id).flip_bits(path, 10'000);
    put_back(id, path, wrong);
  });
  expect_told("--before 4`");
  trim_exactly("a", 4);
  expect_told(".log has other records than were sealed");
  move_out(NodeId(1));
  expect_well();
  EXPECT_EQ(unread("a", 4), "");
}

TEST_P(StoppedNodes, SayThatNothingCanBeReadIfAllHaveTheWrongFile) {
  const std::string wrong = file_of_another_topic();
  damage_while_stopped([&](NodeId id, const std::string& path) { put_back(id, path, wrong); });
  expect_told("offsets 0 to 39 cannot be read");
}

INSTANTIATE_TEST_SUITE_P(Seeds, StoppedNodes, testing::Values(1, 2, 3));

}  // namespace
}  // namespace walrus::sim
