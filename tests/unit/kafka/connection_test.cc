#include "kafka/connection.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <concepts>
#include <deque>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

using std::chrono::milliseconds;

constexpr std::int16_t kProduce = 0;
constexpr std::int16_t kFetch = 1;
constexpr std::int16_t kMetadata = 3;

std::string big_endian(std::integral auto value) {
  std::string bytes(sizeof value, '\0');
  store_big(bytes.data(), static_cast<std::make_unsigned_t<decltype(value)>>(value));
  return bytes;
}

std::string with_length(const std::string& bytes) {
  return big_endian(static_cast<std::uint32_t>(bytes.size())) + bytes;
}

/// A request without a client id; its body is its name.
std::string request(std::int16_t key, std::string_view name) {
  return with_length(big_endian(key) + big_endian(std::int16_t{0}) + big_endian(std::int32_t{7}) +
                     big_endian(std::int16_t{-1}) + std::string(name));
}

/// Takes requests, and answers each with its own name when it is told to.
class KafkaServer {
 public:
  explicit KafkaServer(SessionOptions options = {})
      : server_(options, limits::kMaxConnections, kafka::protocol_for(handle_request_)) {}

  std::uint16_t port() const { return server_.port(); }
  SessionServer& server() { return server_; }

  /// Waits for `count` unanswered requests, and returns the names of all unanswered ones.
  std::string names(std::size_t count) {
    server_.wait_until([&](auto&) { return held_.size() >= count; });
    return server_.run([&](auto&) {
      std::string all;
      for (const Held& each : held_) all += each.name;
      return all;
    });
  }
  void answer(std::string_view name) {
    server_.run([&](auto&) {
      const auto found = std::ranges::find(held_, name, &Held::name);
      Held held = std::move(*found);
      held_.erase(found);
      held.done(std::vector{SharedBytes(with_length(held.name))});
    });
  }
  void fail_first() {
    server_.run([&](auto&) { std::exchange(held_.front().done, {})(fail(ErrorCode::kUnsupported)); });
  }
  void let_first_wait() {
    server_.run([&](auto&) { held_.front().wait(); });
  }

 private:
  struct Held {
    std::string name;
    kafka::Responder::Done done;
    kafka::Responder::Wait wait;
  };
  std::deque<Held> held_;  // used only on the loop's thread
  kafka::RequestHandler handle_request_ = [this](const kafka::Caller&, const kafka::RequestHeader&,
                                                 std::string_view body, auto done, auto wait) {
    held_.push_back({std::string(body), std::move(done), std::move(wait)});
  };
  SessionServer server_;
};

TEST(KafkaProtocol, AnswersInTheOrderOfTheRequests) {
  KafkaServer server;
  RawClient client(server.port());
  ASSERT_TRUE(client.send(request(kProduce, "a") + request(kProduce, "b")));
  EXPECT_EQ(server.names(2), "ab") << "requests to write run together";
  server.answer("b");
  server.answer("a");
  EXPECT_EQ(client.take(10), with_length("a") + with_length("b"));
}

TEST(KafkaProtocol, CarriesOutOneRequestAtATime) {
  KafkaServer server;
  RawClient client(server.port());
  ASSERT_TRUE(client.send(request(kMetadata, "a") + request(kMetadata, "b") + request(kProduce, "c")));
  EXPECT_EQ(server.names(1), "a");
  server.answer("a");
  EXPECT_EQ(server.names(1), "b");
  server.answer("b");
  EXPECT_EQ(server.names(1), "c");
  server.answer("c");
  EXPECT_EQ(client.take(15), with_length("a") + with_length("b") + with_length("c"));
}

TEST(KafkaProtocol, TakesAFrameThatComesByteByByte) {
  KafkaServer server;
  RawClient client(server.port());
  client.set_no_delay();
  for (const char byte : request(kMetadata, "slow")) ASSERT_TRUE(client.send({&byte, 1}));
  EXPECT_EQ(server.names(1), "slow");
}

TEST(KafkaProtocol, TakesAFrameAboveTheOnesOfTheTextProtocol) {
  KafkaServer server;
  RawClient client(server.port());
  const std::string large(3 * limits::kMiB, 'x');
  ASSERT_TRUE(client.send(request(kProduce, large) + request(kProduce, "next")));
  EXPECT_EQ(server.names(2), large + "next");
  server.answer(large);
  server.answer("next");
  EXPECT_EQ(client.take(large.size() + 12), with_length(large) + with_length("next"));
}

TEST(KafkaProtocol, ABrokenFrameEndsItsConnectionAlone) {
  KafkaServer server;
  RawClient other(server.port());
  for (const std::string& broken :
       {big_endian(std::int32_t{-1}), std::string("GET / HTTP/1.1\r\n\r\n"), with_length("short"), with_length("")}) {
    RawClient client(server.port());
    ASSERT_TRUE(client.send(broken));
    EXPECT_TRUE(client.closed_by_server()) << broken;
  }
  ASSERT_TRUE(other.send(request(kMetadata, "a")));
  EXPECT_EQ(server.names(1), "a");
}

TEST(KafkaProtocol, ARequestThatFailsEndsTheConnectionOnceAllBeforeItIsAnswered) {
  KafkaServer server;
  RawClient client(server.port());
  ASSERT_TRUE(client.send(request(kProduce, "a") + request(kProduce, "b")));
  server.names(2);
  server.answer("a");
  server.fail_first();
  EXPECT_EQ(client.rest(), with_length("a"));
}

TEST(KafkaProtocol, HalfAFrameEndsItsConnection) {
  SessionOptions impatient;
  impatient.sweep_interval = milliseconds(10);
  impatient.partial_frame_timeout = milliseconds(100);
  KafkaServer server(impatient);
  RawClient client(server.port());
  ASSERT_TRUE(client.send(request(kMetadata, "a").substr(0, 9)));
  EXPECT_TRUE(client.closed_by_server());
}

TEST(KafkaProtocol, ACleanStopWaitsForNoRequestThatWaitsItself) {
  KafkaServer server;
  RawClient client(server.port());
  ASSERT_TRUE(client.send(request(kFetch, "a")));
  server.names(1);
  server.let_first_wait();
  const auto begin = std::chrono::steady_clock::now();
  server.server().stop_group(std::chrono::minutes(1));
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(30));
  EXPECT_TRUE(client.closed_by_server());
}

}  // namespace
}  // namespace walrus::net
