#include "server/kafka_listeners.h"

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <variant>
#include <vector>

namespace walrus::server {
namespace {

using Tls = KafkaListener::Tls;

Result<std::vector<KafkaListener>> listeners_of(const std::vector<std::string>& flags) {
  WALRUS_ASSIGN(const auto told, read_config(flags, [](const std::string&) { return std::optional<std::string>(); }));
  return kafka_listeners(std::get<Config>(told));
}

TEST(KafkaListeners, AreWrittenAsInKafka) {
  const auto listeners =
      listeners_of({"--kafka-listeners", "inside://:9092, OUTSIDE://[::1]:9093,PLAINTEXT://10.0.0.1:9094",
                    "--kafka-advertise", "INSIDE://walrus-1:9092,OUTSIDE://example.org:19093",
                    "--kafka-listener-protocols", "CONTROLLER:PLAINTEXT,outside:sasl_ssl", "--tls-cert", "node.crt"});
  ASSERT_TRUE(listeners) << listeners.error().message();
  EXPECT_THAT(*listeners, testing::ElementsAre(
                              testing::FieldsAre("INSIDE", "0.0.0.0", 9092, "walrus-1:9092", Tls::kAsNode, false),
                              testing::FieldsAre("OUTSIDE", "::1", 9093, "example.org:19093", Tls::kRequired, true),
                              testing::FieldsAre("PLAINTEXT", "10.0.0.1", 9094, "10.0.0.1:9094", Tls::kNone, false)));
}

TEST(KafkaListeners, OfTheOnePortTakeTheOneAdvertisedValue) {
  const auto listeners = listeners_of({"--kafka-port", "9092", "--kafka-advertise", "PLAINTEXT://walrus-1:19092"});
  ASSERT_TRUE(listeners);
  EXPECT_THAT(*listeners,
              testing::ElementsAre(testing::FieldsAre("", "127.0.0.1", 9092, "walrus-1:19092", Tls::kNone, false)));
}

TEST(KafkaListeners, ThatCannotBeMeantSoAreRefusedWithTheReason) {
  const struct {
    std::vector<std::string> flags;
    const char* reason;
  } rows[] = {
      {{"--kafka-port", "9092", "--kafka-advertise", "a:9092,b:9092"}, "a port has one address"},
      {{"--kafka-port", "9092", "--kafka-advertise", "A://a:1,B://b:2"}, "--kafka-listeners has no A"},
      {{"--kafka-port", "9092", "--kafka-advertise", "host/path"}, "no name or address of a host"},
      {{"--kafka-port", "9092", "--kafka-advertise", "SSL://a:1"}, "needs --tls-cert"},
      {{"--kafka-port", "9092", "--kafka-advertise", "PLAINTEXT://a:1", "--tls-cert", "c"}, "requires TLS"},
      {{"--kafka-listeners", "A://:9092"}, "no client can connect"},
      {{"--kafka-listeners", "127.0.0.1:9092"}, "is not NAME://HOST:PORT"},
      {{"--kafka-listeners", "A://a:1,a://b:2"}, "A is there twice"},
      {{"--kafka-listeners", "A://a:1,CONTROLLER://a:2"}, "leave out CONTROLLER"},
      {{"--kafka-listeners", "A://a:1", "--kafka-advertise", "b:1"}, "say its listener"},
      {{"--kafka-listeners", "A://a:1,B://a:2", "--kafka-advertise", "B://a:1"}, "two listeners tell"},
      {{"--kafka-listener-protocols", "A:TLS"}, "is not NAME:PROTOCOL"},
      {{"--kafka-listeners", "OUT://a:1", "--kafka-listener-protocols", "OTU:SASL_PLAINTEXT"}, "no listener OTU"},
      {{"--kafka-port", "9092", "--kafka-listener-protocols", "OUT:SASL_PLAINTEXT"}, "--kafka-port has no protocol"},
  };
  for (const auto& row : rows) {
    const auto listeners = listeners_of(row.flags);
    ASSERT_FALSE(listeners) << row.reason;
    EXPECT_THAT(listeners.error().detail, testing::HasSubstr(row.reason));
  }
}

}  // namespace
}  // namespace walrus::server
