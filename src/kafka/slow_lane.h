// Where the long work of a shard's requests is done: one step at a time, with a pause after each, in which all other
// clients are served. Connections take turns; the jobs of one are done in their order. Loop thread only.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>

#include "io/loop.h"

namespace walrus::kafka {

class SlowLane {
 public:
  using Connection = std::weak_ptr<const void>;
  /// Does one step; true after the last one.
  using Job = std::move_only_function<bool()>;

  explicit SlowLane(io::Loop& loop) : loop_(loop) {}

  /// A later request of the connection must not overtake it.
  bool has_job_of(const Connection& connection) const { return jobs_.contains(connection); }
  /// The job is dropped when the connection is gone.
  void add(const Connection& connection, Job job);

 private:
  void step();

  io::Loop& loop_;
  std::map<Connection, std::deque<Job>, std::owner_less<>> jobs_;  // none is empty
  std::deque<Connection> turns_;                                   // the same connections
  io::Timer next_step_;
};

}  // namespace walrus::kafka
