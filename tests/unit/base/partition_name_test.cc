#include "base/partition_name.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "base/name_hash.h"

namespace walrus {
namespace {

/// The partitions on the busiest shard, of those with the indexes `first`, `first + step`, … below `count`.
std::uint32_t busiest(const std::string& topic, std::uint32_t shards, std::uint32_t count, std::uint32_t first = 0,
                      std::uint32_t step = 1) {
  std::vector<std::uint32_t> counts(shards);
  for (std::uint32_t index = first; index < count; index += step) {
    ++counts.at(shard_of_name(partition_name(topic, index), shards));
  }
  return std::ranges::max(counts);
}

std::uint32_t share(std::uint32_t count, std::uint32_t among) { return (count + among - 1) / among; }

TEST(ShardOfName, SpreadsTheTopicsPartitionsEvenlyForEveryCount) {
  for (std::uint32_t shards = 1; shards <= 32; ++shards) {
    for (std::uint32_t count = 1; count <= 130; ++count) {
      ASSERT_EQ(busiest("topic" + std::to_string(count), shards, count), share(count, shards))
          << shards << " " << count;
    }
  }
}

TEST(ShardOfName, SpreadsWhatEachOfThreeNodesLeadsEvenly) {
  for (std::uint32_t shards = 1; shards <= 16; ++shards) {
    for (std::uint32_t count = 3; count <= 130; ++count) {
      for (std::uint32_t node = 0; node < 3; ++node) {
        ASSERT_EQ(busiest("logs", shards, count, node, 3), share(share(count - node, 3), shards))
            << shards << " " << count;
      }
    }
  }
}

TEST(ShardOfName, NoCountOfNodesKeepsANodesLeadersOnFewShards) {
  for (std::uint32_t shards = 1; shards <= 8; ++shards) {
    for (std::uint32_t nodes = 2; nodes <= 9; ++nodes) {
      const std::uint32_t count = 3 * shards * shards * nodes;
      for (std::uint32_t node = 0; node < nodes; ++node) {
        EXPECT_LE(busiest("logs", shards, count, node, nodes), 2 * share(count / nodes, shards))
            << shards << " " << nodes;
      }
    }
  }
}

TEST(ShardOfName, KeepsOtherNamesWhereEarlierVersionsHaveThem) {
  for (const std::string name : {"logs", "billing", "a#b", "#1", "a#01"}) {
    EXPECT_EQ(shard_of_name(name, 8), name_hash(name) % 8) << name;
  }
}

}  // namespace
}  // namespace walrus
