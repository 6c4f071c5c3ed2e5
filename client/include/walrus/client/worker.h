// Takes records of a work queue, from all partitions of its topic, and gives each to a function. Any number of Workers,
// in any programs, share a queue; Client::queue() sets its tries, its delay and its topic for dead letters.
//
// A Worker leases about as many records ahead as it has threads, of each partition, and extends the leases for as long
// as the work takes. What may pass (a failover, no node to reach) is tried again without end. Delivery is at least
// once: leases end when a topic gets another leader, and another Worker may then get the same record.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <utility>

#include "walrus/client/client.h"

namespace walrus::client {

struct WorkerOptions {
  std::string topic;
  std::string group;
  std::uint32_t threads = 1;                     ///< records that are worked on at a time, 1 to 1,000
  std::chrono::milliseconds visible{30'000};     ///< how long the records of a Worker that has died wait for another
  std::function<void(const Error&)> on_retry{};  ///< hears of what is tried again, on the thread of run()
};

class Worker {
 public:
  /// True: done. False: failed, and the record comes again.
  using Handler = std::function<bool(const Record& record)>;

  /// `client` outlives it.
  Worker(Client& client, WorkerOptions options) : client_(&client), options_(std::move(options)) {}

  /// Calls `handle` on threads of its own until a stop is requested, an error does not pass, or `handle` throws, which
  /// counts as false. The records that it has leased are worked off and acknowledged before it returns, or throws the
  /// same. Not in a callback of the client, nor on its executor.
  Result<void> run(const std::stop_token& stop, const Handler& handle);

 private:
  Client* client_;
  WorkerOptions options_;
};

}  // namespace walrus::client
