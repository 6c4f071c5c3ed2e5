#include "producers/producer_snapshot.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>

#include "tests/golden/hex_of.h"
#include "tests/golden/read_golden.h"

namespace walrus::producers {
namespace {

TEST(StoredProducerSnapshot, HasTheGoldenBytes) {
  const ProducerStamp batch{ProducerId(kFirstKafkaProducerId + 5), 1, 4};
  ProducerSnapshot snapshot{{SegmentId(3), Offset(100), Offset(112)}, ProducerTable(9)};
  snapshot.table.note(batch, 2, Offset(110), 0, {}, 1000);
  snapshot.table.transactions().note_batch(batch.id, Offset(110));
  const std::string golden = read_golden("producers/snapshot_v1");
  EXPECT_EQ(hex_of(snapshot.encode(PartitionId(7), io::TimePoint(std::chrono::seconds(3)))), hex_of(golden));
  auto read = ProducerSnapshot::decode(golden, PartitionId(7), {});
  ASSERT_TRUE(read);
  EXPECT_EQ(read->end, snapshot.end);
  EXPECT_EQ(*read->table.check(batch, 2, 0), Offset(110));
  EXPECT_EQ(read->table.transactions().open(batch.id), Offset(110));
}

TEST(StoredProducerSnapshot, IsRefusedIfCutOrChangedOrOfAnotherPartition) {
  const std::string golden = read_golden("producers/snapshot_v1");
  EXPECT_FALSE(ProducerSnapshot::decode(golden, PartitionId(8), {}));
  for (std::size_t at = 0; at < golden.size(); ++at) {
    std::string changed = golden;
    changed[at] ^= 1;
    EXPECT_FALSE(ProducerSnapshot::decode(changed, PartitionId(7), {})) << at;
    EXPECT_FALSE(ProducerSnapshot::decode(golden.substr(0, at), PartitionId(7), {})) << at;
  }
}

}  // namespace
}  // namespace walrus::producers
