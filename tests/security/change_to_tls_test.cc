// A cluster without any security gets all of it, node by node, while clients write.
#include <atomic>
#include <functional>
#include <thread>

#include "tests/security/secured_node.h"

namespace walrus::test {
namespace {

/// WALRUSD_BEFORE: an older walrusd, with which the cluster begins.
class ChangeToTls : public ::testing::Test {
 protected:
  ChangeToTls() {
    certificates_.make_ca("ca");
    certificates_.make({.name = "node"});
  }
  void TearDown() override { cluster_.kill_hard(); }

  std::vector<std::string> tls(const std::vector<std::string>& more) const {
    std::vector<std::string> flags = {"--tls-cert", certificates_.certificate("node"),
                                      "--tls-key",  certificates_.key("node"),
                                      "--tls-ca",   certificates_.certificate("ca")};
    flags.insert(flags.end(), more.begin(), more.end());
    return flags;
  }
  void restart_each(const std::vector<std::string>& flags) {
    for (std::size_t number = 1; number <= cluster_.size(); ++number) {
      Node& node = cluster_.node(number);
      node.stop();
      node.options().program.clear();
      node.options().flags = flags;
      node.start();
      ASSERT_TRUE(eventually([&] { return cli({"node", "list"}).output.find("down") == std::string::npos; }));
      // Its replicas have to catch up before the next one stops.
      std::this_thread::sleep_for(std::chrono::seconds(2));
    }
  }
  std::vector<std::string> command(const std::vector<std::string>& arguments) const {
    std::vector<std::string> command = {walrus_cli_path(), "--addr", addresses_, "--timeout", "60"};
    if (encrypted_) command.insert(command.end(), {"--tls-ca", certificates_.certificate("ca")});
    if (logged_in_) command.insert(command.end(), {"--user", "root"});
    command.insert(command.end(), arguments.begin(), arguments.end());
    return command;
  }
  Finished cli(const std::vector<std::string>& arguments, const std::string& input = {}) const {
    return run(command(arguments), input, {{"WALRUS_PASSWORD", kRootPassword}}, std::chrono::minutes(2));
  }

  const TempDir folder_;
  const Certificates certificates_{folder_.path()};
  Cluster cluster_{3};
  std::string addresses_;
  bool encrypted_ = false;
  bool logged_in_ = false;
};

TEST_F(ChangeToTls, CostsNoClientAnError) {
  const char* const before = std::getenv("WALRUSD_BEFORE");
  for (std::size_t number = 1; number <= 3; ++number) {
    cluster_.node(number).options().program = before != nullptr ? before : "";
    addresses_ +=
        (number > 1 ? "," : "") + std::string("localhost:") + std::to_string(cluster_.node(number).client_port());
  }
  cluster_.start();
  ASSERT_EQ(cli({"register", "logs"}).ended.code, 0);

  // Each writer is a process of its own that sends a batch after the other. None may see an error.
  std::atomic<bool> stop = false;
  std::atomic<int> written = 0;
  std::string failure;
  const auto write = [&](const std::vector<std::string>& arguments) {
    while (!stop) {
      std::string lines;
      const int first = written;
      for (int i = 0; i < 100; ++i) lines += std::to_string(first + i) + "\n";
      const Finished finished = run(arguments, lines, {{"WALRUS_PASSWORD", kRootPassword}}, std::chrono::minutes(2));
      if (finished.ended.code != 0) {
        failure = finished.errors;
        return;
      }
      written += 100;
    }
  };
  const auto during = [&](const std::function<void()>& event) {
    stop = false;
    std::thread writer(write, command({"produce", "logs", "--quiet"}));
    event();
    stop = true;
    writer.join();
    ASSERT_EQ(failure, "");
  };

  during([&] { restart_each(tls({"--tls-nodes", "optional", "--tls-clients", "optional"})); });
  during([&] { restart_each(tls({"--tls-clients", "optional"})); });
  during([&] {
    EXPECT_EQ(cli({"user", "add", "root", "--admin"}, kRootPassword).ended.code, 0);
    encrypted_ = logged_in_ = true;
    EXPECT_EQ(cli({"user", "list"}).ended.code, 0);
  });
  during([&] {
    const Finished closed = cli({"acl", "remove", "ANONYMOUS"});
    EXPECT_EQ(closed.ended.code, 0) << closed.errors;
    restart_each(tls({}));
  });

  EXPECT_EQ(cluster_.node(1).request("GET logs"), "ERR not allowed: this port takes TLS connections only");
  std::string all;
  for (int i = 0; i < written; ++i) all += std::to_string(i) + "\n";
  const Finished read = cli({"tail", "logs", "--from", "earliest"});
  EXPECT_TRUE(read.output == all) << read.output.size() << " bytes instead of " << all.size() << read.errors;
}

}  // namespace
}  // namespace walrus::test
