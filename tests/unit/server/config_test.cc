#include "server/config.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <unistd.h>
#include <vector>

#include "base/version.h"

namespace walrus::server {
namespace {

using ::testing::HasSubstr;
using Variables = std::map<std::string, std::string>;

Result<std::variant<Config, Information>> read(const std::vector<std::string>& arguments,
                                               const Variables& variables = {}) {
  return read_config(arguments, [&](const std::string& name) -> std::optional<std::string> {
    const auto found = variables.find(name);
    if (found == variables.end()) return std::nullopt;
    return found->second;
  });
}

Config config(const std::vector<std::string>& arguments, const Variables& variables = {}) {
  auto told = read(arguments, variables);
  EXPECT_TRUE(told) << told.error().detail;
  return told ? std::get<Config>(*told) : Config();
}

std::string error(const std::vector<std::string>& arguments, const Variables& variables = {}) {
  const auto told = read(arguments, variables);
  return told ? "(accepted)" : told.error().detail;
}

TEST(Config, ASwitchCanBeTurnedOffWhereTheEnvironmentHasTurnedItOn) {
  const Variables on = {{"WALRUS_DISABLE_IO_URING", "1"}};
  EXPECT_FALSE(config({}, on).use_io_uring);
  EXPECT_TRUE(config({"--disable-io-uring=false"}, on).use_io_uring);
}

class ConfigFile : public testing::Test {
 public:
  ConfigFile() {
    char name[] = "/tmp/walrus_config_XXXXXX";
    const int descriptor = ::mkstemp(name);
    EXPECT_GE(descriptor, 0);
    ::close(descriptor);
    path_ = name;
  }
  ~ConfigFile() override { std::remove(path_.c_str()); }

 protected:
  void write(const std::string& text) { std::ofstream(path_) << text; }

  std::string path_;
};

TEST_F(ConfigFile, KeepsItsProtectionAgainstAnEmptyVariable) {
  write("require-login = true\n");
  EXPECT_THAT(error({"--config", path_}, {{"WALRUS_REQUIRE_LOGIN", ""}}), HasSubstr("would override"));
  EXPECT_FALSE(config({"--config", path_}, {{"WALRUS_REQUIRE_LOGIN", "false"}}).require_login);
  EXPECT_FALSE(config({}, {{"WALRUS_REQUIRE_LOGIN", ""}}).require_login);
  EXPECT_THAT(error({}, {{"WALRUS_ADMIN_USER_FILE", ""}}), HasSubstr("names no administrator"));
  EXPECT_EQ(config({}, {{"WALRUS_ADMIN_USER_FILE", ""}, {"WALRUS_ADMIN_USER", "a:b"}}).admin_user, "a:b");
}

TEST(Config, HasTheDocumentedDefaults) {
  const Config defaults = config({});
  EXPECT_EQ(defaults.node_id, NodeId(1));
  EXPECT_EQ(defaults.data_dir, "./data");
  EXPECT_EQ(defaults.raft_host, "127.0.0.1");
  EXPECT_EQ(defaults.raft_port, 6000);
  EXPECT_EQ(defaults.advertised_host(), "127.0.0.1");
  EXPECT_EQ(defaults.client_host, "127.0.0.1");
  EXPECT_EQ(defaults.client_port, 8080);
  EXPECT_TRUE(defaults.join.empty());
  EXPECT_EQ(defaults.max_frame_bytes, 65536u);
  EXPECT_EQ(defaults.max_segment_entries, 1'000'000u);
  EXPECT_EQ(defaults.monitor_interval, std::chrono::milliseconds(10'000));
  EXPECT_TRUE(defaults.use_io_uring);
  EXPECT_GE(defaults.shards, 1u);
  EXPECT_LE(defaults.shards, limits::kMaxShards);
  EXPECT_EQ(defaults.node_directory(), "./data/node_1");
}

TEST(Config, TakesEveryFlag) {
  const Config told = config({"--node-id",
                              "7",
                              "--data-dir",
                              "/d",
                              "--raft-port",
                              "6001",
                              "--raft-host",
                              "0.0.0.0",
                              "--raft-advertise-host",
                              "me",
                              "--client-port=9091",
                              "--client-host",
                              "::1",
                              "--join",
                              "a:1",
                              "--initial-peer",
                              "b:2",
                              "--initial-peer",
                              "[::1]:3",
                              "--log-file",
                              "/l",
                              "--shards",
                              "2",
                              "--max-frame-bytes",
                              "1000",
                              "--max-segment-entries",
                              "10",
                              "--monitor-check-ms",
                              "5",
                              "--disable-io-uring",
                              "--log-level",
                              "debug",
                              "--admin-port",
                              "9",
                              "--max-connections",
                              "3",
                              "--election-timeout-ms",
                              "1000"});
  EXPECT_EQ(told.node_id, NodeId(7));
  EXPECT_EQ(told.data_dir, "/d");
  EXPECT_EQ(told.raft_port, 6001);
  EXPECT_EQ(told.raft_host, "0.0.0.0");
  EXPECT_EQ(told.advertised_host(), "me");
  EXPECT_EQ(told.client_port, 9091);
  EXPECT_EQ(told.client_host, "::1");
  EXPECT_EQ(told.join, (std::vector<std::string>{"a:1", "b:2", "[::1]:3"}));
  EXPECT_EQ(told.log_file, "/l");
  EXPECT_EQ(told.shards, 2u);
  EXPECT_EQ(told.max_frame_bytes, 1000u);
  EXPECT_EQ(told.max_segment_entries, 10u);
  EXPECT_EQ(told.monitor_interval, std::chrono::milliseconds(5));
  EXPECT_FALSE(told.use_io_uring);
  EXPECT_EQ(told.log_level, log::Level::kDebug);
  EXPECT_EQ(told.admin_port, 9);
  EXPECT_EQ(told.max_connections, 3u);
  EXPECT_EQ(told.election_timeout, std::chrono::milliseconds(1000));
}

TEST(Config, TellsKafkaClientsAnAddressThatTheyCanReach) {
  EXPECT_EQ(config({"--kafka-port", "9092"}).advertised_kafka_address(), "127.0.0.1:9092");
  EXPECT_EQ(config({"--kafka-port", "9092", "--kafka-host", "::1"}).advertised_kafka_address(), "[::1]:9092");
  const Config all = config({"--kafka-port", "9092", "--kafka-host", "0.0.0.0", "--kafka-advertise", "host1"});
  EXPECT_EQ(all.advertised_kafka_address(), "host1:9092");
  const Config mapped = config({"--kafka-port", "9092", "--kafka-advertise", "host1:19092"});
  EXPECT_EQ(mapped.advertised_kafka_address(), "host1:19092");
  EXPECT_THAT(error({"--kafka-port", "9092", "--kafka-host", "0.0.0.0"}), HasSubstr("--kafka-advertise"));
  EXPECT_THAT(error({"--kafka-advertise", "host1:none"}), HasSubstr("HOST:PORT"));
  EXPECT_THAT(error({"--kafka-port", "9092", "--node-id", "3000000000"}), HasSubstr("--node-id"));
}

TEST(Config, TakesEverySettingFromTheEnvironment) {
  const Config told = config({}, {{"WALRUS_NODE_ID", "7"},
                                  {"WALRUS_CLIENT_PORT", "9091"},
                                  {"WALRUS_JOIN", "a:1,b:2"},
                                  {"WALRUS_MAX_SEGMENT_ENTRIES", "10"},
                                  {"WALRUS_MONITOR_CHECK_MS", "5"},
                                  {"WALRUS_DISABLE_IO_URING", "1"},
                                  {"WALRUS_LOG", "error"}});
  EXPECT_EQ(told.node_id, NodeId(7));
  EXPECT_EQ(told.client_port, 9091);
  EXPECT_EQ(told.join, (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_EQ(told.max_segment_entries, 10u);
  EXPECT_EQ(told.monitor_interval, std::chrono::milliseconds(5));
  EXPECT_FALSE(told.use_io_uring);
  EXPECT_EQ(told.log_level, log::Level::kError);
  EXPECT_TRUE(config({}, {{"WALRUS_DISABLE_IO_URING", "0"}}).use_io_uring);
}

TEST_F(ConfigFile, TakesEverySettingFromTheFile) {
  write(
      "# a node\nnode-id = 7\ndata-dir = \"/d e\"  # with a blank\njoin = [\"a:1\", 'b:2']\n\ndisable-io-uring = "
      "true\n");
  for (const Config& told : {config({"--config", path_}), config({}, {{"WALRUS_CONFIG", path_}})}) {
    EXPECT_EQ(told.node_id, NodeId(7));
    EXPECT_EQ(told.data_dir, "/d e");
    EXPECT_EQ(told.join, (std::vector<std::string>{"a:1", "b:2"}));
    EXPECT_FALSE(told.use_io_uring);
  }
}

TEST_F(ConfigFile, TheFlagWinsOverTheEnvironmentOverTheFile) {
  write("shards = 1\nmax-frame-bytes = 1000\nnode-id = 5\n");
  const Config told =
      config({"--config", path_, "--shards", "3"}, {{"WALRUS_SHARDS", "2"}, {"WALRUS_MAX_FRAME_BYTES", "2000"}});
  EXPECT_EQ(told.shards, 3u);
  EXPECT_EQ(told.max_frame_bytes, 2000u);
  EXPECT_EQ(told.node_id, NodeId(5));
}

TEST_F(ConfigFile, WhatIsWrongIsNamedByItsSource) {
  EXPECT_THAT(error({"--client-port", "65536"}), HasSubstr("--client-port: '65536' is not a whole number 0 to 65535"));
  EXPECT_THAT(error({}, {{"WALRUS_CLIENT_PORT", "x"}}), HasSubstr("WALRUS_CLIENT_PORT: 'x'"));
  write("\n\nclient-port = -1\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr(path_ + " line 3: client-port: '-1'"));
  write("client-port 1\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr(path_ + " line 1"));
  write("clientport = 1\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr("line 1: clientport: no such setting"));
  write("shards = 1\nshards = 2\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr("line 2: shards: given twice"));
  write("shards = [1, 2]\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr("takes one value"));
  EXPECT_THAT(error({"--config", "/no/such/file"}), HasSubstr("/no/such/file"));
}

TEST_F(ConfigFile, TakesNamesAsVariablesAreWrittenAndSuggestsNearOnes) {
  write("WALRUS_CLIENT_PORT='9091'\nnode_id = 3\nLog-Level = INFO\nmax-segment-entries = 2_000_000\n");
  const Config told = config({"--config", path_});
  EXPECT_EQ(told.client_port, 9091);
  EXPECT_EQ(told.node_id, NodeId(3));
  EXPECT_EQ(told.log_level, log::Level::kInfo);
  EXPECT_EQ(told.max_segment_entries, 2'000'000u);
  write("node-id = 1\nclient-prot = 1\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr("line 2: client-prot: no such setting; did you mean client-port?"));
  write("node-id = 1\nNODE_ID = 2\n");
  EXPECT_THAT(error({"--config", path_}), HasSubstr("line 2: NODE_ID: given twice"));
}

TEST_F(ConfigFile, ADirectoryAndAFileThatCannotBeOneAreRefusedWithTheCause) {
  EXPECT_THAT(error({"--config", "/tmp"}), HasSubstr("/tmp: is a directory"));
  EXPECT_THAT(error({"--config", "/dev/zero"}), HasSubstr("/dev/zero: is too long"));
  EXPECT_EQ(config({}, {{"WALRUS_CONFIG", ""}}).node_id, NodeId(1)) << "an empty variable names no file";
}

TEST_F(ConfigFile, ThatIsEmptyOrInACodePageIsTakenWithAWarning) {
  write("");
  EXPECT_THAT(config({"--config", path_}).warnings, testing::ElementsAre(HasSubstr("has no settings")));
  write("data-dir = \"/caf\xE9\"\n");
  const Config told = config({"--config", path_});
  EXPECT_EQ(told.data_dir, "/caf\xE9");
  EXPECT_THAT(told.warnings, testing::ElementsAre(HasSubstr("line 1: data-dir: is not UTF-8")));
}

/// A folder with the data of node 1 in `name`, and a file that names it.
class FormerDirectory : public ConfigFile {
 public:
  ~FormerDirectory() override { std::filesystem::remove_all(folder_); }

 protected:
  void store_data_in(const std::string& name) { std::filesystem::create_directories(folder_ + "/" + name + "/node_1"); }

  const std::string folder_ = path_ + ".data";
};

TEST_F(FormerDirectory, IsKeptWhereVersion01HasReadItsNameInAnotherWay) {
  write("data-dir = \"" + folder_ + "/caf\\u00e9\"\n");
  EXPECT_EQ(config({"--config", path_}).data_dir, folder_ + "/caf\xC3\xA9");
  store_data_in("cafu00e9");
  const Config told = config({"--config", path_});
  EXPECT_EQ(told.data_dir, folder_ + "/cafu00e9");
  EXPECT_THAT(told.warnings, testing::ElementsAre(HasSubstr("data lies in " + folder_ + "/cafu00e9")));
  store_data_in("caf\xC3\xA9");
  EXPECT_EQ(config({"--config", path_}).data_dir, folder_ + "/caf\xC3\xA9");
}

TEST(Config, TakesVariablesWithTheQuotesAndLineEndsOfTheirFile) {
  const Config told = config({}, {{"WALRUS_CLIENT_PORT", "\"9091\""},
                                  {"WALRUS_RAFT_PORT", "'6001'\r"},
                                  {"WALRUS_DATA_DIR", "\"/srv/wal rus\""},
                                  {"WALRUS_JOIN", "\"a:1, b:2\""}});
  EXPECT_EQ(told.client_port, 9091);
  EXPECT_EQ(told.raft_port, 6001);
  EXPECT_EQ(told.data_dir, "/srv/wal rus");
  EXPECT_EQ(told.join, (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_THAT(error({}, {{"WALRUS_CLIENT_PORT", "tcp://10.96.0.7:8080"}}), HasSubstr("enableServiceLinks"));
}

TEST(Config, AdvertisesTheRaftPortUnlessAnotherIsGiven) {
  EXPECT_EQ(config({}).peer_address(6001), "127.0.0.1:6001");
  EXPECT_EQ(config({"--raft-advertise-port", "7000"}).peer_address(6001), "127.0.0.1:7000");
}

TEST(Config, TakesAddressesThatWereCopiedWithTheirScheme) {
  EXPECT_EQ(config({"--join", "a:1, b:2", "--join", "c:3"}).join, (std::vector<std::string>{"a:1", "b:2", "c:3"}));
  EXPECT_EQ(config({"--join", "http://host:6000/"}).join, std::vector<std::string>{"host:6000"});
  EXPECT_EQ(config({"--join", "TCP://[::1]:6000"}).join, std::vector<std::string>{"[::1]:6000"});
  EXPECT_EQ(config({"--raft-host", "[::1]"}).raft_host, "::1");
  EXPECT_EQ(config({"--raft-advertise-host", "http://host1/"}).raft_advertise_host, "host1");
  for (const auto join : {"https://host:6000", "http://host:6000/path", "http://host", "http://me@host:x/"}) {
    EXPECT_THAT(error({"--join", join}), HasSubstr("is not HOST:PORT")) << join;
  }
  EXPECT_THAT(error({"--client-host", "host1:9091"}), HasSubstr("--client-port"));
}

TEST(Config, TakesWordsInAnyCase) {
  const Config told = config({"--log-level", "WARN", "--fsync", "Never"}, {{"WALRUS_DISABLE_IO_URING", "False"}});
  EXPECT_EQ(told.log_level, log::Level::kWarn);
  EXPECT_EQ(told.fsync.kind, SyncPolicy::Kind::kNever);
  EXPECT_TRUE(told.use_io_uring);
  EXPECT_TRUE(config({"--bare-json"}).bare_json);
  EXPECT_FALSE(config({}, {{"WALRUS_BARE_JSON", "no"}}).bare_json);
}

TEST(Config, TakesTheFlagsOfTheFirstWalrus) { EXPECT_EQ(config({"--port", "9091"}).client_port, 9091); }

TEST(Config, BadFlagsAreRefusedByName) {
  const std::vector<std::vector<std::string>> bad = {
      {"--node-id", "0"}, {"--node-id", "one"},    {"--raft-port", ""},        {"--shards", "0"},
      {"--shards", "99"}, {"--no-such-flag"},      {"--max-frame-bytes", "0"}, {"--client-port"},
      {"--data-dir", ""}, {"--client-port", "1 "}, {"--log-level", "x"},       {"--max-segment-entries", "0"}};
  for (const auto& arguments : bad) EXPECT_THAT(error(arguments), HasSubstr(arguments[0]));
  EXPECT_THAT(error({"--shards", "1", "--shards", "2"}), HasSubstr("--shards"));
  EXPECT_THAT(error({"stray"}), HasSubstr("stray"));
  EXPECT_THAT(error({"--raft-host", "0.0.0.0"}), HasSubstr("--raft-advertise-host"));
  for (const auto join : {"nonsense", "127.0.0.1", ":6001", "h:", "h:x", "h:0", "h:70000", "a b:6001", "::1:5", ""}) {
    EXPECT_THAT(error({"--join", join}), HasSubstr("--join")) << join;
  }
}

TEST(Config, HelpAndVersionAreInformation) {
  const auto help = read({"--help"});
  ASSERT_TRUE(help);
  const std::string text = std::get<Information>(*help).text;
  for (const auto part :
       {"--node-id", "--raft-port", "6000", "8080", "./data", "WALRUS_MAX_SEGMENT_ENTRIES", "--config"}) {
    EXPECT_THAT(text, HasSubstr(part));
  }
  EXPECT_EQ(std::get<Information>(read({"--version"}).value()).text, "walrusd " + software_version() + "\n");
}

}  // namespace
}  // namespace walrus::server
