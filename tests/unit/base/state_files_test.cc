#include "base/state_files.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <fstream>
#include <map>
#include <string>

namespace walrus {
namespace {

TEST(StateFiles, AreFoundByTheirPaths) {
  for (const StateFileRow& row : state_files()) {
    if (row.name.starts_with(kWalRootPrefix) || row.name.find('<') != row.name.rfind('<')) continue;
    EXPECT_EQ(find_state_file(state_path("node", row.file, "12").substr(5)), &row) << row.name;
  }
  EXPECT_EQ(find_state_file("topics/17/producers.1"), &row_of(StateFile::kProducers));
  EXPECT_EQ(find_state_file("oidc_keys_k8s"), &row_of(StateFile::kNamedOidcKeys));
  for (const char* other : {"", "identity.new", "oidc_keys_", "oidc_keys_k8s.new", "shard_/promises",
                            "shard_x/promises", "witness/shard_", "topics/17/4.log", "shard_0/wal/000001.wal"}) {
    EXPECT_EQ(find_state_file(other), nullptr) << other;
  }
}

TEST(StateFiles, AreInTheManualWithTheirRepairs) {
  using enum StateFileRow::Repair;
  const std::map<StateFileRow::Repair, std::string> words{{kFromCopy, "restores it from its copy"},
                                                          {kFromMemory, "rewrites it"},
                                                          {kAsLastSeen, "rewrites it"},
                                                          {kRemove, "removes it"},
                                                          {kNone, "leaves it"}};
  std::map<std::string, std::string> wanted;
  for (const StateFileRow& row : state_files()) wanted[std::string(row.name)] = words.at(row.repair) + " |";

  std::map<std::string, std::string> documented;
  std::ifstream page(WALRUS_DOCS_DIR "/reference/files.md");
  std::string line;
  while (std::getline(page, line) && line != "## State files") {
  }
  while (std::getline(page, line)) {
    if (!line.starts_with("| `")) continue;
    for (std::size_t open = 2; open < line.find(" | ");) {
      const std::size_t close = line.find('`', open + 1);
      documented[line.substr(open + 1, close - open - 1)] = line.substr(line.rfind(" | ") + 3);
      open = line.find('`', close + 1);
    }
  }
  EXPECT_EQ(documented, wanted);
}

}  // namespace
}  // namespace walrus
