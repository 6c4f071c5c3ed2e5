#include "base/problems.h"

#include <gmock/gmock.h>

#include <string>

namespace walrus {
namespace {

TEST(Problems, PartitionsWithOneCauseAreOneProblemThatNamesTheFirst) {
  Problems problems;
  for (int i = 0; i < 12; ++i) problems.add(ProblemKind::kUnwritable, std::to_string(i), "no space", "Add some.");
  problems.add(ProblemKind::kUnwritable, "3", "no space", "Add some.");
  ASSERT_THAT(problems.list(), testing::SizeIs(1));
  EXPECT_EQ(problems.list()[0].text(),
            "12 partitions cannot be written to (0, 1, 2, 3, 4, 5, 6, 7, 8, 9, and others): no space");
}

TEST(Problems, ShardsThatAreOverloadedNameOneResourceAndAllWriters) {
  Problems problems;
  problems.add({.kind = ProblemKind::kOverloaded, .cause = "links", .writers = {{"a", 1e6}}, .fullness = 0.3});
  problems.add({.kind = ProblemKind::kOverloaded, .cause = "disk", .writers = {{"a", 1e6}}, .fullness = 0.9});
  problems.add({.kind = ProblemKind::kOverloaded, .cause = "others", .writers = {{"b", 1e6}}, .fullness = 0.25});
  ASSERT_THAT(problems.list(), testing::SizeIs(1));
  EXPECT_EQ(problems.list()[0].text(), "disk. The heaviest: a, 2.00 MB/s; b, 1.00 MB/s");
}

TEST(Problems, HiddenNamesStillCount) {
  Problems problems;
  problems.add(ProblemKind::kUnreadable, "secret", "damage", "Trim it.");
  problems.keep_names_if([](std::string_view) { return false; });
  Problems merged;
  merged.add(problems);
  EXPECT_EQ(merged.list().at(0).text(), "1 partition cannot be read in full: damage");
  EXPECT_EQ(merged.count(ProblemKind::kUnreadable), 1U);
}

TEST(Problems, CausesThatAreMergedDoNotShareTheAdviceForOne) {
  Problems problems;
  for (int i = 0; i < 20; ++i) problems.add(ProblemKind::kUnreadable, std::to_string(i), std::to_string(i), "Trim.");
  EXPECT_GT(problems.list().back().partitions.count, 1U);
  EXPECT_NE(problems.list().back().advice, "Trim.");
}

TEST(Problems, APartitionWithSeveralCausesCountsOnce) {
  Problems problems;
  for (int i = 0; i < 100; ++i) problems.add(ProblemKind::kUnreadable, std::to_string(i / 2), std::to_string(i), "");
  EXPECT_EQ(problems.list().back().partitions.count, 47U);
}

TEST(Problems, AnyNumberOfCausesTakesBoundedSpaceAndLosesNoCount) {
  Problems problems;
  for (int i = 0; i < 1'000; ++i) problems.add(ProblemKind::kUnreadable, std::to_string(i), std::to_string(i), "");
  problems.add({ProblemKind::kDiskFull, "its disk is full", ""});
  EXPECT_THAT(problems.list(), testing::SizeIs(Problems::kMaxCausesOfKind + 1));
  EXPECT_EQ(problems.count(ProblemKind::kUnreadable), 1'000U);
  EXPECT_EQ(problems.count(ProblemKind::kDiskFull), 1U);
  EXPECT_EQ(problems.count(ProblemKind::kUnwritable), 0U);
}

}  // namespace
}  // namespace walrus
