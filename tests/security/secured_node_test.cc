// What operators do with a secured node, and what others cannot do.
#include "tests/security/secured_node.h"

#include <gmock/gmock.h>

#include <csignal>

namespace walrus::test {
namespace {

using ::testing::HasSubstr;

TEST_F(SecuredNode, ServesItsUsersWhatTheirRightsAllow) {
  expect_done(cli({"user", "add", "alice"}, "secret\n"));
  expect_done(cli({"topic", "create", "orders"}));
  expect_done(cli({"acl", "add", "alice", "read,write", "topic", "orders"}));
  expect_done(cli_as("alice", "secret", {"put", "orders", "one"}));
  EXPECT_EQ(cli_as("alice", "secret", {"get", "orders"}).output, "one\n");
  const Finished refused = cli_as("alice", "secret", {"topic", "delete", "orders", "--yes"});
  EXPECT_EQ(refused.ended.code, 1);
  EXPECT_THAT(refused.errors, HasSubstr("not allowed: user alice has no right to delete topic orders"));
  EXPECT_THAT(cli_as("alice", "wrong", {"put", "orders", "two"}).errors, HasSubstr("wrong user or password"));
  EXPECT_THAT(cli_as("", "", {"put", "orders", "two"}).errors, HasSubstr("log in first"));
  expect_done(cli_as("alice", "secret", {"user", "password", "alice"}, "changed"));
  expect_done(cli_as("alice", "changed", {"put", "orders", "two"}));
  expect_done(cli({"user", "delete", "alice"}));
  EXPECT_EQ(cli_as("alice", "changed", {"put", "orders", "three"}).ended.code, 1);
  EXPECT_THAT(node_.errors(), HasSubstr(R"("change":"DELUSER alice","outcome":"OK")"));
  EXPECT_THAT(node_.errors(), testing::Not(testing::AnyOf(HasSubstr("secret"), HasSubstr("changed"))));
}

TEST_F(SecuredNode, TakesTheSubjectOfACertificateForTheUser) {
  certificates_.make({.name = "shop", .ca = "clients", .hosts = ""});
  expect_done(cli({"topic", "create", "orders"}));
  const std::vector<std::string> put = {
      "--tls-cert", certificates_.certificate("shop"), "--tls-key", certificates_.key("shop"), "put", "orders", "one"};
  EXPECT_THAT(cli_as("", "", put).errors, HasSubstr("user CN=shop has no right to write topic orders"));
  const std::vector<std::string> produce = {put[0], put[1], put[2], put[3], "produce", "orders"};
  EXPECT_THAT(cli_as("", "", produce, "x\n").errors, HasSubstr("It needs the ACL 'write topic orders'"));
  expect_done(cli({"acl", "add", "shop", "write", "topic", "orders"}));
  expect_done(cli_as("", "", put));
}

TEST_F(SecuredNode, TellsAPlainClientWhatItLacks) {
  EXPECT_EQ(node_.request("GET orders"), "ERR not allowed: this port takes TLS connections only");
}

TEST_F(SecuredNode, EndsWhoAsksForTooMuchBeforeTheLogin) {
  const Finished finished = cli_as("", "", {"put", "orders", std::string(10'000, 'x')});
  EXPECT_THAT(finished.errors, HasSubstr("log in first"));
}

TEST_F(SecuredNode, ShowsItsPagesToWhoMaySeeTheCluster) {
  const auto curl = [this](std::vector<std::string> arguments, const std::string& page) {
    arguments.insert(arguments.begin(), {"/usr/bin/curl", "-sS", "--cacert", certificates_.certificate("ca")});
    arguments.push_back("https://localhost:" + std::to_string(admin_port_) + page);
    return run(arguments).output;
  };
  EXPECT_EQ(curl({}, "/healthz"), "ok\n");
  EXPECT_THAT(curl({"-i"}, "/metrics"), HasSubstr("401 Unauthorized"));
  EXPECT_THAT(curl({"-u", "root:wrong", "-i"}, "/metrics"), HasSubstr("401 Unauthorized"));
  EXPECT_THAT(curl({"-u", std::string("root:") + kRootPassword}, "/metrics"), HasSubstr("walrus_open_to_all 0"));
  expect_done(cli({"user", "add", "bob"}, "secret"));
  EXPECT_THAT(curl({"-u", "bob:secret", "-i"}, "/metrics"), HasSubstr("403 Forbidden"));
}

TEST_F(SecuredNode, TakesNewCertificatesWithoutBreakingAConnection) {
  expect_done(cli({"topic", "create", "orders"}));
  // `tail --follow` keeps its connection open; what comes later must reach it.
  const auto output = folder_ / "followed";
  Process follower = Process::start(
      {.arguments = {walrus_cli_path(), "--addr", "localhost:" + std::to_string(node_.client_port()), "--tls-ca",
                     certificates_.certificate("ca"), "--user", "root", "tail", "orders", "--follow"},
       .environment = {{"WALRUS_PASSWORD", kRootPassword}},
       .output = output,
       .errors = folder_ / "follower"});
  expect_done(cli({"put", "orders", "before"}));
  ASSERT_TRUE(eventually([&] { return read_file(output) == "before\n"; })) << read_file(folder_ / "follower");
  certificates_.make({.name = "node", .hosts = "DNS:elsewhere.example"});
  ::kill(node_.pid(), SIGHUP);
  ASSERT_TRUE(eventually([&] { return node_.errors().contains("is for elsewhere.example, not for 127.0.0.1"); }));
  expect_done(cli({"metrics"}));
  std::ofstream(certificates_.certificate("node")) << "broken";
  ::kill(node_.pid(), SIGHUP);
  ASSERT_TRUE(eventually([&] { return node_.errors().contains("is no PEM file"); }));
  certificates_.make({.name = "node"});
  ::kill(node_.pid(), SIGHUP);
  ASSERT_TRUE(eventually([&] { return node_.errors().contains("certificates read again"); }));
  expect_done(cli({"put", "orders", "after"}));
  EXPECT_TRUE(eventually([&] { return read_file(output) == "before\nafter\n"; })) << read_file(folder_ / "follower");
  EXPECT_EQ(read_file(folder_ / "follower"), "");
}

TEST_F(SecuredNode, GivesAnAdministratorBackWhoForgotThePassword) {
  node_.stop();
  std::ofstream(folder_ / "first-admin", std::ios::trunc) << "root:another";
  node_.start();
  ASSERT_TRUE(
      eventually([this] { return cli({"user", "list"}).ended.code == 0; }));  // the file was for the first start
  node_.stop();
  node_.options().flags.emplace_back("--reset-admin");
  node_.start();
  EXPECT_TRUE(eventually([this] { return cli_as("root", "another", {"user", "list"}).ended.code == 0; }));
}

TEST_F(SecuredNode, ShowsItsStatusAtAnAddressThatAsksForTls) {
  const std::string address = "tls://localhost:" + std::to_string(node_.client_port());
  expect_done(run({walrus_cli_path(), "--addr", address, "--user", "root", "status"}, {},
                  {{"WALRUS_PASSWORD", kRootPassword}, {"SSL_CERT_FILE", certificates_.certificate("ca")}}));
}

TEST_F(SecuredNode, DoesNotStartWithTheCaOfNodesAmongThoseOfClients) {
  const std::string both = folder_ / "both.crt";
  std::ofstream(both) << read_file(certificates_.certificate("clients")) << read_file(certificates_.certificate("ca"));
  const Finished checked =
      run({walrusd_path(), "--check-config", "--tls-cert", certificates_.certificate("node"), "--tls-key",
           certificates_.key("node"), "--tls-ca", certificates_.certificate("ca"), "--tls-client-ca", both});
  EXPECT_EQ(checked.ended.code, 2);
  EXPECT_THAT(checked.errors, HasSubstr("one could pass for a node"));
}

TEST(SecuredCluster, StaysClosedWhileARestartedNodeWaitsForTheOthers) {
  Cluster cluster(2, {{"WALRUS_ADMIN_USER", "root:right"}, {"WALRUS_JOIN_TOKEN", "a-token-of-the-test"}});
  Node& node = cluster.node(1);
  const auto cli = [&](const char* password, const std::vector<std::string>& arguments) {
    std::vector<std::string> command = {
        walrus_cli_path(), "--addr", "127.0.0.1:" + std::to_string(node.client_port()), "--timeout", "1",
        "--user",          "root"};
    command.insert(command.end(), arguments.begin(), arguments.end());
    return run(command, {}, {{"WALRUS_PASSWORD", password}});
  };
  cluster.node(2).options().join = node.raft_address();
  node.start();
  cluster.node(2).start();
  ASSERT_TRUE(eventually([&] { return cli("right", {"metrics"}).output.contains(R"("voters":2)"); })) << node.errors();
  ASSERT_EQ(cli("right", {"register", "logs"}).ended.code, 0);
  cluster.kill_hard();

  node.options().environment.clear();
  node.start();
  ASSERT_TRUE(eventually([&] { return cli("right", {"metrics"}).ended.code == 0; })) << node.errors();
  EXPECT_EQ(node.request("METRICS"), "ERR not allowed: log in first, to see the cluster");
  EXPECT_EQ(node.request("PUT logs x"), "ERR raft cluster not initialized");
  // It may be a password that this node has not heard of: the client is to try again.
  EXPECT_THAT(cli("newer", {"metrics"}).errors, HasSubstr("raft cluster not initialized"));
  cluster.node(2).start();
  EXPECT_TRUE(eventually([&] { return cli("right", {"put", "logs", "x"}).ended.code == 0; }));
  EXPECT_THAT(cli("newer", {"metrics"}).errors, HasSubstr("wrong user or password"));
  EXPECT_THAT(node.errors(), testing::Not(HasSubstr("root:right")));
  cluster.stop();
}

TEST_F(SecuredNode, HoldsAUserToItsBytesASecond) {
  expect_done(cli({"topic", "create", "orders"}));
  std::string lines;
  for (int i = 0; i < 3'000; ++i) lines += std::string(99, 'x') + "\n";  // 300 kB
  const auto seconds = [&](const std::string& rate) {
    expect_done(cli({"user", "rate", "root", rate}));
    const auto begin = std::chrono::steady_clock::now();
    expect_done(cli({"produce", "orders"}, lines));
    return std::chrono::duration<double>(std::chrono::steady_clock::now() - begin).count();
  };
  EXPECT_GT(seconds("200000"), 0.5);
  expect_done(cli({"user", "rate", "root", "0"}));
}

}  // namespace
}  // namespace walrus::test
