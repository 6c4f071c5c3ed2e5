// Clients that take turns with the server: all send what they have, the server works until all answers are there, all
// read them. So the same requests meet in the same turns in every run. Blocking sockets, one thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "tests/budget/lone_node.h"

namespace walrus::budget {

struct Exchange {
  std::string request = {};  ///< a whole frame
  /// What the response counts for: 1, or its records. Ends the program when it is not the expected one.
  std::function<std::uint64_t(std::string_view)> count = {};
};

class LockstepClients {
 public:
  /// Each connection has `depth` requests in flight; the exchanges are used round-robin.
  LockstepClients(LoneNode& node, Protocol protocol, std::size_t connections, std::size_t depth,
                  std::vector<Exchange> exchanges);
  ~LockstepClients();
  LockstepClients(const LockstepClients&) = delete;
  LockstepClients& operator=(const LockstepClients&) = delete;

  /// For the next send(). REQUIRES: everything sent is answered.
  void set_exchanges(std::vector<Exchange> exchanges);
  void send();
  /// Reads all that the server has written; true when everything sent is answered.
  bool receive();

  /// The requests or records answered so far: see Exchange::count.
  std::uint64_t done() const { return done_; }

 private:
  struct Connection {
    LoneNode::Sockets sockets;
    std::string request;
    std::vector<const Exchange*> expected;  // in order
    std::size_t answered = 0;
    std::string received;
  };
  void fill(Connection& connection);
  void take_answers(Connection& connection);

  std::vector<Connection> connections_;
  const Protocol protocol_;
  const std::size_t depth_;
  std::vector<Exchange> exchanges_;
  std::size_t next_exchange_ = 0;
  std::uint64_t done_ = 0;
  std::string buffer_;
};

}  // namespace walrus::budget
