// The receive buffer of a socket, on a machine whose net.core.rmem_max has the usual value. A network namespace cannot
// lower that, so this program's setsockopt() does what the kernel would.
#include "net/receive_buffer.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>

#include "base/limits.h"
#include "net/socket.h"
#include "tests/harness/eventually.h"
#include "tests/unit/net/raw_client.h"

extern "C" int setsockopt(int descriptor, int level, int option, const void* value, socklen_t size) noexcept {
  constexpr int kUsualMax = 208 * 1'024;
  const bool is_buffer = level == SOL_SOCKET && (option == SO_RCVBUF || option == SO_SNDBUF);
  const int capped = is_buffer ? std::min(*static_cast<const int*>(value), kUsualMax) : 0;
  return static_cast<int>(::syscall(SYS_setsockopt, descriptor, level, option, is_buffer ? &capped : value, size));
}

namespace walrus::net {
namespace {

class ReceiveBuffer : public testing::Test {
 protected:
  static constexpr std::size_t kGrown = 2 * limits::kMiB;

  void SetUp() override {
    if (!unlock_receive_buffer(descriptor_)) GTEST_SKIP() << "needs Linux 5.14";
    socket_.start();
    for (const int mark : {static_cast<int>(kGrown), 1}) {  // as after a fast transfer over a long link
      ASSERT_EQ(::setsockopt(descriptor_, SOL_SOCKET, SO_RCVLOWAT, &mark, sizeof mark), 0);
    }
    ASSERT_GE(size(), kGrown);
  }
  std::size_t size() const { return receive_buffer_size(descriptor_); }
  void expect_size(std::size_t bytes) const {
    EXPECT_GE(size(), bytes - bytes / 50);
    EXPECT_LE(size(), bytes + bytes / 50);
  }

  boost::asio::io_context context_;
  boost::asio::ip::tcp::acceptor acceptor_{context_, {boost::asio::ip::address_v4::loopback(), 0}};
  RawClient client_{acceptor_.local_endpoint().port()};
  boost::asio::ip::tcp::socket accepted_ = acceptor_.accept();
  const int descriptor_ = accepted_.native_handle();
  Socket socket_{std::move(accepted_)};
};

TEST_F(ReceiveBuffer, GetsItsWholeShareAndNoMore) {
  for (const std::size_t share : {kGrown, kGrown / 2, kGrown / 4, kGrown / 8, kGrown / 2}) {
    socket_.limit_buffers(share);
    expect_size(share);
  }
  const std::string bytes(limits::kMiB, 'x');
  ASSERT_TRUE(test::eventually([&] { return client_.send_without_waiting(bytes) == 0; }));
  EXPECT_GT(socket_.kernel_bytes(), kGrown / 4);
  EXPECT_LT(socket_.kernel_bytes(), kGrown * 3 / 4);
}

TEST_F(ReceiveBuffer, IsAsLargeAsBeforeOnceALimitHasEnded) {
  const std::size_t before = size();
  socket_.throttle_receiving(8 * limits::kKiB);
  socket_.throttle_receiving(std::nullopt);
  expect_size(before);
  socket_.limit_buffers(16 * limits::kKiB);
  socket_.limit_buffers(std::nullopt);
  expect_size(before);
}

TEST_F(ReceiveBuffer, StillReportsASingleByte) {
  socket_.limit_buffers(kGrown / 2);
  bool is_readable = false;
  socket_.await_readable([&] { is_readable = true; });
  ASSERT_TRUE(client_.send("x"));
  context_.run_for(test::kTimeout);
  EXPECT_TRUE(is_readable);
}

}  // namespace
}  // namespace walrus::net
