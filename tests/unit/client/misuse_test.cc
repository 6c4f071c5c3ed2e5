// The errors that a program gets when it misuses the library.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <stdexcept>

#include "tests/harness/eventually.h"
#include "tests/unit/client/fake_server.h"
#include "walrus/client/client.h"
#include "walrus/client/connection.h"
#include "walrus/client/producer.h"

namespace walrus::client {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

const std::string kNobody = testing::refusing_address();

template <class T>
std::string refusal_at_once(Pending<Result<T>> pending) {
  if (!pending.ready()) return "not at once";
  const Error error = pending.get().error();
  return error.may_retry() ? "may be tried again" : error.message();
}

TEST(Misuse, BadOptionsAreTheErrorOfTheFirstCall) {
  EXPECT_EQ(refusal_at_once(Client(ClientOptions{}).put("logs", "x")), "topic logs: no address of a node is given");
  EXPECT_THAT(refusal_at_once(Client("no-port").metrics()), HasSubstr("no-port"));
  EXPECT_THAT(refusal_at_once(Client(kNobody, {.connections = 0}).metrics()), HasSubstr("connections is 0"));
  EXPECT_THAT(refusal_at_once(Client(kNobody, {.max_frame_bytes = 1 << 30}).metrics()), HasSubstr("1 to 67108864"));
  EXPECT_THAT(refusal_at_once(Producer(ProducerOptions{}).write("logs", {"x"})), HasSubstr("topic logs: no address"));
  EXPECT_THAT(refusal_at_once(Producer(kNobody, {.max_frame_bytes = 1 << 30}).write("logs", {"x"})),
              HasSubstr("67108864"));
  EXPECT_EQ(Connection(Options{}).metrics().error().kind, ErrorKind::kInvalidRequest);
}

TEST(Misuse, ObjectsThatWereMovedFromSaySo) {
  Client client(kNobody);
  Producer producer(kNobody);
  Connection connection({.endpoints = *parse_endpoints(kNobody)});
  auto pending = client.metrics();
  const std::tuple taken(std::move(client), std::move(producer), std::move(connection), std::move(pending));
  // NOLINTBEGIN(bugprone-use-after-move)
  EXPECT_THAT(refusal_at_once(client.put("logs", "x")), HasSubstr("moved from"));
  EXPECT_THAT(refusal_at_once(producer.write("logs", {"x"})), HasSubstr("moved from"));
  EXPECT_FALSE(producer.flush());
  EXPECT_FALSE(connection.put("logs", "x"));
  EXPECT_FALSE(pending.valid());
  EXPECT_THROW((void)pending.get(), std::future_error);
  // NOLINTEND(bugprone-use-after-move)
}

Pending<int> throw_after(Pending<int> first) {
  if (co_await first == 1) throw std::out_of_range("of the program");
  co_return 0;
}

TEST(Misuse, AnExceptionOfACoroutineReachesWhoWaitsForIt) {
  const Pending<int>::Source source;
  Pending<int> outer = throw_after(throw_after(source.pending()));
  source.complete(1);
  EXPECT_THROW(outer.get(), std::out_of_range);
}

Pending<bool> ask_in_a_coroutine(Client& client) { co_return (co_await client.metrics()).has_value(); }

TEST(Misuse, ACallbackThatWaitsForItsOwnThreadEndsTheProgram) {
  const auto in_callback = [](void (*call)(Client&)) {
    std::atomic<bool> returned = false;
    Client client(kNobody, {.request_timeout = 1s});
    client.metrics().then([&](const auto&) {
      call(client);
      returned = true;
    });
    test::eventually([&] { return returned.load(); });
  };
  const auto in_done = [](void (*call)(Producer&)) {
    std::atomic<bool> returned = false;
    Producer producer(kNobody, {.delivery_timeout = 10ms});
    producer.send("logs", {"x"}, [&](const auto&) {
      call(producer);
      returned = true;
    });
    test::eventually([&] { return returned.load(); });
  };
  const char* const sentence = "must not wait for its own client or producer";
  EXPECT_DEATH(in_callback([](Client& client) { (void)client.metrics().get(); }), sentence);
  EXPECT_DEATH(in_callback([](Client& client) { ask_in_a_coroutine(client).get(); }), sentence);
  EXPECT_DEATH(in_done([](Producer& producer) { (void)producer.flush(); }), sentence);
  EXPECT_DEATH(in_done([](Producer& producer) { (void)producer.write("logs", {"y"}).get(); }), sentence);
}

TEST(Misuse, AProducerThatEndsWithRecordsCountsThem) {
  ::testing::internal::CaptureStderr();
  {
    Producer producer(kNobody);
    for (int i = 0; i < 3; ++i) producer.send("logs", {"x"});
    EXPECT_EQ(producer.flush(10ms).error().kind, ErrorKind::kOutcomeUnknown);
  }
  EXPECT_THAT(::testing::internal::GetCapturedStderr(), HasSubstr("3 records are dropped"));
}

}  // namespace
}  // namespace walrus::client
