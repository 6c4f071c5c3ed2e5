// An idempotent producer, and a consumer with a fetch session, of the partitions of a topic that one node leads. Each
// request is made from the responses before it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "tests/budget/lockstep_clients.h"

namespace walrus::budget {

class SessionScript {
 public:
  /// Each Produce has a batch for each of `batches` partitions.
  SessionScript(std::vector<std::int32_t> partitions, std::size_t batches);

  /// Batches of one and of two records of 1 KiB take turns.
  Exchange produce();
  /// Waits for a record, but for the first one, which begins the session.
  Exchange fetch();
  /// The consumer has got every batch.
  bool has_caught_up() const { return fetched_ == produced_; }

 private:
  const std::vector<std::int32_t> partitions_;
  const std::size_t batches_;
  std::size_t produced_ = 0;  // batches
  std::size_t fetched_ = 0;
  std::map<std::int32_t, std::int32_t> sequences_;
  std::map<std::int32_t, std::int64_t> moved_;  // the positions that the next Fetch has to name
  std::int32_t session_ = 0;
  std::int32_t epoch_ = 0;
};

}  // namespace walrus::budget
