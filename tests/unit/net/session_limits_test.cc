// What one client can cost: time, memory, connections.
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "tests/harness/idle_threads.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

using std::chrono::milliseconds;

SessionOptions impatient() {
  SessionOptions options;
  options.sweep_interval = milliseconds(10);
  options.partial_frame_timeout = milliseconds(100);
  options.stalled_reply_timeout = milliseconds(100);
  options.linger_timeout = milliseconds(100);
  return options;
}

/// Writes `bytes` over and over until the server is idle and still takes none. Returns the number of bytes sent.
std::size_t send_until_stuck(RawClient& client, const std::string& bytes) {
  std::size_t sent = 0;
  int refused = 0;
  while (refused < 3 && sent < 512 * limits::kMiB) {
    const std::size_t size = client.send_without_waiting(std::string_view(bytes).substr(sent % bytes.size()));
    sent += size;
    refused = size == 0 ? refused + 1 : 0;
    EXPECT_TRUE(size > 0 || test::other_threads_become_idle());
  }
  return sent;
}

TEST(SessionLimits, HalfAFrameEndsItsConnectionAndNoOther) {
  SessionServer server(impatient());
  RawClient half(server.port());
  RawClient idle(server.port());
  RawClient half_length(server.port());
  RawClient half_skipped(server.port());
  ASSERT_TRUE(half.send(frame("PUT t a").substr(0, 7)));
  ASSERT_TRUE(half_length.send("\5"));
  std::string oversize;
  append_little(oversize, std::uint32_t{100'000});
  ASSERT_TRUE(half_skipped.send(oversize + "body"));
  EXPECT_EQ(half_skipped.reply(), "ERR invalid frame length");
  EXPECT_TRUE(half.closed_by_server());
  EXPECT_TRUE(half_length.closed_by_server());
  EXPECT_TRUE(half_skipped.closed_by_server());
  EXPECT_EQ(idle.ask("GET a"), "OK a");
  EXPECT_EQ(server.open_connections(), 1u);
}

TEST(SessionLimits, ASlowSenderIsServedAsLongAsItSends) {
  SessionOptions options = impatient();
  options.partial_frame_timeout = milliseconds(500);  // less than the frame takes, far more than a pause
  SessionServer server(options);
  RawClient slow(server.port());
  slow.set_no_delay();
  for (const char byte : frame("GET slow")) {
    ASSERT_TRUE(slow.send({&byte, 1}));
    ASSERT_TRUE(server.wait_for_sweeps(6));
  }
  EXPECT_EQ(slow.reply(), "OK slow");
}

TEST(SessionLimits, UnansweredRequestsStopTheReadingAndCostBoundedMemory) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  std::string requests;
  for (int i = 0; i < 64; ++i) requests += frame("PUT t " + std::string(1000, 'x'));
  send_until_stuck(client, requests);
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().payload_bytes >= limits::kMaxPipelinedBytes / 2; }));
  EXPECT_LE(server.run([](auto& s) { return s.sink().payload_bytes; }), limits::kMaxPipelinedBytes);
  EXPECT_LE(server.run([](auto& s) { return s.group().buffered_bytes(); }),
            limits::kMaxPipelinedBytes + limits::kClientReadBytes + limits::kMaxFrameBytes);
  EXPECT_EQ(RawClient(server.port()).ask("nonsense"), "ERR unknown command");
  // All requests proceed once the sink answers.
  server.run([](auto& s) {
    s.sink().hold = false;
    auto held = std::exchange(s.sink().held, {});
    for (const auto& request : held) s.sink().answer(request);
    held.front().sink->flush();
  });
  for (int i = 0; i < 5000; ++i) ASSERT_EQ(client.reply(), "OK");
}

TEST(SessionLimits, NoMoreThanTheLimitOfRequestsIsInFlight) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  std::string requests;
  for (int i = 0; i < 64; ++i) requests += frame("PUT t x");
  send_until_stuck(client, requests);
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() >= limits::kMaxPipelinedRequests; }));
  EXPECT_EQ(RawClient(server.port()).ask("nonsense"), "ERR unknown command");  // gives the first client a turn
  EXPECT_EQ(server.run([](auto& s) { return s.sink().held.size(); }), limits::kMaxPipelinedRequests);
}

TEST(SessionLimits, AReaderThatNeverReadsCostsBoundedMemory) {
  SessionServer server;
  server.run([](auto& s) { s.sink().record = std::string(60'000, 'r'); });
  RawClient client(server.port(), 4096);
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += frame("GET t");
  send_until_stuck(client, requests);
  EXPECT_LE(server.run([](auto& s) { return s.group().buffered_bytes(); }),
            limits::kMaxPipelinedBytes + limits::kClientReadBytes + limits::kMaxFrameBytes);
  EXPECT_EQ(RawClient(server.port()).ask("REGISTER a"), "OK");
  // The client still gets its replies when it starts to read.
  for (int i = 0; i < 500; ++i) ASSERT_EQ(client.reply().value_or("").size(), 60'003u);
}

TEST(SessionLimits, AReaderThatNeverReadsIsClosedInTheEnd) {
  SessionServer server(impatient());
  server.run([](auto& s) { s.sink().record = std::string(60'000, 'r'); });
  RawClient client(server.port(), 4096);
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += frame("GET t");
  send_until_stuck(client, requests);
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.open_connections() == 0; }));
  EXPECT_EQ(server.run([](auto& s) { return s.group().buffered_bytes(); }), 0u);
}

TEST(SessionLimits, AReaderWhoIsSlowIsServedAsLongAsHeReads) {
  SessionOptions options = impatient();
  options.stalled_reply_timeout = milliseconds(500);
  SessionServer server(options);
  server.run([](auto& s) { s.sink().record = std::string(10'000, 'r'); });
  RawClient client(server.port(), 4096);
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += frame("GET t");
  send_until_stuck(client, requests);
  for (int i = 0; i < 50; ++i) {
    ASSERT_EQ(client.reply().value_or("").size(), 10'003u) << i;
    ASSERT_TRUE(server.wait_for_sweeps(2));
  }
  EXPECT_EQ(server.open_connections(), 1u);
}

TEST(SessionLimits, AllSessionsTogetherHoldABoundedAmount) {
  SessionOptions options;
  options.max_client_bytes = 1 * limits::kMiB;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().hold = true; });
  std::vector<RawClient> clients;
  std::string requests;
  for (int i = 0; i < 64; ++i) requests += frame("PUT t " + std::string(1000, 'x'));
  for (int i = 0; i < 8; ++i) send_until_stuck(clients.emplace_back(server.port()), requests);
  EXPECT_LE(server.run([](auto& s) { return s.sink().payload_bytes; }),
            options.max_client_bytes + 8 * (limits::kFairClientBytes + 4 * limits::kClientReadBytes));
  // Each client still has its fair share.
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() >= limits::kFairClientBytes / 1000 * 8; }));
}

TEST(SessionLimits, AConnectionTooManyIsToldSo) {
  SessionServer server({}, 2);
  RawClient first(server.port());
  RawClient second(server.port());
  EXPECT_EQ(first.ask("GET a"), "OK a");
  EXPECT_EQ(second.ask("GET a"), "OK a");
  RawClient third(server.port());
  EXPECT_EQ(third.reply(), "ERR overloaded: not carried out, try again: too many connections");
  EXPECT_TRUE(third.closed_by_server());
  EXPECT_EQ(first.ask("GET a"), "OK a");
}

TEST(SessionLimits, APortKeepsItsGuaranteedConnectionsWhenOtherPortsAreAtTheLimit) {
  SessionServer server({}, 10);
  server.run([](auto& s) {
    s.listener().guarantee_connections(1);
    return s.count().open += 1'000;
  });
  {
    RawClient first(server.port());
    EXPECT_EQ(first.ask("GET a"), "OK a");
    EXPECT_TRUE(RawClient(server.port()).closed_by_server());
  }
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.open_connections() == 1'000; }));
  EXPECT_EQ(RawClient(server.port()).ask("GET a"), "OK a");
}

TEST(SessionLimits, ThousandsOfIdleConnectionsHoldNoBuffers) {
  SessionServer server(impatient());
  std::vector<RawClient> clients;
  for (int i = 0; i < 400; ++i) {
    RawClient& client = clients.emplace_back(server.port());
    ASSERT_EQ(client.ask("GET a"), "OK a");
  }
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().buffer_bytes() == 0; }));
  EXPECT_EQ(server.run([](auto& s) { return s.group().sessions(); }), 400u);
  for (RawClient& client : clients) ASSERT_EQ(client.ask("GET b"), "OK b");
}

TEST(SessionRate, WhoSendsTooMuchIsSlowedDownNotDropped) {
  SessionOptions options;
  options.bytes_per_second = 200'000;
  options.partial_frame_timeout = milliseconds(10);  // waiting for its turn is no fault of the client's
  options.sweep_interval = milliseconds(5);
  SessionServer server(options);
  RawClient client(server.port());
  std::string requests;
  for (int i = 0; i < 100; ++i) requests += frame("PUT t " + std::string(1000, 'x'));
  const auto begin = std::chrono::steady_clock::now();
  std::thread sending([&] { EXPECT_TRUE(client.send(requests)); });
  for (int i = 0; i < 100; ++i) ASSERT_EQ(client.reply(), "OK") << i;
  sending.join();
  // 100 kB at 200 kB a second; the last read goes through before it is paid for.
  EXPECT_GE(std::chrono::steady_clock::now() - begin, milliseconds(350));
  EXPECT_EQ(RawClient(server.port()).ask("GET a"), "OK a") << "others are not concerned";
}

TEST(SessionRate, RepliesCountToo) {
  SessionOptions options;
  options.bytes_per_second = 200'000;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().record = std::string(10'000, 'r'); });
  RawClient client(server.port());
  const auto begin = std::chrono::steady_clock::now();
  for (int i = 0; i < 10; ++i) ASSERT_EQ(client.ask("GET t").size(), 10'003u);
  EXPECT_GE(std::chrono::steady_clock::now() - begin, milliseconds(400));
}

TEST(SessionStop, AnswersWhatIsInFlightAndThenCloses) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  ASSERT_TRUE(client.send_frame("PUT t a"));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
  std::thread answering([&] {
    ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().stopping(); }));
    server.run([](auto& s) {
      s.sink().answer(s.sink().held.front());
      s.sink().held.front().sink->flush();
      s.sink().held.clear();
    });
  });
  server.stop_group(std::chrono::seconds(10));
  answering.join();
  EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(client.closed_by_server());
}

/// A client sends more requests than are answered, and starts to read after `paused_checks` checks of the stopping
/// server. It must get a reply to every request that was executed.
void expect_all_replies_at_a_stop(std::uint64_t paused_checks) {
  SessionOptions options;
  options.sweep_interval = kStopCheckInterval;
  SessionServer server(options);
  server.run([](auto& s) { s.sink().record = std::string(60'000, 'r'); });
  RawClient client(server.port(), 4096);
  std::string requests;
  for (int i = 0; i < 1000; ++i) requests += frame("GET t");
  send_until_stuck(client, requests);
  std::thread stopping([&] { server.stop_group(std::chrono::seconds(10)); });
  EXPECT_TRUE(server.wait_until([](auto& s) { return s.group().stopping(); }));
  EXPECT_TRUE(server.wait_for_sweeps(paused_checks));
  std::size_t replies = 0;
  while (client.reply()) ++replies;
  EXPECT_EQ(replies, server.run([](auto& s) { return s.sink().submitted; }));
  client.finish_sending();
  stopping.join();
}

TEST(SessionStop, AnswersARequestThatHasComeButIsUnread) {
  SessionServer server;
  RawClient client(server.port());
  ASSERT_EQ(client.ask("GET logs"), "OK logs");
  // This timer is due just before the one that ends the goodbye time, so the loop does not poll the socket in between.
  boost::asio::steady_timer last_moment(server.group().context());
  server.stop_group(std::chrono::seconds(10), [&] {
    last_moment.expires_after(limits::kGoodbyeTime);
    last_moment.async_wait([&](auto) { client.send_frame("PUT logs last"); });
  });
  EXPECT_EQ(client.reply(), "OK");
  EXPECT_TRUE(client.closed_by_server());
}

TEST(SessionStop, AnswersAClientThatHasSentNothingSinceTheLastSweep) {
  SessionServer server(impatient());
  RawClient client(server.port());
  ASSERT_EQ(client.ask("GET logs"), "OK logs");
  ASSERT_TRUE(server.wait_for_sweeps(1));
  server.stop_group(std::chrono::seconds(10),
                    [&] { boost::asio::post(server.group().context(), [&] { client.send_frame("GET late"); }); });
  EXPECT_EQ(client.reply(), "OK late");
}

TEST(SessionStop, AClientThatHasSentMoreGetsAllAnswersThereAre) { expect_all_replies_at_a_stop(0); }

TEST(SessionStop, WaitsForAReaderThatPausesWhenItsRecordsCountAsRead) {
  expect_all_replies_at_a_stop(std::uint64_t{2} * kMaxStopChecks);  // like a pause for garbage collection
}

TEST(SessionStop, DoesNotWaitLongerThanItIsTold) {
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  RawClient client(server.port());
  ASSERT_TRUE(client.send_frame("PUT t a"));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == 1; }));
  server.stop_group(milliseconds(20));
  EXPECT_TRUE(client.closed_by_server());
  server.run([](auto& s) { s.sink().held.clear(); });
}

}  // namespace
}  // namespace walrus::net
