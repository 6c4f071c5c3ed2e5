// What many connections can cost together.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <list>
#include <string>
#include <string_view>
#include <utility>

#include "net/client/socket_buffers.h"
#include "net/socket.h"
#include "tests/harness/eventually.h"
#include "tests/harness/idle_threads.h"
#include "tests/unit/net/raw_client.h"
#include "tests/unit/net/session_server.h"

namespace walrus::net {
namespace {

TEST(SocketBuffers, AreSharedEquallyAndRiseLaterThanTheyFall) {
  SocketBuffers buffers(32 * limits::kMiB);
  EXPECT_FALSE(buffers.divide_among(2));
  EXPECT_TRUE(buffers.divide_among(129));
  EXPECT_EQ(buffers.share(), 64 * limits::kKiB);
  EXPECT_FALSE(buffers.divide_among(128));
  EXPECT_TRUE(buffers.divide_among(80));
  EXPECT_EQ(buffers.share(), 128 * limits::kKiB);
  EXPECT_TRUE(buffers.divide_among(0));
  EXPECT_EQ(buffers.share(), SocketBuffers::kUnlimited);
}

TEST(SocketBuffers, NeitherAShareNorAPastThrottleChangesASmallBuffer) {
  using boost::asio::ip::tcp;
  boost::asio::io_context context;
  tcp::acceptor acceptor(context, {boost::asio::ip::address_v4::loopback(), 0});
  const RawClient client(acceptor.local_endpoint().port());
  tcp::socket accepted = acceptor.accept();
  const auto size = [descriptor = accepted.native_handle()] {
    int bytes = 0;
    socklen_t length = sizeof bytes;
    ::getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, &length);
    return bytes;
  };
  const int at_first = size();
  Socket socket(std::move(accepted));
  socket.start();
  socket.limit_buffers(4 * limits::kMiB);
  EXPECT_EQ(size(), at_first);
  socket.throttle_receiving(limits::kMiB / 4);
  socket.limit_buffers(2 * limits::kMiB);
  EXPECT_EQ(size(), limits::kMiB / 4);
  socket.throttle_receiving(std::nullopt);
  EXPECT_EQ(size(), at_first);
}

TEST(SocketBuffers, TellWhenTheReaderIsWhatTheSenderWaitsFor) {
  using boost::asio::ip::tcp;
  boost::asio::io_context context;
  tcp::acceptor acceptor(context, {boost::asio::ip::address_v4::loopback(), 0});
  const RawClient client(acceptor.local_endpoint().port());
  Socket socket(acceptor.accept());
  socket.start();
  EXPECT_FALSE(socket.waits_for_reader());
  const std::string bytes(limits::kMiB, 'x');
  EXPECT_TRUE(test::eventually([&] {
    Socket::Error would_block;
    socket.write(std::array{std::string_view(bytes)}, would_block);
    return socket.waits_for_reader();
  }));
}

TEST(SessionMemory, PartialFramesOfManyClientsWaitInTheirSockets) {
  constexpr std::size_t kClients = 100;
  SessionOptions options;
  options.max_buffer_bytes = 256 * limits::kKiB;
  options.max_large_frames_bytes = 256 * limits::kKiB;
  SessionServer server(options);
  const std::string request = frame("PUT t " + std::string(50'000, 'x'));
  std::list<RawClient> clients;
  for (std::size_t i = 0; i < kClients; ++i) clients.emplace_back(server.port()).send(request.substr(0, 49'000));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.group().sessions() == kClients; }));
  ASSERT_TRUE(test::other_threads_become_idle());
  EXPECT_LE(server.run([](auto& s) { return s.group().buffer_bytes(); }),
            options.max_buffer_bytes + options.max_large_frames_bytes + 2 * kClients * limits::kTightClientBytes);

  RawClient light(server.port());
  light.send(frame("PUT t x"));
  EXPECT_EQ(light.reply(), "OK");
  for (RawClient& client : clients) client.send(request.substr(49'000));
  for (RawClient& client : clients) EXPECT_EQ(client.reply(), "OK");
}

TEST(SessionMemory, ABatchThatManyClientsHaveNotReadCountsOnce) {
  constexpr std::size_t kClients = 3;
  const std::array body{SharedBytes(std::string(16 * limits::kMiB, 'r'))};  // more than a socket holds
  SessionServer server;
  server.run([](auto& s) { s.sink().hold = true; });
  std::list<RawClient> clients;
  for (std::size_t i = 0; i < kClients; ++i) clients.emplace_back(server.port(), 4096).send(frame("GET t"));
  ASSERT_TRUE(server.wait_until([](auto& s) { return s.sink().held.size() == kClients; }));
  server.run([&](auto& s) {
    for (const auto& request : std::exchange(s.sink().held, {})) {
      request.sink->on_reply(request.slot, {.kind = text::Reply::Kind::kOkPayload, .payload = {}, .body = body});
      request.sink->flush();
    }
  });
  ASSERT_TRUE(test::other_threads_become_idle());
  const std::size_t bytes = body[0].size();
  EXPECT_GE(server.run([](auto& s) { return s.group().response_budget().unsent(); }), kClients * bytes);
  const std::size_t counted = server.run([](auto& s) { return s.group().memory().responses; });
  EXPECT_GE(counted, bytes);
  EXPECT_LT(counted, 2 * bytes);
}

}  // namespace
}  // namespace walrus::net
