#include "server/sized_settings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "server/file_budget.h"

namespace walrus::server {
namespace {

using limits::kMiB;
using testing::ElementsAre;
using testing::HasSubstr;

Config sized(ProcessLimits granted, Config config = {}, const std::set<std::string>& given = {}) {
  size_settings(config, granted, [&](const char* name) { return given.contains(name); });
  return config;
}

TEST(SizedSettings, FollowTheProcessorsAndTheMemory) {
  const Config large = sized({64, 65'536 * kMiB});
  EXPECT_EQ(large.shards, 8U);
  EXPECT_EQ(large.metadata_bytes, limits::kMetadataBytes);
  EXPECT_EQ(large.cleaner_map_bytes, limits::kKeyMapBytes);
  EXPECT_EQ(large.max_connections, limits::kMaxConnections);
  const Config small = sized({64, 768 * kMiB});
  EXPECT_EQ(small.shards, 2U);
  EXPECT_EQ(small.metadata_bytes, 36 * kMiB);
  EXPECT_LT(sized({64, 768 * kMiB}, {.tls_certificate = "node.crt"}).max_connections, small.max_connections / 2);
  EXPECT_TRUE(large.warnings.empty() && small.warnings.empty());
}

TEST(SizedSettings, AGivenMemoryReplacesThatOfTheMachine) {
  const Config given = sized({64, 65'536 * kMiB}, {.memory_bytes = 768 * kMiB}, {"memory-bytes"});
  EXPECT_EQ(given.memory, sized({64, 768 * kMiB}).memory);
  EXPECT_THAT(sized({2, 512 * kMiB}, given, {"memory-bytes"}).warnings, ElementsAre(HasSubstr("may have only 512")));
}

TEST(SizedSettings, AGivenSettingKeepsItsEffect) {
  const Config config = sized({2, 256 * kMiB}, {.metadata_bytes = 100 * kMiB}, {"metadata-bytes"});
  EXPECT_EQ(config.metadata_bytes, 100 * kMiB);
  EXPECT_EQ(config.memory.writes, sized({2, 256 * kMiB}).memory.writes);
  EXPECT_THAT(config.warnings, ElementsAre(HasSubstr("with --metadata-bytes 104857600, the node may use 523 MiB")));
}

TEST(SizedSettings, NameTheMinimum) {
  EXPECT_THAT(sized({2, 64 * kMiB}).warnings, ElementsAre(HasSubstr("the minimum is 128 MiB")));
  EXPECT_THAT(sized({2, 256 * kMiB}, {.shards = 4}, {"shards"}).warnings,
              ElementsAre(HasSubstr("the minimum is 320 MiB")));
}

TEST(FileBudget, LeavesFilesForTheLogsAndForOtherNodes) {
  for (std::size_t files = 1'024; files <= 1 << 20; files += files / 7) {
    const FileBudget budget = divide_files(files, 2);
    EXPECT_LE(budget.clients + budget.http_clients + 2 * budget.refused + files / 4 + files / 16 + 256, files);
  }
  EXPECT_GE(divide_files(32'768, limits::kMaxShards).clients, limits::kMaxConnections);
}

}  // namespace
}  // namespace walrus::server
