// Keeps the Produce requests of one connection in order while one of them waits to join its transaction. Other
// connections do not wait. The connection's limit of requests in flight bounds the queue. Loop thread only.
#pragma once

#include <functional>
#include <list>
#include <utility>

#include "kafka/leader_hints.h"
#include "kafka/unwritten_batches.h"

namespace walrus::kafka {

class ProduceOrder {
 public:
  /// The work of one request. It must call next() when it has passed its batches on, or has failed.
  using Turn = std::move_only_function<void()>;

  bool idle() const { return !busy_; }
  /// May run `turn` at once.
  void add(Turn turn) {
    waiting_.push_back(std::move(turn));
    if (!busy_) next();
  }
  void next() {
    busy_ = false;
    if (std::exchange(running_, true)) return;  // an outer call is in the loop below, and continues it
    while (!busy_ && !waiting_.empty()) {
      Turn turn = std::move(waiting_.front());
      waiting_.pop_front();
      busy_ = true;
      turn();
    }
    running_ = false;
  }

  UnwrittenBatches& unwritten() { return unwritten_; }
  LeaderHints& hints() { return hints_; }

 private:
  UnwrittenBatches unwritten_;
  LeaderHints hints_;
  std::list<Turn> waiting_;
  bool busy_ = false;
  bool running_ = false;
};

}  // namespace walrus::kafka
