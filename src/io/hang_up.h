// Whether the other side has closed or reset a socket, though bytes may be left to read. It never waits. Any thread.
#pragma once

#include <poll.h>

namespace walrus::io {

inline bool has_hung_up(int socket) {
  pollfd asked{.fd = socket, .events = POLLRDHUP, .revents = 0};
  return ::poll(&asked, 1, 0) > 0 && (asked.revents & POLLNVAL) == 0;
}

}  // namespace walrus::io
