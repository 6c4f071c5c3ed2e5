// HELLO: larger frames, and what they may cost.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/version.h"
#include "net/client/byte_budget.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

using std::chrono::milliseconds;

const std::string kLargePut = "PUT t " + std::string(1 * limits::kMiB, 'x');

TEST(Hello, TellsWhatTheConnectionMaySend) {
  SessionOptions options;
  options.node = NodeId(3);
  SessionServer server(options);
  RawClient client(server.port());
  EXPECT_EQ(client.ask("HELLO"), R"(OK {"version":")" + software_version() +
                                     R"(","node_id":3,"max_frame_bytes":65536,"max_record_bytes":16777216,)"
                                     R"("max_write_bytes":25165824})");
}

TEST(Hello, AllowsLargerFramesUpToItsLimitOnThisConnectionOnly) {
  SessionServer server;
  RawClient large(server.port());
  RawClient small(server.port());
  EXPECT_NE(large.ask("HELLO max_frame=2000000").find(R"("max_frame_bytes":2000000,)"), std::string::npos);
  EXPECT_EQ(large.ask(kLargePut), "OK");
  EXPECT_EQ(small.ask(kLargePut), "ERR invalid frame length");
  EXPECT_EQ(large.ask("PUT t " + std::string(2'000'000, 'x')), "ERR invalid frame length");
  EXPECT_NE(large.ask("HELLO max_frame=4000000000").find(R"("max_frame_bytes":67108864,)"), std::string::npos);
  EXPECT_NE(large.ask("HELLO max_frame=1").find(R"("max_frame_bytes":65536,)"), std::string::npos)
      << "what is documented always fits";
  EXPECT_EQ(large.ask("HELLO colour=red"), "ERR invalid argument: option 'colour' is not known here");
}

TEST(Hello, InAPipelineCountsFromTheNextRequestOn) {
  SessionServer server;
  RawClient client(server.port());
  ASSERT_TRUE(client.send(frame("PUT t a") + frame("HELLO max_frame=2000000") + frame(kLargePut) + frame("PUT t b")));
  EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(client.reply().value_or("").starts_with("OK {"));
  EXPECT_EQ(client.reply(), "OK");
  EXPECT_EQ(client.reply(), "OK");
}

TEST(LargeFrames, OfManyConnectionsShareABound) {
  SessionOptions options;
  options.max_large_frames_bytes = 3 * limits::kMiB;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().hold = true; });
  std::vector<RawClient> clients;
  for (int i = 0; i < 6; ++i) {
    RawClient& client = clients.emplace_back(server.port());
    ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
    // Send only half of the frame: the server does not read from a connection that has no room in the budget.
    const std::string bytes = frame(kLargePut);
    client.send_without_waiting(std::string_view(bytes).substr(0, bytes.size() / 2));
  }
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().large_frames().reserved() > limits::kMiB; }));
  EXPECT_LE(server.run([](auto& s) { return s.group().large_frames().reserved(); }), 3 * limits::kMiB);
  EXPECT_LE(server.run([](auto& s) { return s.group().buffer_bytes(); }), 5 * limits::kMiB);
}

TEST(LargeFrames, WaitForRoomAndAreAllCarriedOut) {
  SessionOptions options;
  options.max_large_frames_bytes = 2 * limits::kMiB + limits::kMiB / 2;
  SessionServer server(options);
  std::vector<std::thread> clients;
  std::atomic<int> answered{0};
  clients.reserve(8);
  for (int i = 0; i < 8; ++i) {
    clients.emplace_back([&] {
      RawClient client(server.port());
      ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
      for (int n = 0; n < 5; ++n) {
        ASSERT_EQ(client.ask(kLargePut), "OK");
        ++answered;
      }
    });
  }
  for (std::thread& client : clients) client.join();
  EXPECT_EQ(answered, 40);
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.group().large_frames().reserved() == 0; }));
}

TEST(LargeFrames, OfOneConnectionDoNotHoldRoomWhileTheyWaitForMore) {
  SessionOptions options;
  options.max_large_frames_bytes = 2'000'000;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().hold = true; });
  const std::string first = frame("PUT t " + std::string(900'000, 'x'));
  const std::string second = frame("PUT t " + std::string(1'500'000, 'x'));
  constexpr std::size_t kBegun = 1000;
  std::vector<RawClient> clients;
  for (int i = 0; i < 2; ++i) {
    RawClient& client = clients.emplace_back(server.port());
    ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
    ASSERT_TRUE(client.send(first + second.substr(0, kBegun)));
  }
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().buffered_bytes() >= 2 * (900'000 + kBegun); }));
  server.run([](auto& s) {
    s.sink().hold = false;
    for (const auto& request : std::exchange(s.sink().held, {})) {
      s.sink().answer(request);
      request.sink->flush();
    }
  });
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().large_frames().reserved() > 1'500'000; }))
      << "nobody has room for all of the second frame";
  std::vector<std::thread> senders;
  senders.reserve(clients.size());
  for (RawClient& client : clients) {
    senders.emplace_back([&] {
      EXPECT_TRUE(client.send(std::string_view(second).substr(kBegun)));
      EXPECT_EQ(client.reply(), "OK");
      EXPECT_EQ(client.reply(), "OK");
    });
  }
  for (std::thread& sender : senders) sender.join();
}

TEST(LargeFrames, GiveTheirRoomBackBeforeTheRequestBehindThemIsAnswered) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
  ASSERT_TRUE(client.send(frame("GET t") + frame(kLargePut) + frame("GET t")));
  const auto answer_next = [&] {
    ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
    server.run([](auto& s) {
      const auto request = std::exchange(s.sink().held, {}).front();
      s.sink().answer(request);
      request.sink->flush();
    });
  };
  answer_next();
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
  EXPECT_GT(server.run([](auto& s) { return s.group().large_frames().reserved(); }), limits::kMiB) << "of the PUT";
  answer_next();
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
  EXPECT_EQ(server.run([](auto& s) { return s.group().large_frames().reserved(); }), 0u)
      << "while the second GET waits";
}

TEST(LargeFrames, HoldNoRoomBehindAReadThatWaits) {
  SessionOptions options;
  options.max_large_frames_bytes = limits::kMiB + limits::kMiB / 2;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient follower(server.port());
  ASSERT_TRUE(follower.ask("HELLO max_frame=2000000").starts_with("OK"));
  ASSERT_TRUE(follower.send_frame("FETCH t latest wait=300000"));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
  server.run([](auto& s) { s.sink().held.front().sink->park(s.sink().held.front().slot); });
  follower.send_without_waiting(frame(kLargePut));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().buffered_bytes() > limits::kWaitingReadBytes; }));

  server.run([](auto& s) { s.sink().hold = false; });
  RawClient writer(server.port());
  ASSERT_TRUE(writer.ask("HELLO max_frame=2000000").starts_with("OK"));
  EXPECT_EQ(writer.ask(kLargePut), "OK");
  server.run([](auto& s) {
    const auto request = std::exchange(s.sink().held, {}).front();
    s.sink().answer(request);
    request.sink->flush();
  });
  EXPECT_EQ(follower.reply(), "OK") << "to the FETCH";
}

TEST(LargeFrames, GiveTheirRoomBackWhenTheyAreAnsweredWhateverElseIsOwed) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
  ASSERT_TRUE(client.send(frame(kLargePut) + frame("PUT t a")));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 2; }));
  EXPECT_GT(server.run([](auto& s) { return s.group().large_frames().reserved(); }), limits::kMiB);
  server.run([](auto& s) {
    const auto request = s.sink().held.front();
    s.sink().answer(request);
    request.sink->flush();
  });
  EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.group().large_frames().reserved() == 0; }));
}

TEST(LargeFrames, GiveTheirRoomBackWhenTheConnectionBreaks) {
  SessionOptions options;
  options.max_large_frames_bytes = limits::kMiB;
  SessionServer server(options);
  RawClient waiting(server.port());
  {
    RawClient client(server.port());
    ASSERT_TRUE(client.ask("HELLO max_frame=2000000").starts_with("OK"));
    const std::string bytes = frame(kLargePut);
    ASSERT_TRUE(client.send(std::string_view(bytes).substr(0, 200'000)));
    ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().large_frames().reserved() > 0; }));
    ASSERT_TRUE(waiting.ask("HELLO max_frame=2000000").starts_with("OK"));
    waiting.send_without_waiting(bytes);
  }
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.open_connections() == 1; }));
  EXPECT_TRUE(
      server.wait_until([](auto& s) { return s.sink().submitted > 0 || s.group().large_frames().reserved() > 0; }));
}

TEST(LargeFrames, ThatComeTooSlowlyAreGivenUpOnlyWhenOthersWaitForTheRoom) {
  SessionOptions options;
  options.sweep_interval = milliseconds(5);
  options.partial_frame_timeout = milliseconds(500);
  options.max_large_frames_bytes = 100 * limits::kMiB;
  SessionServer server(options);
  RawClient client(server.port());
  RawClient waiting(server.port());
  ASSERT_TRUE(client.ask("HELLO max_frame=67108864").starts_with("OK"));
  ASSERT_TRUE(waiting.ask("HELLO max_frame=67108864").starts_with("OK"));
  std::string length;
  append_little(length, std::uint32_t{64 * limits::kMiB});
  ASSERT_TRUE(client.send(length));
  const auto begin = std::chrono::steady_clock::now();
  while (std::chrono::steady_clock::now() - begin < 2 * options.partial_frame_timeout) {
    ASSERT_TRUE(client.send("x"));
    ASSERT_TRUE(server.wait_for_sweeps(1));
  }
  ASSERT_TRUE(waiting.send(length));
  while (client.send("x")) {
    ASSERT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(10));
    ASSERT_TRUE(server.wait_for_sweeps(1));
  }
}

TEST(ReplyFrame, IsOneOfFourForms) {
  using Kind = text::Reply::Kind;
  const auto frame_of = [](const text::Reply& reply) {
    std::array<char, 12> buffer{};
    return std::string(text::frame_head(reply, false, buffer)).append(reply.payload);
  };
  EXPECT_EQ(frame_of({Kind::kOk, {}}), frame("OK"));
  EXPECT_EQ(frame_of({Kind::kOkPayload, " a "}), frame("OK  a "));
  EXPECT_EQ(frame_of({Kind::kEmpty, {}}), frame("EMPTY"));
  EXPECT_EQ(frame_of({Kind::kError, "topic not found"}), frame("ERR topic not found"));
}

}  // namespace
}  // namespace walrus::net
