// Read requests whose answers are large, or take a long time.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

using std::chrono::milliseconds;
using Kind = text::Reply::Kind;

SessionOptions watchful() {
  SessionOptions options;
  options.sweep_interval = milliseconds(10);
  return options;
}

std::string repeated(std::string_view request, int times) {
  std::string requests;
  for (int i = 0; i < times; ++i) requests += frame(request);
  return requests;
}

/// Has the sink delay and park `count` requests.
bool park(SessionServer& server, std::size_t count) {
  std::size_t parked = 0;
  return server.wait_until([&](auto& s) {
    for (; parked < s.sink().held.size(); ++parked) {
      const auto& request = s.sink().held[parked];
      request.sink->park(request.slot);
    }
    return parked == count;
  });
}

/// Sends `request` a hundred times in one write, and returns how many are in flight together.
std::size_t together(std::string_view request) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  EXPECT_TRUE(client.send(repeated(request, 100)));
  EXPECT_TRUE(server.wait_until([](auto& s) { return !s.sink().held.empty(); }));
  return server.run([](auto& s) { return std::exchange(s.sink().held, {}).size(); });
}

TEST(SessionReads, AreFewAtATimeHoweverLittleTheyAskFor) {
  EXPECT_EQ(together("FETCH t 0 bytes=1"), 1u);
  EXPECT_EQ(together("READ t g bytes=1"), 16u);
  EXPECT_EQ(together("READ t g bytes=1 wait=1"), 64u);
  EXPECT_EQ(together("LEASE t g bytes=1"), 16u);
}

/// When many waiting reads get records at the same time, the first are answered and the others are refused.
void expect_bounded_answers(std::string_view request, std::size_t readers) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  ASSERT_TRUE(client.send(repeated(request, static_cast<int>(readers))));
  ASSERT_TRUE(park(server, readers));
  const SharedBytes records(std::string(3 * limits::kMiB, 'r'));
  server.run([&](auto& s) {
    for (const auto& request : s.sink().held)
      request.sink->on_reply(request.slot, {Kind::kOkPayload, {}, {&records, 1}});
    s.sink().held.front().sink->flush();
    s.sink().held.clear();
  });
  for (int i = 0; i < 2; ++i) EXPECT_EQ(client.reply().value_or("").size(), records.size() + 3);
  for (std::size_t i = 2; i < readers; ++i) {
    ASSERT_TRUE(client.reply().value_or("").starts_with("ERR overloaded: not carried out, try again")) << i;
  }
}

TEST(SessionReads, ThatWaitedAreAnsweredAsFarAsThereIsRoom) {
  expect_bounded_answers("FETCH t latest wait=60000", 100);
  expect_bounded_answers("READ t g commit=none wait=60000", 60);
}

TEST(SessionReads, OfManyConnectionsAreCarriedOutFewAtATime) {
  constexpr std::size_t kReaders = 100;
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  std::vector<RawClient> clients;
  for (std::size_t i = 0; i < kReaders; ++i) {
    ASSERT_TRUE(clients.emplace_back(server.port()).send_frame("FETCH t 0"));
  }
  std::size_t answered = 0;
  std::size_t most = 0;
  ASSERT_TRUE(server.wait_until([&](auto& s) {
    const auto held = std::exchange(s.sink().held, {});
    most = std::max(most, held.size());
    answered += held.size();
    for (const auto& request : held) {
      s.sink().answer(request);
      request.sink->flush();
    }
    return answered == kReaders;
  }));
  EXPECT_LE(most, kReaders / 2);
  for (RawClient& client : clients) ASSERT_EQ(client.reply(), "OK");
}

constexpr std::size_t kLargeReply = limits::kMiB;

/// Clients that ask for far more than fits into their sockets, and read nothing.
std::vector<RawClient> silent_clients(std::size_t count, std::uint16_t port, std::string_view request) {
  std::vector<RawClient> silent;
  for (std::size_t i = 0; i < count; ++i) {
    EXPECT_TRUE(silent.emplace_back(port, 4096).send(repeated(request, 16)));
  }
  return silent;
}

TEST(SessionReads, OfClientsThatTakeNothingLeaveRoomForThoseOfOthers) {
  SessionOptions options = watchful();
  options.max_reply_bytes = 16 * limits::kMiB;
  options.stalled_reply_timeout = milliseconds(500);
  SessionServer server(options);
  server.run([](auto& s) { s.sink().record = std::string(kLargeReply, 'r'); });
  RawClient reader(server.port());
  const auto silent = silent_clients(40, server.port(), "FETCH t 0");
  std::size_t most = 0;
  for (int i = 0; i < 30; ++i) {
    ASSERT_EQ(reader.ask("FETCH t 0").size(), kLargeReply + 3) << i;
    ASSERT_EQ(RawClient(server.port()).ask("FETCH t 0").size(), kLargeReply + 3) << i;
    most = std::max(most, server.run([](auto& s) { return s.group().response_budget().unsent(); }));
  }
  EXPECT_LE(most, options.max_reply_bytes);
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.open_connections() == 1; }))
      << "who waits to read is closed, too";
  EXPECT_EQ(reader.ask("FETCH t 0").size(), kLargeReply + 3);
}

TEST(SessionReads, ThatNobodyTakesEndTheirConnectionsSoonerWhenTheyFillTheRoom) {
  SessionOptions options = watchful();
  options.max_reply_bytes = 8 * limits::kMiB;
  options.exhausted_response_timeout = milliseconds(50);
  SessionServer server(options);
  server.run([](auto& s) { s.sink().record = std::string(kLargeReply, 'r'); });
  const auto silent = silent_clients(20, server.port(), "GET t");
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().response_budget().exhausted(); }));
  ASSERT_TRUE(server.wait_until([](auto& s) { return !s.group().response_budget().exhausted(); }));
  EXPECT_GT(server.open_connections(), 0U) << "more are closed than need be";
  EXPECT_EQ(RawClient(server.port()).ask("FETCH t 0").size(), kLargeReply + 3);
}

TEST(SessionReads, ThatWaitDoNotKeepTheConnectionOfAClientThatIsGone) {
  SessionServer server(watchful());
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient patient(server.port());
  {
    RawClient gone(server.port());
    RawClient gone_with_more(server.port());
    for (RawClient* client : {&patient, &gone, &gone_with_more}) {
      ASSERT_TRUE(client->send_frame("FETCH t latest wait=60000"));
    }
    ASSERT_TRUE(gone_with_more.send_frame("PUT t x"));
    ASSERT_TRUE(park(server, 3));
  }
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.open_connections() == 1; }));
  server.run([](auto& s) {
    for (const auto& request : s.sink().held) s.sink().answer(request);
    for (const auto& request : s.sink().held) request.sink->flush();
    s.sink().held.clear();
  });
  EXPECT_EQ(patient.reply(), "OK");
}

}  // namespace
}  // namespace walrus::net
