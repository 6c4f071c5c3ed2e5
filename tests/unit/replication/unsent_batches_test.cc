#include "replication/unsent_batches.h"

#include <gtest/gtest.h>

#include <string>

namespace walrus::replication {
namespace {

SharedBytes filler_of(std::size_t bytes) { return SharedBytes(std::string(bytes, 'x')); }

TEST(UnsentBatches, GivesWholeBatchesInOrderAndAtLeastOne) {
  UnsentBatches::Budget of_all{.max_bytes = 1'000};
  UnsentBatches unsent(of_all);
  for (std::uint64_t i = 0; i < 4; ++i) unsent.add(filler_of(100 + i), Offset(i), Offset(i + 1));
  EXPECT_EQ(unsent.front_bytes(1), 100u);
  ASSERT_EQ(unsent.front_bytes(302), 201u);
  EXPECT_EQ(unsent.take(201).back().size(), 101u);
  EXPECT_EQ(of_all.bytes, 205u);
  EXPECT_EQ(unsent.take(unsent.front_bytes(1'000)).front().size(), 102u);
  EXPECT_TRUE(unsent.empty());
  EXPECT_EQ(of_all.bytes, 0u);
}

TEST(UnsentBatches, ShareTheirLimitAndNeverHaveAGap) {
  UnsentBatches::Budget of_all{.max_bytes = 1'000};
  UnsentBatches unsent(of_all);
  unsent.add(filler_of(10), Offset(0), Offset(1));
  {
    UnsentBatches other(of_all);
    other.add(filler_of(of_all.max_bytes - 10), Offset(0), Offset(1));
    unsent.add(filler_of(10), Offset(1), Offset(2));
    EXPECT_EQ(of_all.bytes, of_all.max_bytes);
  }
  unsent.add(filler_of(10), Offset(2), Offset(3));
  EXPECT_EQ(of_all.bytes, 10u);
}

}  // namespace
}  // namespace walrus::replication
