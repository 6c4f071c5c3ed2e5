// Reads a topic, all its partitions, and gives each record to a function: a loop for a thread of the program.
//
// The records of a partition come in order, and within one run() each comes once, whatever happens to nodes. The next
// ones are fetched while the function works. What may pass (a failover, no node to reach) is tried again without end.
//
// With a group, a record is committed after the function has returned: after a crash of the program some come again.
// One Consumer reads a group at a time; Workers (worker.h) share records. A program that stores its position together
// with its results, and gives it in `positions`, has each record exactly once.
//
// Memory: max_bytes for each partition, and once more.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <stop_token>
#include <string>
#include <utility>

#include "walrus/client/client.h"

namespace walrus::client {

struct ConsumerOptions {
  std::string topic;
  std::string group{};  ///< keeps the position; empty: nothing is committed
  /// The next offset, by partition. Other partitions begin where the group stands, or without a group at `from`.
  std::map<std::uint32_t, std::uint64_t> positions{};
  std::string from = "earliest";                 ///< a place, as Client::fetch() takes it
  std::uint32_t max_bytes = 256 << 10;           ///< of one answer
  std::function<void(const Error&)> on_retry{};  ///< hears of what is tried again, on the thread of run()
};

class Consumer {
 public:
  using Handler = std::function<void(const Record& record, std::uint32_t partition)>;

  /// `client` outlives it.
  Consumer(Client& client, ConsumerOptions options) : client_(&client), options_(std::move(options)) {}

  /// Calls `handle` on this thread until a stop is requested, an error does not pass, or `handle` throws. What is done
  /// is committed before it returns, or throws the same. Not in a callback of the client, nor on its executor.
  Result<void> run(const std::stop_token& stop, const Handler& handle);

 private:
  Client* client_;
  ConsumerOptions options_;
};

}  // namespace walrus::client
