#include "tests/budget/lockstep_clients.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <unistd.h>
#include <utility>

#include "base/assert.h"
#include "base/bytes.h"
#include "protocol/frame.h"

namespace walrus::budget {

namespace {

constexpr std::size_t kReceiveBytes = 1024 * 1024;

/// Whether bytes that the server has written may not have reached the client. TCP paces them even on loopback.
bool has_bytes_in_flight(const LoneNode::Sockets& sockets) {
  int unacknowledged = 0;
  const int result = ::ioctl(sockets.server, SIOCOUTQ, &unacknowledged);
  WALRUS_ASSERT(result == 0, "the server has closed a connection");
  if (unacknowledged == 0) return false;
  const int on = 1;  // sends a delayed ACK now
  ::setsockopt(sockets.client, IPPROTO_TCP, TCP_QUICKACK, &on, sizeof on);
  return true;
}

}  // namespace

LockstepClients::LockstepClients(LoneNode& node, Protocol protocol, std::size_t connections, std::size_t depth,
                                 std::vector<Exchange> exchanges)
    : connections_(connections),
      protocol_(protocol),
      depth_(depth),
      exchanges_(std::move(exchanges)),
      buffer_(kReceiveBytes, '\0') {
  for (Connection& connection : connections_) {
    connection.sockets = node.connect(protocol);
    // A whole round fits into the buffer, so that sending never waits for the server, which is this thread.
    const int size = 4 * 1024 * 1024;
    ::setsockopt(connection.sockets.client, SOL_SOCKET, SO_SNDBUF, &size, sizeof size);
    fill(connection);
  }
}

LockstepClients::~LockstepClients() {
  for (const Connection& connection : connections_) ::close(connection.sockets.client);
}

void LockstepClients::fill(Connection& connection) {
  connection.request.clear();
  connection.expected.clear();
  for (std::size_t i = 0; i < depth_; ++i) {
    const Exchange& exchange = exchanges_[next_exchange_++ % exchanges_.size()];
    connection.request += exchange.request;
    connection.expected.push_back(&exchange);
  }
}

void LockstepClients::set_exchanges(std::vector<Exchange> exchanges) {
  exchanges_ = std::move(exchanges);
  for (Connection& connection : connections_) fill(connection);
}

void LockstepClients::send() {
  for (Connection& connection : connections_) {
    if (exchanges_.size() > 1) fill(connection);
    connection.answered = 0;
    const ssize_t sent =
        ::send(connection.sockets.client, connection.request.data(), connection.request.size(), MSG_NOSIGNAL);
    WALRUS_ASSERT(sent == static_cast<ssize_t>(connection.request.size()), "the socket takes a round");
  }
}

bool LockstepClients::receive() {
  bool complete = true;
  for (Connection& connection : connections_) {
    // Once the server has written everything, its next turn would wait forever.
    while (connection.answered < depth_) {
      const bool more_may_come = has_bytes_in_flight(connection.sockets);
      const ssize_t size = ::recv(connection.sockets.client, buffer_.data(), buffer_.size(), MSG_DONTWAIT);
      WALRUS_ASSERT(size != 0, "the server has closed a connection");
      if (size < 0 && more_may_come) continue;
      if (size < 0) break;
      connection.received.append(buffer_.data(), static_cast<std::size_t>(size));
      take_answers(connection);
    }
    complete = complete && connection.answered == depth_;
  }
  return complete;
}

void LockstepClients::take_answers(Connection& connection) {
  std::string_view rest = connection.received;
  while (rest.size() >= protocol::kFrameHeaderBytes) {
    const auto length =
        protocol_ == Protocol::kText ? load_little<std::uint32_t>(rest.data()) : load_big<std::uint32_t>(rest.data());
    if (rest.size() - protocol::kFrameHeaderBytes < length) break;
    const std::string_view text = rest.substr(protocol::kFrameHeaderBytes, length);
    WALRUS_ASSERT(connection.answered < depth_, "as many answers as requests");
    done_ += connection.expected[connection.answered++]->count(text);
    rest.remove_prefix(protocol::kFrameHeaderBytes + length);
  }
  connection.received.erase(0, connection.received.size() - rest.size());
}

}  // namespace walrus::budget
