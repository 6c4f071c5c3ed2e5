#include "net/receive_buffer.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <climits>
#include <cstddef>

namespace walrus::net {
namespace {

/// With a receive buffer for fewer segments, the sender would wait for its timers.
constexpr std::size_t kMinBufferedSegments = 2;
constexpr std::size_t kReceiveBufferLock = 2;  // SOCK_RCVBUF_LOCK, which the C library does not declare

bool set_size(int descriptor, int level, int option, std::size_t bytes) {
  const auto value = static_cast<int>(std::min<std::size_t>(bytes, INT_MAX));
  return ::setsockopt(descriptor, level, option, &value, sizeof value) == 0;
}

/// The kernel enlarges an unlocked buffer so that it holds SO_RCVLOWAT bytes, whatever net.core.rmem_max is. It adds an
/// overhead that depends on its version and on the packets, so the mark rises in small steps until that shows.
void enlarge_to(int descriptor, std::size_t wanted) {
  const std::size_t before = receive_buffer_size(descriptor);
  if (before + 1 >= wanted || before == 0 || !unlock_receive_buffer(descriptor)) return;
  for (std::size_t mark = before / 8; mark < 2 * before; mark += mark / 4) {
    set_size(descriptor, SOL_SOCKET, SO_RCVLOWAT, mark);
    const std::size_t size = receive_buffer_size(descriptor);
    if (size <= before) continue;
    set_size(descriptor, SOL_SOCKET, SO_RCVLOWAT, mark * wanted / size);
    break;
  }
  set_size(descriptor, SOL_SOCKET, SO_BUF_LOCK, kReceiveBufferLock);
  set_size(descriptor, SOL_SOCKET, SO_RCVLOWAT, 1);  // which also reports the bytes that have come meanwhile
}

}  // namespace

std::size_t receive_buffer_size(int descriptor) {
  int bytes = 0;
  socklen_t size = sizeof bytes;
  ::getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, &size);
  return static_cast<std::size_t>(bytes);
}

void lock_receive_buffer(int descriptor, std::size_t bytes) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size);
  const std::size_t wanted = std::max(bytes, kMinBufferedSegments * info.tcpi_advmss);
  set_size(descriptor, SOL_SOCKET, SO_RCVBUF, wanted / 2);  // the kernel doubles it
  enlarge_to(descriptor, wanted);
  // The kernel lowers its limit on the window with the buffer, but does not raise it again.
  set_size(descriptor, IPPROTO_TCP, TCP_WINDOW_CLAMP, receive_buffer_size(descriptor));
}

bool unlock_receive_buffer(int descriptor) { return set_size(descriptor, SOL_SOCKET, SO_BUF_LOCK, 0); }

}  // namespace walrus::net
