// Kafka's clients over SASL_SSL, with each mechanism, and with certificates.
#include "tests/security/secured_node.h"

namespace walrus::test {
namespace {

class KafkaLogins : public SecuredNode {
 protected:
  void SetUp() override {
    SecuredNode::SetUp();
    expect_done(cli({"user", "add", "shop"}, "secret"));
    expect_done(cli({"acl", "add", "shop", "read,write,create", "topics", "shop."}));
    expect_done(cli({"acl", "add", "shop", "read", "groups", "shop."}));
  }
  Finished kcat(std::vector<std::string> settings, std::vector<std::string> arguments, const std::string& input = {}) {
    std::vector<std::string> command = {"/usr/bin/kcat", "-b", "localhost:" + std::to_string(kafka_port_)};
    settings.push_back("ssl.ca.location=" + certificates_.certificate("ca"));
    for (const std::string& setting : settings) command.insert(command.end(), {"-X", setting});
    command.insert(command.end(), arguments.begin(), arguments.end());
    return run(command, input);
  }
  static std::vector<std::string> login(const std::string& mechanism, const std::string& password = "secret") {
    return {"security.protocol=SASL_SSL", "sasl.mechanism=" + mechanism, "sasl.username=shop",
            "sasl.password=" + password};
  }
};

TEST_F(KafkaLogins, ServeLibrdkafkaWithEachMechanism) {
  std::string all;
  for (const std::string mechanism : {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    expect_done(kcat(login(mechanism), {"-P", "-t", "shop.orders"}, mechanism + "\n"));
    all += mechanism + "\n";
    const Finished read = kcat(login(mechanism), {"-C", "-q", "-e", "-o", "beginning", "-t", "shop.orders"});
    EXPECT_EQ(read.output, all) << read.errors;
  }
  const Finished wrong = kcat(login("PLAIN", "wrong"), {"-L", "-m", "5"});
  EXPECT_NE(wrong.ended.code, 0);
  EXPECT_TRUE(wrong.errors.contains("wrong user or password")) << wrong.errors;
  const Finished refused = kcat(login("PLAIN"), {"-P", "-t", "payroll", "-X", "message.timeout.ms=5000"}, "x\n");
  EXPECT_TRUE(refused.errors.contains("authorization")) << refused.errors;
}

TEST_F(KafkaLogins, AreNotNeededWithACertificate) {
  certificates_.make({.name = "shop", .ca = "clients", .hosts = ""});
  const std::vector<std::string> settings = {"security.protocol=SSL",
                                             "ssl.certificate.location=" + certificates_.certificate("shop"),
                                             "ssl.key.location=" + certificates_.key("shop")};
  const Finished refused = kcat(settings, {"-P", "-t", "shop.orders", "-X", "message.timeout.ms=5000"}, "x\n");
  EXPECT_TRUE(refused.errors.contains("authorization")) << "the user shop has a password: " << refused.errors;
  expect_done(cli({"acl", "add", "CN=shop", "read,write,create", "topics", "shop."}));
  expect_done(kcat(settings, {"-P", "-t", "shop.orders"}, "one\n"));
  EXPECT_EQ(kcat(settings, {"-C", "-q", "-e", "-t", "shop.orders"}).output, "one\n");
}

TEST_F(KafkaLogins, ServeKafkaPython) {
  for (const std::string mechanism : {"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"}) {
    const std::string program = WALRUS_SECURITY_TESTS "/log_in.py";
    const Finished finished = run(
        {"/usr/bin/env", "python3", program, std::to_string(kafka_port_), certificates_.certificate("ca"), mechanism});
    EXPECT_EQ(finished.ended.code, 0) << mechanism << "\n" << finished.output << finished.errors;
  }
}

}  // namespace
}  // namespace walrus::test
