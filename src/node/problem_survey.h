// Asks the shards of a node for their problems, whenever somebody wants to know (docs/internals/adr/0056).
//
// Failure: if a shard does not answer at once, its last answer is used. If it stays silent, that is a problem, too.
//
// The node's loop only.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "base/problems.h"
#include "io/callback_guard.h"
#include "io/loop.h"

namespace walrus::node {

class ProblemSurvey {
 public:
  using Done = std::move_only_function<void(Problems)>;
  /// Calls back on the node's loop, never within the call.
  using AskShard = std::function<void(std::size_t shard, Done done)>;

  ProblemSurvey(io::Loop& loop, std::size_t shards, AskShard ask)
      : loop_(loop), ask_(std::move(ask)), shards_(shards) {}

  void get(Done done);

 private:
  struct Answer {
    Problems problems;
    std::optional<io::TimePoint> awaited_since;
  };
  void finish();

  io::Loop& loop_;
  const AskShard ask_;
  std::vector<Answer> shards_;
  std::vector<Done> waiting_;
  io::Timer timeout_;
  io::CallbackGuard guard_;
};

}  // namespace walrus::node
