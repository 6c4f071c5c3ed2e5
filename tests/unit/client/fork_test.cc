// Programs that fork with a client open: the child is told so at once, and the parent notices nothing.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <unistd.h>
#include <utility>

#include "tests/harness/in_child.h"
#include "tests/unit/client/fake_server.h"
#include "walrus/client/client.h"
#include "walrus/client/connection.h"
#include "walrus/client/producer.h"

namespace walrus::client {
namespace {

using test::in_child;
using testing::FakeServer;

class Fork : public ::testing::Test {
 protected:
  Fork() { server_.add_topic("t", {"first", "second"}); }

  std::vector<Endpoint> endpoints() const { return parse_endpoints(server_.address()).value(); }
  Client client() const { return Client({.endpoints = endpoints(), .connections = 1}); }

  template <class T>
  static std::string told(const Result<T>& result) {
    if (result) return "ok";
    return (result.error().kind == ErrorKind::kClosed ? "closed: " : "other: ") + result.error().text;
  }

  FakeServer server_;
  const std::string elsewhere_ = "closed: opened by another process (pid " + std::to_string(::getpid()) +
                                 ") before fork(); open one in this process";
};

TEST_F(Fork, CallsOfAClientFailAtOnceInTheChild) {
  Client ours = client();
  ASSERT_TRUE(ours.put("t", "before").get());
  EXPECT_EQ(in_child([&] { return told(ours.put("t", "x").get()); }), elsewhere_);
  EXPECT_EQ(in_child([&] { return told(ours.fetch("t", "0", {.wait = std::chrono::seconds(60)}).get()); }), elsewhere_);
  EXPECT_EQ(in_child([&] { return told(ours.call("METRICS", true).get()); }), elsewhere_);
  EXPECT_TRUE(ours.put("t", "after").get());
  EXPECT_EQ(server_.records("t"), (std::vector<std::string>{"first", "second", "before", "after"}));
  EXPECT_EQ(server_.connections(), 1U);
}

TEST_F(Fork, WhatTheParentHasAskedIsOfUnknownOutcomeInTheChild) {
  server_.set_script([](std::string_view) { return FakeServer::Action{.kind = FakeServer::Action::Kind::kSilence}; });
  Client ours = client();
  Pending<Result<void>> put = ours.put("t", "x");
  const std::string expected = "other: asked by another process before fork(): the answer goes there";
  EXPECT_EQ(in_child([&] { return told(put.get()); }), expected);
  EXPECT_EQ(in_child([&] { return std::string(put.wait_for(std::chrono::hours(1)) ? "ready" : "not ready"); }),
            "ready");
  EXPECT_EQ(in_child([&] {
              std::string text;
              put.then([&](const Result<void>& answer) { text = told(answer); });
              return text;
            }),
            expected);
  EXPECT_FALSE(put.ready()) << "the parent still waits";
}

TEST_F(Fork, ACallbackInTheChildDoesNotWaitForTheExecutorOfTheParent) {
  Client ours({.endpoints = endpoints(), .resume = [](auto /*work*/) {}});
  EXPECT_EQ(in_child([&] {
              std::string text;
              ours.put("t", "x").then([&](const Result<void>& answer) { text = told(answer); });
              return text;
            }),
            elsewhere_);
}

TEST_F(Fork, AClientOfTheParentCanBeDestroyedAndReplacedInTheChild) {
  std::optional<Client> ours = client();
  std::optional<Client> other = client();
  ASSERT_TRUE(ours->put("t", "before").get());
  EXPECT_EQ(in_child([&] {
              other.reset();
              *ours = client();
              return told(ours->put("t", "of the child").get());
            }),
            "ok");
  EXPECT_TRUE(ours->put("t", "after").get());
  EXPECT_TRUE(other->put("t", "last").get());
  EXPECT_EQ(server_.records("t"),
            (std::vector<std::string>{"first", "second", "before", "of the child", "after", "last"}));
}

TEST_F(Fork, RecordsOfAProducerFailAtOnceInTheChild) {
  std::optional<Producer> ours(ProducerOptions{.endpoints = endpoints()});
  ASSERT_TRUE(ours->write("t", {.value = "before"}).get());
  EXPECT_EQ(in_child([&] {
              const std::string written = told(ours->write("t", {.value = "x"}).get());
              const std::string flushed = told(ours->flush());
              ours.reset();
              return written == flushed ? written : written + " / " + flushed;
            }),
            elsewhere_);
  EXPECT_TRUE(ours->write("t", {.value = "after"}).get());
  EXPECT_TRUE(ours->flush());
  EXPECT_EQ(server_.records("t"), (std::vector<std::string>{"first", "second", "before", "after"}));
}

TEST_F(Fork, AConnectionIsTheParentsAlone) {
  std::optional<Connection> ours(Options{.endpoints = endpoints()});
  ASSERT_TRUE(ours->enqueue_get("t"));
  ASSERT_TRUE(ours->enqueue_get("t"));
  ASSERT_EQ(ours->wait_reply().value().payload, "first");
  for (const auto& call : std::vector<std::function<std::string()>>{
           [&] { return told(ours->put("t", "x")); }, [&] { return told(ours->get("t")); },
           [&] { return told(ours->call("METRICS")); }, [&] { return told(ours->metrics()); },
           [&] { return told(ours->enqueue_put("t", "x")); }, [&] { return told(ours->enqueue_get("t")); },
           [&] { return told(ours->wait_reply()); }, [&] { return told(ours->take_reply()); },
           [&] { return told(ours->connect()); }}) {
    EXPECT_EQ(in_child(call), elsewhere_);
  }
  EXPECT_EQ(in_child([&] {
              ours->wait_ready();
              ours.reset();
              return std::string("gone");
            }),
            "gone");
  EXPECT_EQ(ours->wait_reply().value().payload, "second");
  EXPECT_TRUE(ours->put("t", "after"));
  EXPECT_EQ(server_.connections(), 1U);
}

}  // namespace
}  // namespace walrus::client
