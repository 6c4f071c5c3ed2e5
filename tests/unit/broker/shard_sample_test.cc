// The sample of a shard's open segments, which comes in pages.
#include "broker/shard_sample.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/unit/broker/broker_fixture.h"

namespace walrus::broker {
namespace {

class ShardSampleTest : public BrokerTest {
 protected:
  ShardSampleTest() : BrokerTest(1) {}
};

TEST_F(ShardSampleTest, ThePagesHaveEachLeaderOnce) {
  constexpr std::size_t kTopics = 1'200;
  for (std::size_t i = 0; i < kTopics; ++i) put(1, create(std::to_string(i))->name, "record");
  settle();
  std::set<PartitionId> seen;
  std::size_t page = 0;
  do {
    const ShardSample sample = take_sample(node(1).broker, {}, NodeId(1), page);
    EXPECT_LT(sample.segments.size(), kTopics);
    for (const OpenSegment& segment : sample.segments) {
      EXPECT_TRUE(seen.insert(segment.partition).second);
      EXPECT_EQ(segment.end, Offset(1));
    }
    page = sample.next_page;
  } while (page != 0);
  EXPECT_EQ(seen.size(), kTopics);
}

}  // namespace
}  // namespace walrus::broker
