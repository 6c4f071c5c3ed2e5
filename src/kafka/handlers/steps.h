// Processes the items of a request a few at a time, so that thousands of them neither block the loop nor flood the
// services that they call. Once the client has disconnected, no more items are started. Loop thread only.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>

#include "io/loop.h"
#include "kafka/handlers/items.h"

namespace walrus::kafka {

class Steps : public std::enable_shared_from_this<Steps> {
 public:
  /// Completes item number `index`, or starts a call that will.
  using Item = std::function<void(std::size_t index, Steps& steps)>;

  /// `finish` runs when all `count` items are complete, possibly before this returns.
  static void run(io::Loop& loop, std::weak_ptr<const void> client, std::size_t count, Concurrency concurrency,
                  Item item, io::Task finish);

  /// Marks the item as waiting for a call. Run the returned function once, when the call has ended.
  auto call() {
    ++in_flight_;
    return [self = shared_from_this()] { self->end_call(); };
  }

 private:
  explicit Steps(io::Loop& loop) : loop_(loop) {}
  void step();
  void end_call();
  void step_later();

  io::Loop& loop_;
  std::weak_ptr<const void> client_;
  std::size_t count_ = 0;
  std::size_t concurrency_ = 0;
  Item item_;
  io::Task finish_;
  std::size_t next_ = 0;
  std::size_t in_flight_ = 0;
  bool stepping_ = false;  // step() runs, or is posted
};

}  // namespace walrus::kafka
