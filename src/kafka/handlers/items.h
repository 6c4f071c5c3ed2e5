// Processes the items of a request a few at a time, so that thousands of them neither block the loop nor flood the
// services that they call. Loop thread only.
#pragma once

#include <cstddef>
#include <utility>
#include <vector>

#include "io/flow_set.h"
#include "kafka/api.h"

namespace walrus::kafka {

/// Max items per loop iteration, and max calls in flight, by the cost of an item.
enum class Concurrency : std::size_t {
  kUserChanges = 1,  ///< each item makes every node copy all users and ACLs
  kScans = 4,        ///< each item is a scan, for example of all ACLs
  kChanges = 64,     ///< each item is a Raft command, or another asynchronous call
  kLookups = 256,
};

/// Runs `item(i)` for each i below `count`, as io::for_each() does. Once the client has disconnected, no more items
/// begin, and the result is false: the response is not complete then.
io::Flow<bool> for_each_item(const Context& context, const Caller& caller, std::size_t count, Concurrency concurrency,
                             auto item) {
  return io::for_each(context.loop, count, std::to_underlying(concurrency), std::move(item),
                      [&caller] { return !caller.connection.expired(); });
}

/// As for_each_item(), with `item(topic name, partition request, partition response)` for each partition.
/// REQUIRES: the response was made by outline_response().
template <class Request, class Response>
io::Flow<bool> for_each_partition(const Context& context, const Caller& caller, const Request& request,
                                  Response& response, Concurrency concurrency, auto item) {
  std::vector<std::pair<std::size_t, std::size_t>> indexes;  // topic, and partition in it
  for (std::size_t topic = 0; topic < request.topics.size(); ++topic) {
    for (std::size_t i = 0; i < request.topics[topic].partitions.size(); ++i) indexes.emplace_back(topic, i);
  }
  co_return co_await for_each_item(context, caller, indexes.size(), concurrency, [&](std::size_t index) {
    const auto [topic, i] = indexes[index];
    return item(request.topics[topic].name, request.topics[topic].partitions[i], response.topics[topic].partitions[i]);
  });
}

}  // namespace walrus::kafka
