// Leases records of a work queue, from all partitions of its topic, and passes each to a handler. Any number of Workers
// in any programs can share a queue. Client::queue() sets its max attempts, delay and dead-letter topic.
//
// From each partition, a Worker leases about as many records ahead as it has threads, and extends the leases while the
// work lasts. Retriable errors (a failover, no reachable node) are retried indefinitely. Delivery is at least once:
// leases end when a partition's leader crashes, and another Worker may then get the same record.
//
// The last redelivery of a record is processed alone: the Worker first finishes all others. So a record that crashes
// the process does not use up the last attempt of this Worker's other records.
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
  std::uint32_t threads = 1;                     ///< records processed concurrently, 1 to 1,000
  std::chrono::milliseconds visible{30'000};     ///< lease duration: when a dead Worker's records are redelivered
  std::function<void(const Error&)> on_retry{};  ///< called for each retry, on the thread of run()
};

class Worker {
 public:
  /// True: done. False: failed, and the record is redelivered.
  using Handler = std::function<bool(const Record& record)>;

  /// `client` must outlive the Worker.
  Worker(Client& client, WorkerOptions options) : client_(&client), options_(std::move(options)) {}

  /// Calls `handle` on its own threads until a stop is requested, a non-retriable error occurs, or `handle` throws,
  /// which counts as false. Processes and acknowledges the records already leased before it returns or rethrows. Must
  /// not run in the client's callbacks or on its executor.
  Result<void> run(const std::stop_token& stop, const Handler& handle);

 private:
  Client* client_;
  WorkerOptions options_;
};

}  // namespace walrus::client
