// Runs expensive work for a shard's clients one step at a time, pausing after each step to serve other clients.
// Connections take turns; the jobs of one connection run in order. Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "io/flow.h"
#include "io/loop.h"

namespace walrus::io {

class SlowLane {
 public:
  using Connection = std::weak_ptr<const void>;
  /// Does one step; true after the last one.
  using Job = std::move_only_function<bool()>;

  /// While `must_yield` says that other work is in flight, the lane takes at most a third of the loop's time.
  explicit SlowLane(
      Loop& loop, std::function<bool()> must_yield = [] { return false; })
      : loop_(loop), must_yield_(std::move(must_yield)) {}
  /// Drops the jobs in the order of their turns. The order of `jobs_` depends on addresses, and a simulation must not.
  ~SlowLane() {
    for (const Connection& connection : turns_) jobs_.erase(connection);
  }
  SlowLane(const SlowLane&) = delete;
  SlowLane& operator=(const SlowLane&) = delete;

  /// While a connection has a job here, its later requests must not overtake that job.
  bool has_job_of(const Connection& connection) const { return jobs_.contains(connection); }
  /// The job is dropped when the connection is gone.
  void add(const Connection& connection, Job job);
  /// A step of a flow. What the flow does up to its next step is a job of its own connection.
  auto turn() {
    return completion<void>([this](auto done) {
      const auto connection = std::make_shared<char>();
      add(connection, [connection, done] {
        done();
        return true;
      });
    });
  }

 private:
  void step();

  Loop& loop_;
  const std::function<bool()> must_yield_;
  std::map<Connection, std::deque<Job>, std::owner_less<>> jobs_;  // no queue is empty
  std::deque<Connection> turns_;                                   // the keys of jobs_, in turn order
  Timer next_step_;
};

}  // namespace walrus::io
