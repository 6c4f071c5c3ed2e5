#include "server/setting_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace walrus::server {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(MisspeltVariables, AreToldWithTheNameThatWasMeant) {
  const std::vector<std::pair<std::string, std::string>> names = {
      {"WALRUS_CLIENT_PROT", "WALRUS_CLIENT_PORT"},
      {"WALRUS_CLIENTPORT", "WALRUS_CLIENT_PORT"},
      {"WALRUS_LOG_LEVEL", "WALRUS_LOG"},
      {"walrus_node_id", "WALRUS_NODE_ID"},
      {"WALRUS_MAX_SEGMENT_ENTRY", "WALRUS_MAX_SEGMENT_ENTRIES"},
      {"WALRUS_CONFG", "WALRUS_CONFIG"},
      {"WALRUS_DATADIR", "WALRUS_DATA_DIR"},
      {"WALRUS_MONITOR_CHEK_MS", "WALRUS_MONITOR_CHECK_MS"}};
  for (const auto& [written, meant] : names) {
    EXPECT_THAT(misspelt_variables({written}), ElementsAre(HasSubstr("did you mean " + meant + "?"))) << written;
  }
}

TEST(MisspeltVariables, StopANodeThatWouldBeLessSecure) {
  for (const char* name : {"WALRUS_ADMIN_USR", "WALRUS_REQUIRE_LOGINS", "walrus_tls_cert"}) {
    EXPECT_FALSE(check_misspelt_protection({name})) << name;
  }
  EXPECT_TRUE(
      check_misspelt_protection({"WALRUS_ADMIN_USR", "WALRUS_ADMIN_USER", "WALRUS_CLIENT_PROT", "WALRUS_USER"}));
}

TEST(MisspeltVariables, AreNoneOfThoseThatAreRightOrBelongToOthers) {
  std::vector<std::string> names = {"WALRUS_CONFIG", "PATH", "CLIENT_PORT", "RUST_LOG"};
  for (const Setting& setting : settings()) names.push_back(setting.variable);
  for (const char* name : {"MAX_SEGMENT_BYTES",
                           "RETENTION_GENERATIONS",
                           "RPC_TIMEOUT_MS",
                           "INSTANCE_KEY",
                           "QUIET",
                           "BACKEND",
                           "DURATION",
                           "THREADS",
                           "BATCH_SIZE",
                           "CSV",
                           "READ_DURATION",
                           "WRITE_DURATION",
                           "ADDR",
                           "BUILD_DIR",
                           "CLI",
                           "COMPILER_LAUNCHER",
                           "JOBS",
                           "NO_DEPS",
                           "PROGRAM",
                           "RUN_CLIENT_PORT",
                           "RUN_DATA",
                           "RUN_RAFT_PORT",
                           "TEST_JOBS",
                           "TEST_KEEP",
                           "TEST_SEED",
                           "TEST_SHARDS",
                           "PORT",
                           "SERVICE_HOST",
                           "SERVICE_PORT",
                           "PORT_6000_TCP_ADDR",
                           "CLIENT_SERVICE_PORT",
                           "CLIENT_PORT_9091_TCP",
                           "CLIENT_PORT_9091_TCP_PORT"}) {
    names.push_back("WALRUS_" + std::string(name));
  }
  EXPECT_THAT(misspelt_variables(names), IsEmpty());
}

}  // namespace
}  // namespace walrus::server
