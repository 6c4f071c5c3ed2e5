#include "server/setting_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

namespace walrus::server {
namespace {

using ::testing::HasSubstr;

std::string refusal_of(const std::vector<std::string>& names) {
  const Status checked = check_variables(names);
  return checked ? "" : checked.error().detail;
}

TEST(UnknownVariables, AreRefusedWithTheNameThatWasMeant) {
  const std::vector<std::pair<std::string, std::string>> names = {
      {"WALRUS_CLIENT_PROT", "WALRUS_CLIENT_PORT"},
      {"WALRUS_CLIENTPORT", "WALRUS_CLIENT_PORT"},
      {"WALRUS_LOG_LEVEL", "WALRUS_LOG"},
      {"walrus_node_id", "WALRUS_NODE_ID"},
      {"WALRUS_MAX_SEGMENT_ENTRY", "WALRUS_MAX_SEGMENT_ENTRIES"},
      {"WALRUS_CONFG", "WALRUS_CONFIG"},
      {"WALRUS_DATADIR", "WALRUS_DATA_DIR"},
      {"WALRUS_MONITOR_CHEK_MS", "WALRUS_MONITOR_CHECK_MS"},
      {"WALRUS_ADMIN_USR", "WALRUS_ADMIN_USER"},
      {"WALRUS_REQUIRE_LOGINS", "WALRUS_REQUIRE_LOGIN"},
      {"WALRUS_CONFIG_FILE", "WALRUS_CONFIG"},
      {"WALRUS_TLS_CERT_FILE", "WALRUS_TLS_CERT"},
      {"WALRUS_BUCKET_URL", "WALRUS_BUCKET"},
      {"WALRUS_JOINS", "WALRUS_JOIN"},
      {"WALRUS_TEST_COPI", "WALRUS_TEST_COPY"}};
  for (const auto& [written, meant] : names) {
    EXPECT_THAT(refusal_of({written}), HasSubstr(written + ": no such variable; did you mean " + meant + "?"));
  }
}

TEST(UnknownVariables, AreAllNamedEvenIfTheyResembleNothing) {
  const std::string refusal = refusal_of({"WALRUS_ADMIN_PASSWORD", "PATH", "WALRUS_RPC_TIMEOUT_MS", "WALRUS_"});
  EXPECT_THAT(refusal, HasSubstr("WALRUS_ADMIN_PASSWORD: no such variable; the first administrator is"));
  EXPECT_THAT(refusal, HasSubstr("WALRUS_RPC_TIMEOUT_MS: no such variable"));
  EXPECT_THAT(refusal, HasSubstr("WALRUS_: no such variable"));
}

TEST(UnknownVariables, AreNoneOfThoseThatAreRightOrBelongToOtherPrograms) {
  std::vector<std::string> names = {"WALRUS_CONFIG", "WALRUS_JOIN_TOKEN", "PATH", "CLIENT_PORT", "RUST_LOG"};
  for (const Setting& setting : settings()) names.push_back(setting.variable);
  for (const char* name : {"ADDR", "USER", "PASSWORD", "BUILD_DIR", "CLI", "JOBS", "NO_DEPS", "RUN_CLIENT_PORT",
                           "RUN_DATA", "TEST_JOBS", "TEST_KEEP", "TEST_SEED", "TEST_SHARDS"}) {
    names.push_back("WALRUS_" + std::string(name));
  }
  EXPECT_EQ(refusal_of(names), "");
}

TEST(UnknownVariables, AreServiceLinksOnlyBesideTheHostOfTheirService) {
  EXPECT_EQ(refusal_of({"WALRUS_PORT", "WALRUS_SERVICE_HOST", "WALRUS_SERVICE_PORT", "WALRUS_SERVICE_PORT_KAFKA",
                        "WALRUS_PORT_6000_TCP_ADDR", "WALRUS_UI_SERVICE_HOST", "WALRUS_UI_PORT_9091_TCP"}),
            "");
  EXPECT_THAT(refusal_of({"WALRUS_PORT"}), HasSubstr("no such variable"));
  EXPECT_THAT(refusal_of({"WALRUS_SERVICE_HOST", "WALRUS_HTTP_PORT"}), HasSubstr("WALRUS_HTTP_PORT"));
}

}  // namespace
}  // namespace walrus::server
