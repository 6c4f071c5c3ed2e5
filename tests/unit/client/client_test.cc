#include "walrus/client/client.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <future>
#include <thread>
#include <utility>
#include <vector>

#include "protocol/record.h"
#include "tests/unit/client/fake_server.h"

namespace walrus::client {
namespace {

using namespace std::chrono_literals;
using testing::FakeServer;
using ::testing::HasSubstr;
using Action = FakeServer::Action;

ClientOptions options_for(const std::string& addresses) {
  ClientOptions options;
  options.endpoints = parse_endpoints(addresses).value();
  return options;
}

/// Options for a single connection, which goes to `first` and fails over to `second`.
ClientOptions one_connection(const FakeServer& first, const FakeServer& second, std::chrono::milliseconds timeout) {
  ClientOptions options = options_for(first.address() + "," + second.address());
  options.connections = 1;
  options.request_timeout = timeout;
  return options;
}

/// Answers ERR to the first `times` requests that begin with `verb`.
FakeServer::Script failing(std::string verb, int times, std::string answer) {
  return
      [verb = std::move(verb), left = times, answer = std::move(answer)](std::string_view request) mutable -> Action {
        if (!request.starts_with(verb) || left == 0) return {};
        --left;
        return {.kind = Action::Kind::kAnswer, .answer = answer};
      };
}

/// A script that takes `action` for every request except HELLO.
FakeServer::Script greeted_then(Action action) {
  return [action](std::string_view request) { return request.starts_with("HELLO") ? Action{} : action; };
}

/// Appends "left" to `order` when it is destroyed.
struct Local {
  ~Local() { order.push_back("left"); }
  std::vector<std::string>& order;
};
Pending<int> inner(const Pending<int>::Source& source, std::vector<std::string>& order) {
  const Local local{order};
  co_return co_await source.pending();
}
Pending<int> outer(const Pending<int>::Source& source, std::vector<std::string>& order) {
  const int answer = co_await inner(source, order);
  order.push_back("went on");
  co_return answer;
}

TEST(Client, AsksHowManyPartitionsATopicHas) {
  const Action answer{.kind = Action::Kind::kAnswer, .answer = R"(OK {"topic":"logs","partitions":4})"};
  FakeServer server;
  server.set_script(greeted_then(answer));
  Client client(options_for(server.address()));
  EXPECT_EQ(client.partitions("logs").get().value(), 4u);
}

TEST(Client, WhoAwaitsACoroutineGoesOnWhenItsVariablesAreGone) {
  const Pending<int>::Source source;
  std::vector<std::string> order;
  Pending<int> answer = outer(source, order);
  EXPECT_FALSE(answer.ready());
  source.complete(7);
  EXPECT_EQ(answer.get(), 7);
  EXPECT_THAT(order, ::testing::ElementsAre("left", "went on"));
}

TEST(Client, ManyCallsAreUnderWayTogetherAndEachIsAnswered) {
  FakeServer server;
  Client client(options_for(server.address()));
  ASSERT_TRUE(client.register_topic("logs").get());
  std::vector<Pending<Result<void>>> puts;
  puts.reserve(1000);
  for (int i = 0; i < 1000; ++i) puts.push_back(client.put("logs", "record " + std::to_string(i)));
  for (auto& put : puts) ASSERT_TRUE(put.get());
  const auto records = server.records("logs");
  ASSERT_EQ(records.size(), 1000U);
  for (std::size_t i = 0; i < records.size(); ++i) ASSERT_EQ(records[i], "record " + std::to_string(i));
  EXPECT_EQ(client.get("logs").get().value(), "record 0");
}

Pending<Result<std::string>> write_and_read(Client& client, std::string topic) {
  if (auto made = co_await client.register_topic(topic); !made) co_return std::unexpected(made.error());
  for (const char* word : {"tea", "milk"}) {
    if (auto put = co_await client.put(topic, word); !put) co_return std::unexpected(put.error());
  }
  std::string all;
  for (;;) {
    auto record = co_await client.get(topic);
    if (!record) co_return std::unexpected(record.error());
    if (!*record) co_return all;
    all += **record + " ";
  }
}

TEST(Client, ACoroutineAwaitsOneAnswerAfterTheOther) {
  FakeServer server;
  Client client(options_for(server.address()));
  auto first = write_and_read(client, "one");
  auto second = write_and_read(client, "two");
  EXPECT_EQ(first.get().value(), "tea milk ");
  EXPECT_EQ(second.get().value(), "tea milk ");
}

TEST(Client, WhatWasSurelyNotCarriedOutIsTriedAgain) {
  FakeServer server;
  server.add_topic("logs");
  server.set_script(failing("PUT", 3, "ERR NotLeaderError"));
  Client client(options_for(server.address()));
  EXPECT_TRUE(client.put("logs", "x").get());
  EXPECT_EQ(server.records("logs").size(), 1U);
  EXPECT_EQ(server.requests().size(), 4U);
}

TEST(Client, ARequestIsGivenUpWhenItsTimeIsOver) {
  FakeServer server;
  server.add_topic("logs");
  server.set_script(failing("PUT", 1'000'000, "ERR unavailable: not carried out, try again: no leader"));
  ClientOptions options = options_for(server.address());
  options.request_timeout = 100ms;
  Client client(std::move(options));
  const auto put = client.put("logs", "x").get();
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().kind, ErrorKind::kServer);
  EXPECT_EQ(put.error().text, "unavailable: not carried out, try again: no leader");
}

TEST(Client, ManyThatAServerAnswersSlowlyAreGivenUpInTheirTime) {
  std::atomic<int> served = 0;  // outlives the server, which increments it
  FakeServer server;
  server.add_topic("t");
  server.set_script([&served](std::string_view) -> Action {
    ++served;
    return {.latency = 20ms};
  });
  ClientOptions options = options_for(server.address());
  options.connections = 1;
  options.request_timeout = 200ms;
  Client client(options);
  std::vector<Pending<Result<void>>> puts;
  for (int i = 0; i < 50; ++i) puts.push_back(client.put("t", "x"));
  std::size_t unknown = 0;
  for (auto& put : puts) {
    const auto result = put.get();
    if (!result && result.error().kind == ErrorKind::kOutcomeUnknown) ++unknown;
  }
  EXPECT_LT(served, 50) << "it has not waited for all of them";
  EXPECT_GT(unknown, 0U);
}

TEST(Client, AWriteWhoseOutcomeIsUnknownIsNotRepeatedAndAReadIs) {
  FakeServer server;
  server.add_topic("logs");
  std::atomic<int> hang_ups = 2;
  server.set_script(
      [&](std::string_view) -> Action { return hang_ups-- > 0 ? Action{.kind = Action::Kind::kHangUp} : Action{}; });
  Client client(options_for(server.address()));
  const auto put = client.put("logs", "x").get();
  ASSERT_FALSE(put);
  EXPECT_EQ(put.error().kind, ErrorKind::kOutcomeUnknown);
  EXPECT_THAT(client.state("logs").get().value(), HasSubstr("\"total_entries\":0"));
}

TEST(Client, WhatMayHaveBeenDoneByAnEarlierTryIsNotCalledUndone) {
  FakeServer server;
  server.set_script([first = true](std::string_view) mutable {
    return Action{.kind = Action::Kind::kAnswer,
                  .answer = std::exchange(first, false) ? "ERR outcome unknown: ?" : "ERR NotLeaderError"};
  });
  ClientOptions options = options_for(server.address());
  options.request_timeout = 50ms;
  Client client(std::move(options));
  EXPECT_EQ(client.register_topic("logs").get().error().kind, ErrorKind::kOutcomeUnknown);
}

TEST(Client, ACallThatWaitsForAConnectionEndsInItsTime) {
  FakeServer server;
  std::promise<void> came;
  server.set_script([&, first = true](std::string_view) mutable -> Action {
    if (std::exchange(first, false)) came.set_value();
    return {.kind = Action::Kind::kSilence};
  });
  ClientOptions options = options_for(server.address());
  options.connections = 1;
  options.max_frame_bytes = 100'000;  // so that HELLO has to be answered
  options.connect_timeout = 500ms;
  options.request_timeout = 50ms;
  Client client(std::move(options));
  auto first = client.put("logs", "x");
  came.get_future().wait();
  auto second = client.put("logs", "y");
  EXPECT_EQ(first.get().error().kind, ErrorKind::kCannotConnect);
  EXPECT_EQ(second.get().error().kind, ErrorKind::kNotSent) << "not after another try of 500 ms";
}

TEST(Client, AnotherAddressIsTriedWhenOneDoesNotAnswer) {
  FakeServer server;
  Client client(options_for(testing::refusing_address() + "," + server.address()));
  for (const char* topic : {"one", "two", "three", "four"}) EXPECT_TRUE(client.register_topic(topic).get());
}

TEST(Client, AFullQueueHoldsCallersBackUntilAnswersCome) {
  FakeServer server;
  server.add_topic("logs");
  std::promise<void> go;
  server.set_script([&, blocked = go.get_future().share()](std::string_view) -> Action {
    blocked.wait();
    return {};
  });
  ClientOptions options = options_for(server.address());
  options.connections = 1;
  options.max_queued_bytes = 1000;
  Client client(std::move(options));
  auto first = client.put("logs", std::string(900, 'a'));
  auto second = std::async(std::launch::async, [&] { return client.put("logs", std::string(900, 'b')).get(); });
  EXPECT_EQ(second.wait_for(50ms), std::future_status::timeout);
  go.set_value();
  EXPECT_TRUE(first.get());
  EXPECT_TRUE(second.get());
}

TEST(Client, ItsOwnThreadIsNeverHeldBack) {
  std::promise<void> attached;  // delays the answer until the callback is attached; else it would run here
  FakeServer server;
  server.add_topic("logs");
  server.set_script([wait = attached.get_future().share()](std::string_view request) -> Action {
    if (request.starts_with("STATE")) wait.wait();
    return {};
  });
  ClientOptions options = options_for(server.address());
  options.connections = 1;
  options.max_queued_bytes = 1000;
  std::promise<Result<void>> inner;
  Client client(std::move(options));
  client.state("logs").then([&](const Result<std::string>&) {
    auto first = client.put("logs", std::string(900, 'a'));
    client.put("logs", std::string(900, 'b')).then([&](Result<void> put) { inner.set_value(std::move(put)); });
  });
  attached.set_value();
  const auto second = inner.get_future().get();
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().kind, ErrorKind::kOverloaded);
}

TEST(Client, TheEndOfTheClientAnswersWhatIsLeft) {
  FakeServer server;
  server.add_topic("logs");
  server.set_script([](std::string_view) { return Action{.kind = Action::Kind::kSilence}; });
  std::vector<Pending<Result<void>>> puts;
  {
    Client client(options_for(server.address()));
    for (int i = 0; i < 10; ++i) puts.push_back(client.put("logs", "x"));
  }
  for (auto& put : puts) {
    const auto done = put.get();
    ASSERT_FALSE(done);
    EXPECT_TRUE(done.error().kind == ErrorKind::kOutcomeUnknown || done.error().kind == ErrorKind::kNotSent);
  }
}

/// Topics whose requests go over different connections.
std::pair<std::string, std::string> topics_of_two_connections() {
  std::string other = "b";
  const auto connection_of = [](std::string_view topic) { return std::hash<std::string_view>{}(topic) % 2; };
  while (connection_of(other) == connection_of("a")) other += "b";
  return {"a", other};
}

TEST(Client, WhoAsksAgainAtTheEndOfTheClientIsToldThatItIsClosed) {
  FakeServer server;
  server.set_script([](std::string_view) { return Action{.kind = Action::Kind::kSilence}; });
  const auto [a, b] = topics_of_two_connections();
  for (const auto& [first, second] : {std::pair(a, b), std::pair(b, a)}) {
    std::promise<ErrorKind> told;
    {
      Client client(options_for(server.address()));
      const auto ask_second = [&](const Result<void>&) {
        client.put(second, "x").then([&](const Result<void>& put) {
          EXPECT_FALSE(put);
          if (put || put.error().kind == ErrorKind::kClosed) return told.set_value(ErrorKind::kClosed);
          client.put(second, "y").then([&](const Result<void>& last) { told.set_value(last.error().kind); });
        });
      };
      client.put(first, "x").then(ask_second);
    }
    EXPECT_EQ(told.get_future().get(), ErrorKind::kClosed);
  }
}

TEST(Client, ALoopOfCallbacksThatGoesOnWhileNothingWasCarriedOutEndsWithTheClient) {
  FakeServer server;
  server.set_script([](std::string_view) { return Action{.kind = Action::Kind::kSilence}; });
  std::promise<ErrorKind> ended;
  std::function<void(Client&)> put = [&](Client& client) {
    client.put("logs", "x").then([&](const Result<void>& done) {
      if (done || done.error().kind == ErrorKind::kClosed) return ended.set_value(done.error().kind);
      put(client);
    });
  };
  {
    Client client(options_for(server.address()));
    put(client);
  }
  EXPECT_EQ(ended.get_future().get(), ErrorKind::kClosed);
}

TEST(Client, ASilentServerIsGivenUpAlsoWhileMoreIsAsked) {
  FakeServer server;
  server.set_script([](std::string_view) { return Action{.kind = Action::Kind::kSilence}; });
  ClientOptions options = options_for(server.address());
  options.request_timeout = 200ms;
  Client client(options);
  const auto first = client.put("logs", "x");
  bool done = false;
  for (int more = 0; more < 200 && !done; ++more) {
    client.put("logs", "x");
    done = first.wait_for(20ms);
  }
  EXPECT_TRUE(done) << "every further request put its end off";
}

TEST(Client, ANodeThatIsCutOffFromItsClusterIsLeft) {
  FakeServer alone;
  alone.set_script(greeted_then({Action::Kind::kAnswer, "ERR raft cluster not initialized"}));
  FakeServer server;
  server.add_topic("logs");
  Client client(one_connection(alone, server, 3s));
  const auto put = client.put("logs", "x").get();
  EXPECT_TRUE(put) << put.error().text;
}

TEST(Client, ANodeThatIsCutOffIsLeftAlsoWhenThereIsAlwaysSomethingUnderWay) {
  FakeServer alone;
  alone.set_script([](std::string_view request) {
    if (request.starts_with("HELLO")) return Action{};
    return Action{Action::Kind::kAnswer, "ERR raft cluster not initialized", 20ms};  // it looks for a leader first
  });
  FakeServer server;
  server.add_topic("logs");
  Client client(one_connection(alone, server, 3s));
  std::vector<std::thread> writers;
  writers.reserve(8);
  for (int i = 0; i < 8; ++i) {
    writers.emplace_back([&] {
      for (int n = 0; n < 5; ++n) EXPECT_TRUE(client.put("logs", "x").get());
    });
  }
  for (std::thread& writer : writers) writer.join();
}

TEST(Client, WhatOnlyReadsOutlivesAServerThatFallsSilent) {
  FakeServer silent;
  silent.set_script(greeted_then({.kind = Action::Kind::kSilence}));
  FakeServer server;
  server.add_topic("logs");
  Client client(one_connection(silent, server, 8s));
  const auto state = client.state("logs").get();
  EXPECT_TRUE(state) << state.error().text;
}

TEST(Client, AServerThatWasAskedToWaitIsNotSilent) {
  FakeServer server;
  server.set_script([](std::string_view) { return Action{.kind = Action::Kind::kSilence}; });
  ClientOptions options = options_for(server.address());
  options.request_timeout = 50ms;
  Client client(options);
  const auto asked = std::chrono::steady_clock::now();
  EXPECT_FALSE(client.lease("jobs", "mail", {.wait = 200ms}).get());
  EXPECT_GE(std::chrono::steady_clock::now() - asked, 250ms);
}

TEST(Client, RecordsAreFetchedWithTheirPlacesAndKeys) {
  FakeServer server;
  server.set_script([](std::string_view request) -> Action {
    EXPECT_EQ(request, "FETCH logs earliest max=10 bytes=1048576 wait=5");
    std::string answer = "OK 7 2 9 12\n";
    for (std::uint64_t offset : {7U, 8U}) {
      const protocol::Record record{.position = protocol::RecordPosition{Offset(offset), 1'700'000'000'000},
                                    .key = "k",
                                    .headers = {{.name = "type", .value = "order"}},
                                    .value = "tea"};
      EXPECT_TRUE(protocol::append_record(answer, record));
    }
    return {.kind = Action::Kind::kAnswer, .answer = std::move(answer)};
  });
  Client client(options_for(server.address()));
  const auto records = client.fetch("logs", "earliest", {.max_records = 10, .wait = 5ms}).get();
  ASSERT_TRUE(records) << records.error().text;
  ASSERT_EQ(records->size(), 2U);
  EXPECT_EQ((*records)[1].offset, 8U);
  EXPECT_EQ((*records)[1].key, "k");
  EXPECT_EQ((*records)[0].value, "tea");
  ASSERT_EQ((*records)[0].headers.size(), 1U);
  EXPECT_EQ((*records)[0].headers[0].second, "order");
  EXPECT_EQ(records->next_offset(), 9U);
  EXPECT_EQ(records->end_offset(), 12U);
}

TEST(Client, ThatAsksForNullsIsToldOfThem) {
  for (const char* answer_to_hello : {"OK {\"max_frame_bytes\":65536}", "ERR invalid argument: an older server"}) {
    FakeServer server;
    server.set_script([&](std::string_view request) -> Action {
      if (request.starts_with("HELLO")) return {.kind = Action::Kind::kAnswer, .answer = answer_to_hello};
      std::string answer = "OK 7 2 9 12\n";
      const protocol::RecordPosition seven{.offset = Offset(7)};
      const protocol::RecordPosition eight{.offset = Offset(8)};
      EXPECT_TRUE(protocol::append_record(answer, {.position = seven, .value = "", .null_value = true}));
      EXPECT_TRUE(protocol::append_record(answer, {.position = eight, .value = ""}));
      return {.kind = Action::Kind::kAnswer, .answer = std::move(answer)};
    });
    auto options = options_for(server.address());
    options.nulls = true;
    Client client(options);
    const auto records = client.fetch("users", "earliest").get();
    ASSERT_TRUE(records) << records.error().text;
    ASSERT_EQ(records->size(), 2U);
    EXPECT_TRUE((*records)[0].null_value);
    EXPECT_FALSE((*records)[1].null_value);
    EXPECT_EQ(server.requests().at(1), "HELLO nulls=1");
  }
}

TEST(Client, AnAnswerThatDoesNotAddUpIsNoRecords) {
  for (const char* answer : {"OK 7 2 9", "OK 7 1 8 8\n", "OK x", "OK 7 1 8 8\nabc", "OK"}) {
    FakeServer server;
    server.set_script([&](std::string_view) -> Action { return {.kind = Action::Kind::kAnswer, .answer = answer}; });
    Client client(options_for(server.address()));
    const auto records = client.fetch("logs", "0").get();
    ASSERT_FALSE(records) << answer;
    EXPECT_EQ(records.error().kind, ErrorKind::kProtocol) << answer;
  }
}

TEST(Client, ARequestThatNoServerWouldTakeIsRefusedHere) {
  FakeServer server;
  Client client(options_for(server.address()));
  EXPECT_EQ(client.put("two words", "x").get().error().kind, ErrorKind::kInvalidRequest);
  EXPECT_EQ(client.put("logs", "").get().error().kind, ErrorKind::kInvalidRequest);
  EXPECT_EQ(client.append("logs", std::string(70'000, 'x')).get().error().kind, ErrorKind::kInvalidRequest);
  EXPECT_EQ(server.requests().size(), 0U);
}

}  // namespace
}  // namespace walrus::client
