// Runs many flows (flow.h) at a time: the requests of a shard, or the items of one request. Loop thread only.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/result.h"
#include "io/flow.h"
#include "io/loop.h"

namespace walrus::io {

/// Owns each flow until it ends. Its destruction cancels those in flight, so declare it after all that they use.
class FlowSet {
 public:
  explicit FlowSet(std::size_t capacity = limits::kMaxRequestFlows) : capacity_(capacity) {}
  FlowSet(const FlowSet&) = delete;
  FlowSet& operator=(const FlowSet&) = delete;
  ~FlowSet() {
    for (const auto& run : runs_) run->abandon();
  }

  std::size_t size() const { return runs_.size(); }
  bool empty() const { return runs_.empty(); }
  /// kOverloaded while the set is at its capacity.
  Status has_room() const {
    if (runs_.size() < capacity_) return {};
    return fail(ErrorCode::kOverloaded, "too many requests are in flight");
  }

  /// The flow's first steps run before the call returns. The caller has asked has_room(), or has a limit of its own.
  void start(Flow<> flow) {
    const auto entry = runs_.insert(runs_.end(), std::make_shared<flow_detail::Run>(std::move(flow)));
    (*entry)->begin([this, entry] {
      runs_.erase(entry);
      if (on_next_end_) std::exchange(on_next_end_, nullptr)();
    });
  }

  /// `done` gets the flow's result, or the error of has_room(), possibly before the call returns.
  template <class T>
  void start(Flow<Result<T>> flow, auto done) {
    if (const Status room = has_room(); !room) return done(Result<T>(fail(room.error())));
    start(then(std::move(flow), std::move(done)));
  }

  /// A step that runs the flow in this set. So the flow goes on to its end even if the one that awaits it is cancelled.
  template <class T>
  auto run(Flow<Result<T>> flow) {
    return completion<Result<T>>(
        [this, flow = std::move(flow)](auto done) mutable { this->start(std::move(flow), std::move(done)); });
  }

  // Only one flow at a time may wait for the set.

  /// `task` runs when the next flow has ended. It replaces an earlier task.
  void on_next_end(Task task) { on_next_end_ = std::move(task); }
  /// A step that lasts until the next flow has ended.
  auto next_end() {
    return completion<void>([this](auto done) { on_next_end(std::move(done)); });
  }
  Flow<> await_empty() {
    while (!empty()) co_await next_end();
  }

 private:
  const std::size_t capacity_;
  Task on_next_end_;
  std::list<std::shared_ptr<flow_detail::Run>> runs_;
};

/// Calls `item(i)` for each i below `count`, in that order. `item` returns a Flow<>, or nothing if it does not wait. At
/// most `concurrency` items are in flight, and at most that many begin in one turn of the loop.
///
/// `go_on()` is asked at the start of each later turn. If it says no, the items in flight still run to their ends, and
/// the result is false.
template <class Item, class GoOn>
Flow<bool> for_each(Loop& loop, std::size_t count, std::size_t concurrency, Item item, GoOn go_on) {
  FlowSet running;
  std::size_t next = 0;
  do {
    for (std::size_t begun = 0; next < count && begun < concurrency && running.size() < concurrency; ++begun) {
      if constexpr (std::is_void_v<decltype(item(next))>) {
        item(next++);
      } else {
        running.start(item(next++));
      }
    }
    if (next == count) break;
    if (running.size() == concurrency) co_await running.next_end();
    co_await next_turn(loop);
  } while (go_on());
  while (!running.empty()) co_await running.next_end();
  co_return next == count;
}

template <class Item>
Flow<bool> for_each(Loop& loop, std::size_t count, std::size_t concurrency, Item item) {
  return for_each(loop, count, concurrency, std::move(item), [] { return true; });
}

/// Starts the flow `item(i)` for each i below `count` at once, and gives all results in that order.
template <class T, class Item>
Flow<std::vector<T>> when_all(std::size_t count, Item item) {
  std::vector<T> results(count);
  FlowSet running;
  for (std::size_t i = 0; i < count; ++i) {
    running.start(then(item(i), [&results, i](T result) { results[i] = std::move(result); }));
  }
  while (!running.empty()) co_await running.next_end();
  co_return results;
}

}  // namespace walrus::io
