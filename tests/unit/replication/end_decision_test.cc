// Where a segment whose leader is lost ends, by the answers of its replicas.
#include "replication/end_decision.h"

#include <gtest/gtest.h>

#include <vector>

#include "replication/segment_recovery.h"

namespace walrus::replication {
namespace {

constexpr NodeId kOne(1);
constexpr NodeId kTwo(2);
constexpr NodeId kThree(3);

FenceResponse sound(std::uint64_t end) { return {.durable_end = Offset(end), .suspect = false}; }
FenceResponse suspect(std::uint64_t end) { return {.durable_end = Offset(end), .suspect = true}; }

struct EndCase {
  const char* name;
  std::vector<NodeId> replicas;
  std::vector<NodeId> gone;
  bool lose_data;
  FenceResponses answers;  // node 1 is the recoverer
  std::optional<std::uint64_t> end;
  std::size_t holders;  // the number of holders needed
};

TEST(EndDecisionTest, TheEndIsTheLargestOfEnoughAnswers) {
  const std::vector<NodeId> three{kOne, kTwo, kThree};
  const EndCase cases[] = {
      {"one of one", {kOne}, {}, false, {{kOne, sound(8)}}, 8, 1},
      {"none of three", three, {}, false, {}, {}, 2},
      {"one of three", three, {}, false, {{kOne, sound(8)}}, {}, 2},
      {"two of three", three, {}, false, {{kOne, sound(6)}, {kThree, sound(8)}}, 8, 2},
      {"not the recoverer itself", three, {}, false, {{kTwo, sound(8)}, {kThree, sound(8)}}, {}, 2},
      {"one of two", {kOne, kTwo}, {}, false, {{kOne, sound(8)}}, 8, 2},
      {"one of two, the other gone", {kOne, kTwo}, {kTwo}, false, {{kOne, sound(8)}}, 8, 1},
      {"one of three, the others gone", three, {kTwo, kThree}, false, {{kOne, sound(8)}}, {}, 1},
      {"nothing was written", three, {}, false, {{kOne, sound(5)}, {kTwo, sound(5)}}, 5, 2},
      {"a suspect does not count", three, {}, false, {{kOne, sound(6)}, {kTwo, suspect(8)}}, {}, 2},
      {"two suspects", three, {}, false, {{kOne, sound(6)}, {kTwo, suspect(8)}, {kThree, suspect(8)}}, {}, 1},
      {"data may be lost, one silent", three, {}, true, {{kOne, sound(6)}, {kTwo, suspect(8)}}, {}, 2},
      {"data may be lost", three, {}, true, {{kOne, sound(6)}, {kTwo, suspect(8)}, {kThree, sound(7)}}, 8, 2},
      {"data may be lost, one gone", three, {kThree}, true, {{kOne, suspect(0)}, {kTwo, sound(7)}}, 7, 1},
      {"data may be lost, all of it", {kOne}, {}, true, {{kOne, suspect(0)}}, 5, 0},
  };
  for (const EndCase& test : cases) {
    const RecoveryOptions options{
        .base = Offset(5), .replicas = test.replicas, .self = kOne, .gone = test.gone, .lose_data = test.lose_data};
    const auto decided = decide_end(options, test.answers);
    EXPECT_EQ(decided.has_value(), test.end.has_value()) << test.name;
    if (decided && test.end) EXPECT_EQ(decided->end, Offset(*test.end)) << test.name;
    EXPECT_EQ(needed_holders(options, test.answers), test.holders) << test.name;
  }
}

TEST(EndDecisionTest, AnEarlierEndNeedsSoManySoundReplicasWithoutMoreThatNoQuorumHadMore) {
  const RecoveryOptions options{.base = Offset(5), .replicas = {kOne, kTwo, kThree}, .self = kOne};
  EXPECT_TRUE(may_end_at(options, {{kOne, sound(6)}, {kTwo, sound(6)}, {kThree, sound(8)}}, Offset(6)));
  EXPECT_FALSE(may_end_at(options, {{kOne, sound(6)}, {kThree, sound(8)}}, Offset(6)));
  EXPECT_FALSE(may_end_at(options, {{kOne, sound(6)}, {kTwo, sound(7)}, {kThree, sound(8)}}, Offset(6)));
  EXPECT_FALSE(may_end_at(options, {{kOne, sound(6)}, {kTwo, suspect(6)}, {kThree, sound(8)}}, Offset(6)));
}

TEST(EndDecisionTest, MissingRecordsAreCopiedFromAReplicaThatHasAll) {
  const RecoveryOptions options{.base = Offset(5), .replicas = {kOne, kTwo, kThree}, .self = kOne};
  const auto decided = decide_end(options, {{kOne, sound(6)}, {kTwo, sound(7)}, {kThree, sound(9)}});
  ASSERT_TRUE(decided);
  EXPECT_EQ(decided->source, kThree);
}

}  // namespace
}  // namespace walrus::replication
