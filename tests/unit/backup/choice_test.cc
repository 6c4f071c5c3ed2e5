#include "backup/format/choice.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace walrus::backup {
namespace {

using ::testing::HasSubstr;

TEST(CheckpointChoice, FollowsDescendantsAndDoesNotGuessBetweenClusters) {
  Catalog catalog{{1, {{}, {{1, 10, 100}, {1, 20, 200}}}}, {2, {{1}, {{2, 30, 300}}, 20}}};
  EXPECT_EQ(choose_checkpoint(catalog, {}).value().version, 30U);
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 199}).value().version, 10U);
  EXPECT_FALSE(choose_checkpoint(catalog, {.at_ms = 99}));
  catalog[3] = {{}, {{3, 1, 400}}};
  EXPECT_THAT(choose_checkpoint(catalog, {}).error().detail, HasSubstr("--timeline"));
  EXPECT_EQ(choose_checkpoint(catalog, {.timeline = 1}).value().version, 20U);
}

TEST(CheckpointChoice, AsksWhenAnAncestorHasCheckpointsAfterTheParting) {
  Catalog catalog{{1, {{}, {{1, 10, 100}, {1, 20, 200}}}}, {2, {{1}, {{2, 30, 300}}, 10}}};
  EXPECT_THAT(choose_checkpoint(catalog, {}).error().detail, HasSubstr("begun from 0000000000000001"));
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 299}).value().version, 20U);
  catalog[3] = {{1, 2}, {{3, 40, 400}}, 30};
  EXPECT_FALSE(choose_checkpoint(catalog, {})) << "nor does a grandchild have them";
  catalog[2].shared = 20;
  EXPECT_EQ(choose_checkpoint(catalog, {}).value().version, 40U);
  catalog.erase(2);
  EXPECT_FALSE(choose_checkpoint(catalog, {})) << "where they parted is no longer known";
}

TEST(CheckpointChoice, PrefersNoTimelineThatHasOnlyPartialCheckpoints) {
  Catalog catalog{{1, {{}, {{1, 10, 100}}}}, {2, {{1}, {{2, 30, 300, 0, false}}, 10}}};
  EXPECT_THAT(choose_checkpoint(catalog, {}).error().detail, HasSubstr("only partial"));
  catalog[2].checkpoints.push_back({2, 40, 400});
  catalog[2].checkpoints.push_back({2, 50, 500, 0, false});
  EXPECT_EQ(choose_checkpoint(catalog, {}).value().version, 50U) << "it has all that the complete one has";
  EXPECT_FALSE(choose_checkpoint(catalog, {.at_ms = 399}));
}

TEST(CheckpointChoice, ATimelineFromAPartialCheckpointSupersedesNoAncestor) {
  Catalog catalog{{1, {{}, {{1, 10, 100}}}},
                  {2, {{1}, {{2, 30, 300, 0, false}}, 10}},
                  {3, {{1, 2}, {{3, 40, 400}}, 30, 350, true}}};
  EXPECT_THAT(choose_checkpoint(catalog, {}).error().detail, HasSubstr("0000000000000001 until"));
  catalog[4] = {{1, 2, 3}, {{4, 50, 500}}, 40};
  EXPECT_FALSE(choose_checkpoint(catalog, {})) << "nor does its child";
  EXPECT_FALSE(includes(catalog, 4, catalog[1].checkpoints[0]));
}

TEST(CheckpointChoice, AsksAtEachTimeAtWhichTheHistoriesDiffer) {
  Catalog catalog{{1, {{}, {{1, 10, 100}, {1, 20, 400}}}}, {2, {{1}, {{2, 30, 300}}, 10, 200}}};
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 299}).value().version, 10U);
  EXPECT_THAT(choose_checkpoint(catalog, {.at_ms = 350}).error().detail, HasSubstr("--timeline"));
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 350, .timeline = 1}).value().version, 10U);
  catalog[2].checkpoints[0].time_ms = 500;
  EXPECT_THAT(choose_checkpoint(catalog, {.at_ms = 450}).error().detail, HasSubstr("0000000000000002 only from"));
  catalog[2].began_ms = 460;
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 450}).value().version, 20U) << "there was no other history yet";
}

TEST(CheckpointChoice, AsksForOneCheckpointWhenTwoClustersHaveWrittenToATimeline) {
  const Catalog catalog{{1, {{}, {{1, 10, 100, 1}, {1, 20, 300, 9}, {1, 500, 200, 2}}}}};
  EXPECT_THAT(choose_checkpoint(catalog, {}).error().detail, HasSubstr("exact time"));
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 300}).value().version, 20U);
}

TEST(CheckpointChoice, TakesTheOneThatIsNamedAlthoughAClockWasBehindForALaterOne) {
  const Catalog catalog{{1, {{}, {{1, 10, 100, 1}, {1, 20, 200, 2}, {1, 30, 50, 3}, {1, 40, 400, 4}}}}};
  for (const CheckpointName& name : catalog.at(1).checkpoints) {
    EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = name.time_ms}).value().version, name.version);
  }
  EXPECT_THAT(choose_checkpoint(catalog, {.at_ms = 150}).error().detail, HasSubstr("a clock has gone back"));
  EXPECT_EQ(choose_checkpoint(catalog, {.at_ms = 450}).value().version, 40U);
  EXPECT_EQ(choose_checkpoint(catalog, {}).value().version, 40U);
}

}  // namespace
}  // namespace walrus::backup
