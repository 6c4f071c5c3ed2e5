// Processes the items of a request a few at a time, so that thousands of them neither block the loop nor flood the
// services that they call. Loop thread only.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/log.h"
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

/// What happens to the items that have not begun when the client disconnects.
enum class OnDisconnect : bool {
  kStop,    ///< for a read, whose result nobody wants any more
  kFinish,  ///< for a change, which must not stay half made
};

/// A client that has left is not slowed down by its responses, so its requests could pile up without a limit. No change
/// begins while a shard finishes this many for such clients.
inline constexpr std::size_t kMaxChangesWithoutClient = 64;

/// Counts a for_each_change() from when its client is seen to have left.
class ChangeWithoutClient {
 public:
  explicit ChangeWithoutClient(const Context& context) : count_(context.changes_without_client) { ++*count_; }
  ChangeWithoutClient(const ChangeWithoutClient&) = delete;
  ChangeWithoutClient& operator=(const ChangeWithoutClient&) = delete;
  ~ChangeWithoutClient() { --*count_; }

 private:
  const std::shared_ptr<std::size_t> count_;
};

/// Runs `item(i)` for each i below `count`, as io::for_each() does. The result is false if it has stopped early since
/// the client has disconnected: the response is not complete then.
io::Flow<bool> for_each_item(const Context& context, const Caller& caller, std::size_t count, Concurrency concurrency,
                             auto item) {
  return io::for_each(context.loop, count, std::to_underlying(concurrency), std::move(item),
                      [&caller] { return !caller.connection.expired(); });
}

/// As for_each_item(), for items that change something: once one has begun, all go on when the client disconnects.
io::Flow<bool> for_each_change(const Context& context, const Caller& caller, std::size_t count, Concurrency concurrency,
                               auto item) {
  constexpr auto kRecheckDelay = std::chrono::milliseconds(20);
  while (*context.changes_without_client >= kMaxChangesWithoutClient) {
    if (caller.connection.expired()) {
      log::warn(
          "client {}: none of the {} changes of its request is made: it has disconnected, and {} such requests "
          "are in flight already",
          caller.address, count, *context.changes_without_client);
      co_return false;
    }
    co_await io::delay(context.loop, kRecheckDelay);
  }
  std::optional<ChangeWithoutClient> counted;
  const auto go_on = [&] {
    if (!counted && caller.connection.expired()) counted.emplace(context);
    return true;
  };
  co_return co_await io::for_each(context.loop, count, std::to_underlying(concurrency), std::move(item), go_on);
}

std::size_t count_partitions(const auto& request) {
  std::size_t count = 0;
  for (const auto& topic : request.topics) count += topic.partitions.size();
  return count;
}

/// As for_each_item() or for_each_change(), with `item(topic name, partition request, partition response)` for each
/// partition. REQUIRES: the response was made by outline_response().
template <OnDisconnect kOnDisconnect = OnDisconnect::kStop, class Request, class Response>
io::Flow<bool> for_each_partition(const Context& context, const Caller& caller, const Request& request,
                                  Response& response, Concurrency concurrency, auto item) {
  std::vector<std::pair<std::size_t, std::size_t>> indexes;  // topic, and partition in it
  indexes.reserve(count_partitions(request));
  for (std::size_t topic = 0; topic < request.topics.size(); ++topic) {
    for (std::size_t i = 0; i < request.topics[topic].partitions.size(); ++i) indexes.emplace_back(topic, i);
  }
  const auto one = [&](std::size_t index) {
    const auto [topic, i] = indexes[index];
    return item(request.topics[topic].name, request.topics[topic].partitions[i], response.topics[topic].partitions[i]);
  };
  if constexpr (kOnDisconnect == OnDisconnect::kFinish) {
    co_return co_await for_each_change(context, caller, indexes.size(), concurrency, one);
  } else {
    co_return co_await for_each_item(context, caller, indexes.size(), concurrency, one);
  }
}

}  // namespace walrus::kafka
