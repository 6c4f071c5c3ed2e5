// A node with TLS on all ports whose only user is the administrator `root`, and walrus-cli to talk to it.
#pragma once

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "tests/harness/certificates.h"
#include "tests/harness/node.h"

namespace walrus::test {

inline constexpr const char* kRootPassword = "pass word";

class SecuredNode : public ::testing::Test {
 protected:
  SecuredNode() {
    for (const char* ca : {"ca", "clients"}) certificates_.make_ca(ca);
    certificates_.make({.name = "node"});
    std::ofstream(folder_ / "first-admin") << "root:" << kRootPassword << "\r\n";
  }
  void SetUp() override {
    node_.options().flags = {"--kafka-port",      std::to_string(kafka_port_),
                             "--admin-port",      std::to_string(admin_port_),
                             "--tls-cert",        certificates_.certificate("node"),
                             "--tls-key",         certificates_.key("node"),
                             "--tls-ca",          certificates_.certificate("ca"),
                             "--tls-client-ca",   certificates_.certificate("clients"),
                             "--admin-user-file", folder_ / "first-admin"};
    node_.start();
    ASSERT_TRUE(eventually([this] { return cli({"user", "list"}).ended.code == 0; })) << node_.errors();
  }
  void TearDown() override {
    ASSERT_TRUE(node_.running()) << node_.errors();
    ASSERT_NO_THROW(node_.stop());
  }

  /// As `user`, with that password; without a login when it is empty.
  Finished cli_as(const std::string& user, const std::string& password, const std::vector<std::string>& arguments,
                  const std::string& input = {}) const {
    std::vector<std::string> command = {walrus_cli_path(), "--addr", "localhost:" + std::to_string(node_.client_port()),
                                        "--tls-ca", certificates_.certificate("ca")};
    if (!user.empty()) command.insert(command.end(), {"--user", user});
    command.insert(command.end(), arguments.begin(), arguments.end());
    return run(command, input, {{"WALRUS_PASSWORD", password}, {"HOME", folder_.path()}});
  }
  Finished cli(const std::vector<std::string>& arguments, const std::string& input = {}) const {
    return cli_as("root", kRootPassword, arguments, input);
  }
  void expect_done(const Finished& finished) const {
    EXPECT_EQ(finished.ended.code, 0) << finished.output << finished.errors;
  }

  const TempDir folder_;
  const Certificates certificates_{folder_.path()};
  const std::uint16_t kafka_port_ = free_port();
  const std::uint16_t admin_port_ = free_port();
  Node node_{NodeOptions{.id = 1, .data_dir = folder_ / "data"}};
};

}  // namespace walrus::test
