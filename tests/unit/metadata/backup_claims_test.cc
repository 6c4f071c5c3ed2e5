// Which reports of birth times show that a cluster runs on copies of its directories.
#include "metadata/state/backup/backup_claims.h"

#include <gtest/gtest.h>

#include "tests/unit/metadata/segments_fixture.h"

namespace walrus::metadata {
namespace {

class BucketDirectories : public SegmentsFixture {
 protected:
  BucketDirectories() { upgrade_to(level_of(Feature::kBucketClaims)); }

  void report(std::uint64_t node, std::int64_t born_ns) {
    Command command;
    NodeDirectory& directory = *command.mutable_change_backup()->mutable_directory();
    directory.set_node_id(node);
    directory.set_incarnation(incarnation(node));
    directory.set_born_ns(born_ns);
    ASSERT_TRUE(apply(command));
  }
  /// Nodes 1 and 2 were born at 10; node 4 has not reported yet.
  void form(std::int64_t third_born_ns) {
    report(1, 10);
    report(2, 10);
    report(3, third_born_ns);
    report(1, 10);
  }
  bool on_copies() { return runs_on_copies(*state_.view()); }
  bool waits(std::uint64_t node, std::int64_t born_ns) {
    return may_run_on_copies(*state_.view(), NodeId(node), born_ns);
  }
};

TEST_F(BucketDirectories, ANodeInItsPlaceShowsThatTheOthersWereMoved) {
  form(10);
  report(1, 20);
  report(2, 20);
  EXPECT_FALSE(on_copies());
  EXPECT_TRUE(waits(1, 20));
  report(3, 10);
  set_state(3, NodeState::kDown);
  EXPECT_FALSE(on_copies() || waits(1, 20));
}

TEST_F(BucketDirectories, ANewNodeProvesNothingWheneverItReports) {
  form(10);
  set_state(3, NodeState::kDown);
  report(4, 20);
  report(4, 20);
  EXPECT_TRUE(waits(4, 20));
  report(1, 20);
  report(2, 20);
  report(5, 20);
  for (const std::uint64_t node : {4U, 5U}) report(node, 20);
  EXPECT_TRUE(on_copies() && waits(4, 20) && waits(5, 20));
}

TEST_F(BucketDirectories, ANewNodeOfTheOriginalBecomesAWitness) {
  form(10);
  report(4, 20);
  report(2, 10);
  EXPECT_FALSE(waits(4, 20));
  for (const std::uint64_t node : {1U, 2U, 3U}) report(node, 30);
  EXPECT_FALSE(on_copies());
}

TEST_F(BucketDirectories, AnUnknownBirthTimeProvesNothing) {
  form(0);
  report(1, 20);
  report(2, 20);
  report(3, 0);
  EXPECT_TRUE(on_copies() && waits(3, 0));
  report(3, 20);
  report(3, 20);
  EXPECT_TRUE(on_copies()) << "nor does the first one that is known";
}

}  // namespace
}  // namespace walrus::metadata
