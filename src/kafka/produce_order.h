// Keeps the Produce requests of one connection in order while one of them waits to join its transaction. Other
// connections do not wait. The connection's limit of requests in flight bounds the queue. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <utility>

#include "base/ids.h"
#include "io/loop.h"
#include "kafka/pending_retries.h"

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

  /// To be called for each batch of a producer. True if the producer's first batch for the partition came a moment ago
  /// and is not written. A leader that does not know the producer would mistake this batch for its first. A batch with
  /// sequence 0 is noted as a first batch.
  bool awaits_first(PartitionId partition, std::int64_t producer, std::int32_t sequence, io::TimePoint now) {
    if (now >= unwritten_until_) unwritten_.clear();  // these batches were resent on another connection
    if (sequence != 0) return unwritten_.contains(partition) && unwritten_.at(partition) == producer;
    unwritten_[partition] = producer;
    unwritten_until_ = now + kPipelineTime;
    return false;
  }
  void note_written(PartitionId partition) { unwritten_.erase(partition); }

  PendingRetries& retries() { return retries_; }

 private:
  /// Within this time a client learns that its batch was refused, and stops sending the batches that follow it.
  static constexpr auto kPipelineTime = std::chrono::seconds(30);

  std::map<PartitionId, std::int64_t> unwritten_;  // the producer whose first batch is not written yet
  io::TimePoint unwritten_until_{};
  PendingRetries retries_;
  std::list<Turn> waiting_;
  bool busy_ = false;
  bool running_ = false;
};

}  // namespace walrus::kafka
