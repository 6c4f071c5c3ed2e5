// Keeps the Produce requests of one connection in order while one of them waits to join its transaction. Other
// connections do not wait. The connection's limit of requests in flight bounds it. Loop thread only.
#pragma once

#include <functional>
#include <list>
#include <utility>

namespace walrus::kafka {

class ProduceOrder {
 public:
  /// Calls next() when it has passed its batches on, or has failed.
  using Turn = std::move_only_function<void()>;

  bool idle() const { return !busy_; }
  /// May run `turn` at once.
  void add(Turn turn) {
    waiting_.push_back(std::move(turn));
    if (!busy_) next();
  }
  void next() {
    busy_ = false;
    if (std::exchange(running_, true)) return;  // the loop below goes on
    while (!busy_ && !waiting_.empty()) {
      Turn turn = std::move(waiting_.front());
      waiting_.pop_front();
      busy_ = true;
      turn();
    }
    running_ = false;
  }

 private:
  std::list<Turn> waiting_;
  bool busy_ = false;
  bool running_ = false;
};

}  // namespace walrus::kafka
