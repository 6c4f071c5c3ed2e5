// The settings of a real walrusd: as --check-config shows them, and as SIGHUP changes them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>

#include "tests/harness/node.h"

namespace walrus::test {
namespace {

using ::testing::ContainsRegex;

TEST(Settings, AreShownWithTheirSourcesAndNothingIsStarted) {
  const TempDir folder;
  const std::string file = folder.path() / "walrusd.toml";
  const std::string data = folder.path() / "data";
  std::ofstream(file) << "shards = 3\nclient-port = 7\n";
  const Finished checked =
      run({walrusd_path(), "--check-config", "--config", file, "--data-dir", data}, {}, {{"WALRUS_SHARDS", "2"}});
  EXPECT_EQ(checked.ended.code, 0);
  EXPECT_THAT(checked.output, ContainsRegex("shards +2 +WALRUS_SHARDS\n"));
  EXPECT_THAT(checked.output, ContainsRegex("client-port +7 +[^ ]*walrusd.toml line 2\n"));
  EXPECT_THAT(checked.output, ContainsRegex("data-dir +[^ ]+ +--data-dir\n"));
  EXPECT_THAT(checked.output, ContainsRegex("raft-port +6000 +default\n"));
  EXPECT_FALSE(std::filesystem::exists(data));
  EXPECT_EQ(run({walrusd_path(), "--check-config", "--tls-cert", file}).ended.code, 2);
}

TEST(Settings, ChangeAtSighupWhereTheyCan) {
  const TempDir folder;
  const std::string file = folder.path() / "walrusd.toml";
  std::ofstream(file) << "client-advertise-host = 'logs.example.org'\n";
  Node node({.data_dir = folder.path(), .flags = {"--config", file}});
  node.start_and_wait();
  EXPECT_THAT(node.request("NODES"), ::testing::HasSubstr(R"("client_address":"logs.example.org:)"));
  const auto reload = [&](const char* text, const char* line) {
    std::ofstream(file) << text;
    ::kill(node.pid(), SIGHUP);
    return eventually([&] { return node.errors().contains(line); });
  };
  const auto has_new_limit = [&] { return node.request("HELLO").contains(R"("max_frame_bytes":100,)"); };
  EXPECT_TRUE(reload("max-frame-bytes = 100\nfsync = never\n", "fsync is never from the next start on"));
  EXPECT_TRUE(eventually(has_new_limit));
  EXPECT_TRUE(reload("max-frame-bytes = many\n", "the settings stay as they are"));
  EXPECT_TRUE(has_new_limit());
  node.stop();
}

}  // namespace
}  // namespace walrus::test
