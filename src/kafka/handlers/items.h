// Processes the items of a request a few at a time, so that thousands of them neither block the loop nor flood the
// services that they call. Loop thread only.
#pragma once

#include <cstddef>
#include <memory>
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

/// A change that begins while a shard has this many in flight stops if its client disconnects.
inline constexpr std::size_t kMaxChangesWithoutClient = 64;

/// Counts a for_each_change() while it runs. A client that has left is not slowed down by its
/// responses, so its requests could pile up without a limit.
class ChangeInFlight {
 public:
  explicit ChangeInFlight(const Context& context) : count_(context.changes_in_flight), rank_(++*count_) {}
  ChangeInFlight(const ChangeInFlight&) = delete;
  ChangeInFlight& operator=(const ChangeInFlight&) = delete;
  ~ChangeInFlight() { --*count_; }

  bool may_outlive_client() const { return rank_ <= kMaxChangesWithoutClient; }

 private:
  const std::shared_ptr<std::size_t> count_;
  const std::size_t rank_;  // the count when it began
};

/// Runs `item(i)` for each i below `count`, as io::for_each() does. The result is false if it has stopped early since
/// the client has disconnected: the response is not complete then.
io::Flow<bool> for_each_item(const Context& context, const Caller& caller, std::size_t count, Concurrency concurrency,
                             auto item) {
  return io::for_each(context.loop, count, std::to_underlying(concurrency), std::move(item),
                      [&caller] { return !caller.connection.expired(); });
}

/// As for_each_item(), for items that change something: they go on when the client disconnects.
io::Flow<bool> for_each_change(const Context& context, const Caller& caller, std::size_t count, Concurrency concurrency,
                               auto item) {
  const ChangeInFlight change(context);
  const auto go_on = [&] { return change.may_outlive_client() || !caller.connection.expired(); };
  if (co_await io::for_each(context.loop, count, std::to_underlying(concurrency), std::move(item), go_on)) {
    co_return true;
  }
  log::warn(
      "client {}: its request with {} changes stops midway: it has disconnected, and more than {} such requests are in "
      "flight",
      caller.address, count, kMaxChangesWithoutClient);
  co_return false;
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
