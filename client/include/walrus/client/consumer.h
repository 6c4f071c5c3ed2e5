// Reads all partitions of a topic and passes each record to a handler, in a loop on the caller's thread.
//
// A partition's records arrive in order, and once each within one run(), even if nodes fail. The next records are
// prefetched while the handler works. Retriable errors (a failover, no reachable node) are retried indefinitely.
//
// With a group, a record is committed after the handler returns, so some are redelivered after the program crashes. One
// Consumer reads a group at a time; to share records, use Workers (worker.h). A program that stores its position
// together with its results, and passes it in `positions`, processes each record exactly once.
//
// Memory: max_bytes for each partition, plus one more reply of that size.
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
  /// The next offset, by partition. Other partitions start at the group's position, or without a group at `from`.
  std::map<std::uint32_t, std::uint64_t> positions{};
  std::string from = "earliest";                 ///< a position, as for Client::fetch()
  std::uint32_t max_bytes = 256 << 10;           ///< of one reply
  std::function<void(const Error&)> on_retry{};  ///< called for each retry, on the thread of run()
};

class Consumer {
 public:
  using Handler = std::function<void(const Record& record, std::uint32_t partition)>;

  /// `client` must outlive the Consumer.
  Consumer(Client& client, ConsumerOptions options) : client_(&client), options_(std::move(options)) {}

  /// Calls `handle` on this thread until a stop is requested, a non-retriable error occurs, or `handle` throws. Commits
  /// the processed records before it returns or rethrows. Must not run in the client's callbacks or on its executor.
  Result<void> run(const std::stop_token& stop, const Handler& handle);

 private:
  Client* client_;
  ConsumerOptions options_;
};

}  // namespace walrus::client
